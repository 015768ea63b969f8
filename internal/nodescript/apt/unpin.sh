#: name apt-unpin
# Lifts alsbot's own pins of the arguments, each of which is NAME=VERSION.
. apt/parts/shell.sh
. apt/parts/pins.sh

lift_pins "$@"
