#: name alsbot-restic-missing
# Is missing/unpack.sh for the snapshot $1. $2 is the private directory. The further arguments are patterns of restic for the places
# to unpack. One that begins with ! is for something below them that stays out.
# shellcheck disable=SC2154 # The parts set the variables.
. backup/parts/common.sh
. backup/restic/parts/restic.sh
snapshot=$1 private=$2
shift 2
surplus=$(printf '%s\n' "$@" | sed -n 's/^!//p')
for pattern; do shift && set -- "$@" "--include=$pattern"; done
require_restic
must cleanup as root rm -rf --one-file-system -- "$private"
must directory as root mkdir -m 700 -- "$private" "$private/tree"
restore_into "$private/tree" "$snapshot" "$@"
# restic before 0.13 doesn't know patterns with !.
[ -z "$surplus" ] || printf '%s\n' "$surplus" | while IFS= read -r pattern; do
	as root find "$private/tree" -path "$(printf %s "$private" | sed 's/[][*?\\]/\\&/g')/tree$pattern" -prune -exec rm -rf -- {} + </dev/null ||
		exit
done || fail unpack
must directory as root sync -f -- "$private"
must directory as root touch -- "$private/whole"
