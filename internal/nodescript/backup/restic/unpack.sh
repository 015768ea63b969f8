#: name alsbot-restic-unpack
# Is the step "load" of a restore for the snapshot $1: it unpacks all files where paths/restore.sh expects them.
# shellcheck disable=SC2154 # The parts set the variables.
. backup/parts/common.sh
. backup/paths/parts/load.sh
. backup/restic/parts/restic.sh
require_restic
must directory as root mkdir -p -m 700 -- "$unpacked"
restore_into "$unpacked" "$1"
