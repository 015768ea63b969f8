#: name apt-expire
# Removes the sets of kept debs that the arguments name.
. apt/parts/shell.sh
. apt/parts/kept.sh

for set; do root rm -rf "$kept_sets/$set" || exit; done
