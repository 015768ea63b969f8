#: name alsbot-source
# Creates the backup directory and this run's temporary directory, and removes what killed runs have left.
# The arguments are the marks that all backups of files on this host share, which measure.sh describes.
# shellcheck disable=SC2154 # common.sh sets the variables.
. backup/parts/common.sh

[ -d "$dir" ] || must directory as root install -d -m 700 -o "$(id -u)" -g "$(id -g)" -- "$dir"
sweep
must directory mkdir -- "$temp"
[ $# = 0 ] || printf '%s\n' "$@" >"$temp/shared-marks" || fail room
