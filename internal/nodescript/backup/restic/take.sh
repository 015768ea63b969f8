#: name alsbot-restic-take
# Backs up files with restic, and writes a receipt into the file $1. $2 is the repository's address for people, $3 its directory on this
# host or "", $4 the ID that it must have or "", and $5 this host's name for restic. With "all" as $6, restic reads unchanged files too.
# The further arguments are those of measure.
# shellcheck disable=SC2154,SC2034,SC2046,SC2317 # The parts share the variables and call the functions, and a file's text comes in quotes.
. backup/parts/common.sh
. backup/paths/parts/server.sh
. backup/paths/parts/measure.sh
. backup/paths/parts/copies.sh
. backup/paths/parts/live.sh
. backup/restic/parts/restic.sh
receipt=$1 address=$2 local=$3 expected=$4 host=$5 reads=$6
shift 6
trap 'exit 143' TERM

# write_exclusions gives restic the patterns in its own form. For a pattern that has no exact form, find lists the remaining files.
write_exclusions() {
	perl -e $(cat backup/restic/perl/wildcards.pl) "$temp/translated" <"$temp/excluded" >"$temp/exclusions" || return
	grep -vxFf "$temp/translated" "$temp/excluded" >"$temp/intricate"
	while IFS= read -r pattern; do set -- "$@" -o -path "$pattern" -o -path "*/$pattern"; done <"$temp/intricate"

	{
		printf '%s\0' "$dir"
		[ $# = 0 ] || walk_without "$temp/translated" -true '(' -false "$@" ')' -prune -print0 <"$temp/paths"
		tr '\n' '\0' <"$temp/journals"
	} | perl -e $(cat backup/restic/perl/patterns.pl) >>"$temp/exclusions"
}

# back_up OPTION... runs restic, and prints a note for each file that the snapshot lacks. It writes restic's summary, its other errors
# and its status into $temp. All else is dropped on the way, because restic 0.12.1 prints its progress in spite of --quiet.
back_up() {
	{
		{
			restic backup --json --quiet --host "$host" --tag alsbot --exclude-file "$temp/exclusions" "$@" 2>&3 3>&-
			echo $? >"$temp/status"
		} | grep '"message_type":"summary"' >"$temp/summary"
	} 3>&1 | as root perl -e $(cat backup/restic/perl/errors.pl) "$started" 2>"$temp/errors"
}

# restic sees a copy through a mount over its original, which needs a private namespace.
can_use_copies() { as root unshare --mount true 2>/dev/null; }

# take_snapshot runs in a subshell, so only this call of restic gets the copies.
take_snapshot() {
	write_exclusions || return
	if [ -s "$temp/copied" ]; then
		as root cp -- "$temp/copied" "$work/copied" || return
		wrapper='unshare --mount' overlays=$work
	fi

	if [ "$reads" = all ]; then set -- --force --; else set -- --; fi
	while IFS= read -r path; do set -- "$@" "$path"; done <"$temp/paths"
	back_up "$@" || { cat "$temp/errors" && return 1; }
}

# read_files sets $snapshot. That is surplus until it gets a receipt, so that no failure and no second reading leaves one behind.
read_files() {
	started=$(date +%s)
	must dump take_snapshot
	errors=$(cat "$temp/errors") short=$(figure snapshot_id) snapshot=
	if [ -n "$short" ]; then
		list_snapshots
		snapshot=$(printf '%s\n' "$snapshots" | grep -m 1 "^$short") && echo "$snapshot" >>"$surplus_snapshots"
	fi

	# With status 3, the snapshot lacks some files, which have their notes. restic skips a whole path in silence.
	# An error in JSON that is left here has a form that errors.pl doesn't know.
	case $(cat "$temp/status"):$errors in
	*'does not exist, skipping'* | *'"message_type":"error"'*) refuse backup "$errors" ;;
	0:* | 3:*) ;;
	*) refuse backup "$errors" ;;
	esac
	[ -n "$snapshot" ] || refuse backup 'the repository lacks the new snapshot'
}

# restic doesn't notice that a file changes. So compare_saved takes each large one that was written to since the start.
# restic reads a small file at once.
compare_saved() {
	walk -type f -size +1024k -newermt "@$started" -print0 <"$temp/paths" | worth_comparing "$started" | tr '\n\0' '?\n' |
		while IFS= read -r file; do
			restic --no-lock dump "$snapshot" "$file" | as root perl -e "$comparer" "$file"
		done
}

figure() { sed -n 's/.*"message_type":"summary".*"'"$1"'":"\{0,1\}\([0-9a-f]*\).*/\1/p' "$temp/summary"; }

open_repository
[ "$id" = "${expected:-$id}" ] || fail restic-replaced
unlock
[ -z "$local" ] || set -- "--exclude=$(as root readlink -m -- "$local" | sed 's/[][*?\\]/\\&/g')" "$@"
measure "$@"
[ -z "$local" ] || while IFS= read -r path; do
	[ "$(as root stat -L -c %d -- "$local" "$path" </dev/null | uniq | wc -l)" != 1 ] || say note "same-disk $path"
done <"$temp/paths"
save

must directory sed -i "/^$snapshot\$/d" "$surplus_snapshots"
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
