#: name alsbot-restic-take
# Backs up files with restic, and writes a receipt into the file $1. $2 is the repository's address for people, $3 its directory on this
# host or "", $4 the ID that it must have or "", and $5 this host's name for restic. With "all" as $6, restic reads unchanged files too.
# The further arguments are those of measure.
# shellcheck disable=SC2154,SC2034,SC2046,SC2317 # The parts share the variables and call the functions, and a file's text comes in quotes.
. backup/parts/common.sh
. backup/paths/parts/server.sh
. backup/paths/parts/measure.sh
. backup/paths/parts/live.sh
. backup/restic/parts/restic.sh
receipt=$1 address=$2 local=$3 expected=$4 host=$5 reads=$6
shift 6
trap 'exit 143' TERM

# write_exclusions gives restic the patterns that mean the same to it as to tar. find lists what the others match.
write_exclusions() {
	# shellcheck disable=SC2016 # The dollar is a character of the pattern.
	simple='^\*\{0,1\}[^][/*?\\$!#[:space:]]\{1,\}\*\{0,1\}$'
	grep -e "$simple" "$temp/excluded" >"$temp/exclusions"
	grep -v -e "$simple" "$temp/excluded" >"$temp/intricate"
	{
		printf '%s\0' "$dir"
		[ ! -s "$temp/intricate" ] || walk_without "$temp/intricate" -print0 -false <"$temp/paths"
		awk '{ print $0 "-wal"; print $0 "-shm"; print $0 "-journal" }' "$temp/copied" | tr '\n' '\0'
	} | perl -e $(cat backup/restic/perl/patterns.pl) >>"$temp/exclusions"
}

# save writes restic's summary into $temp/summary, and its errors into $temp/errors. A copied database takes the place of the live file.
save() {
	survey
	# Without a private mount, a database is read as it stands.
	if as root unshare --mount true 2>/dev/null; then copy_databases; else work= && skip_copies; fi
	write_exclusions || return
	if [ -s "$temp/copied" ]; then
		as root cp -- "$temp/copied" "$work/copied" || return
		wrapper='unshare --mount' overlays=$work
	fi
	if [ "$reads" = all ]; then set -- --force --; else set -- --; fi
	while IFS= read -r path; do set -- "$@" "$path"; done <"$temp/paths"
	restic backup --json --quiet --host "$host" --tag alsbot --exclude-file "$temp/exclusions" "$@" >"$temp/summary" 2>"$temp/errors"
	echo $? >"$temp/status"
	[ -z "$work" ] || discard "$work"
	note_torn
}

skip_copies() {
	: >"$temp/copied"
	while IFS=' ' read -r _ _ file; do printf '%s %s\n' "$(marks "$file" </dev/null)" "$file"; done <"$temp/databases" >"$temp/uncopied"
}

# say_items KIND ERRORS notes the files that some of restic's errors are about.
say_items() { notes "$(printf '%s\n' "$2" | sed -n 's/.*"item":"\(.*\)"}$/note='"$1"' \1/p')"; }

figure() { sed -n 's/.*"message_type":"summary".*"'"$1"'":"\{0,1\}\([0-9a-f]*\).*/\1/p' "$temp/summary"; }

open_repository
[ "$id" = "${expected:-$id}" ] || fail restic-replaced
unlock
[ -z "$local" ] || set -- "--exclude=$(as root readlink -m -- "$local" | sed 's/[][*?\\]/\\&/g')" "$@"
measure "$@"
[ -z "$local" ] || while IFS= read -r path; do
	[ "$(as root stat -L -c %d -- "$local" "$path" </dev/null | uniq | wc -l)" != 1 ] || say note "same-disk $path"
done <"$temp/paths"
must dump save

# With status 3, the snapshot lacks some files. That is no fault if they were deleted while restic ran. It skips a whole path in silence.
vanished='"message_type":"error".*\("Err":2}\|no such file or directory\)'
others=$(grep -v -e "$vanished" "$temp/errors")
case $(cat "$temp/status"):$others in
*'does not exist, skipping'*) refuse backup "$others" ;;
3:*'"message_type":"error"'*) say_items unread "$others" && fail restic-read ;;
0:* | 3:*) ;;
*) refuse backup "$others" ;;
esac
say_items changed "$(grep -e "$vanished" "$temp/errors")"

short=$(figure snapshot_id)
list_snapshots
snapshot=$(printf '%s\n' "$snapshots" | grep -m 1 "^${short:-none}") || refuse backup 'the repository lacks the new snapshot'
part=$temp/${receipt##*/}
{
	say address "$address" && say repository "$id" && say snapshot "$snapshot" &&
		say count "$(figure total_files_processed)" && say bytes "$(figure total_bytes_processed)"
} >"$part" || fail room
must directory sync -- "$part"
must directory mv -T -- "$part" "$receipt"
sync -- "$dir"
cat -- "$temp/places" "$receipt"
say size "$(bytes "$receipt")"
say sha256 "$(sha256sum <"$receipt" | cut -b 1-64)"
