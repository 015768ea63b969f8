#: name alsbot-restic-find
# Is paths/find.sh for snapshots. restic reads only their lists of files, and no contents.
. backup/parts/common.sh
. backup/restic/parts/restic.sh
. backup/paths/parts/find.sh

# list_snapshot ID uses JSON, because only that form keeps a line break in a name apart from the end of a line.
# shellcheck disable=SC2317 # search_each calls this function.
list_snapshot() {
	if ! is_listed "$1"; then
		ended forgotten
	elif restic --no-lock ls --json "$1" 2>/dev/null; then
		ended searched
	else
		ended unreadable
	fi
}

open_repository
list_snapshots
search_each list_snapshot "$@"
