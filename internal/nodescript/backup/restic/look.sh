#: name alsbot-restic-look
# Opens a repository, and lists its snapshots. Without variables on its input, it only checks that restic is installed. It changes nothing.
# shellcheck disable=SC2154 # The parts set the variables.
. backup/parts/common.sh
. backup/restic/parts/restic.sh
[ -n "$variables" ] || { require_restic && exit; }
open_repository
list_snapshots
say_snapshots
