#: name alsbot-restic-tend
# Lists a repository's snapshots, checks it, and then lets restic forget some. $1 is the ID that it must have or "", $2 the part of its data
# to read or "", $3 this host's name for restic, and $4 is "keep" or the number of receipts that this run must have made for a prune.
# The IDs of the snapshots to forget follow.
# shellcheck disable=SC2154 # The parts set the variables.
. backup/parts/common.sh
. backup/restic/parts/restic.sh
expected=$1 portion=$2 host=$3 space=$4
shift 4

open_repository
list_snapshots
say_snapshots
[ "$id" = "${expected:-$id}" ] || fail restic-replaced
unlock
if ! report=$(restic check --quiet ${portion:+"--read-data-subset=$portion"} 2>&1); then
	# A repository that has gone away meanwhile isn't damaged.
	open_repository
	refuse check "$report"
fi
say checked yes

# shellcheck disable=SC2046 # The file has one ID in each line.
set -- "$@" $(grep -sx '[0-9a-f]\{64\}' "$surplus_snapshots")
if [ $# -gt 0 ]; then
	# An adopted record may name any snapshot, so only those with alsbot's marks count.
	ask forget --no-lock snapshots --json --host "$host" --tag alsbot
	for snapshot; do
		shift
		# An earlier night may have died after it has forgotten the snapshot.
		is_listed "$snapshot" || say forgotten "$snapshot"
		case $said in *'"id":"'"$snapshot"'"'*) set -- "$@" "$snapshot" ;; esac
	done
fi
if [ $# -gt 0 ]; then
	# On a server that only appends, some versions of restic fail, and others exit with 0.
	report=$(restic forget --quiet "$@" 2>&1)
	list_snapshots
	for snapshot; do if is_listed "$snapshot"; then say kept "$snapshot"; else say forgotten "$snapshot"; fi; done
	quote "$report"
fi
rm -f -- "$surplus_snapshots"

if [ "$space" != keep ] && [ "$(find "$dir/" -maxdepth 1 -name "$host-*-$run.restic" | wc -l)" -ge "$space" ]; then
	ask prune prune --quiet
	say pruned yes
fi
