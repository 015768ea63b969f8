# The functions that give a backup a copy in the place of something that changes: a SQLite database, a file that is rewritten while
# it is read, or the directory of a paused server. Each copy is below $work/tree, under the whole path of its original.
# $temp/copied lists those paths. $temp/journals lists the files that stay out with them, because they would corrupt a copy.
# shellcheck disable=SC2154,SC2016 # The files before this one set the variables, and sh gets its programs in quotes.
work=/var/backups/.alsbot-$tag-$run-copies

begin_copies() {
	for list in copied journals uncopied; do : >"$temp/$list"; done
	discard "$work"
}

make_work() { as root install -d -m 711 "$work" && as root install -d -m 700 "$work/tree"; }

# has_room_for PATH... makes the directory for copies, if its disk has room for some files.
has_room_for() {
	needed=$(as root du -sk -- "$@" 2>/dev/null | awk '{ size += $1 } END { printf "%.0f\n", size * 1024 }')
	[ "$(room /var/backups)" -gt "$needed" ] && make_work
}

# This program of root's makes a consistent copy of a SQLite database, below the directory $work/tree.
# SQLite runs as the file's owner, so that the files which it creates beside the database belong to that user.
# An owner who can't reach the file, as in a volume of Docker, gets its directory through a private mount.
copier='
	uid=$1 gid=$2 file=$3 work=$4 private=$5
	as_owner() { setpriv --reuid "$uid" --regid "$gid" --clear-groups env -i PATH=/usr/local/bin:/usr/bin:/bin "$@"; }
	from=$file copy=$work/copy/database
	rm -rf -- "$work/copy" && install -d -m 700 -o "$uid" -g "$gid" "$work/copy" && mkdir -p "$work/from" "$work/tree${file%/*}" || exit
	if ! as_owner test -r "$file"; then
		[ -n "$private" ] && mount --bind "${file%/*}" "$work/from" && from=$work/from/${file##*/} || exit
	fi
	# Outside a transaction, the copy would begin again after each write.
	if as_owner sh -c "command -v sqlite3"; then
		as_owner sqlite3 -init /dev/null -readonly -bail -cmd ".timeout 30000" "$from" begin "select count(*) from sqlite_master" ".backup $copy"
	else
		as_owner python3 -I -c "import pathlib, sqlite3, sys
live = sqlite3.connect(pathlib.Path(sys.argv[1]).as_uri() + \"?mode=ro\", uri=True, timeout=30, isolation_level=None)
live.execute(\"begin\")
live.execute(\"select count(*) from sqlite_master\").fetchall()
copy = sqlite3.connect(sys.argv[2])
live.backup(copy)
copy.close()" "$from" "$copy"
	fi || exit
	# Root must not set the attributes, because the owner can replace both files at any time.
	as_owner cp --attributes-only --preserve=all -- "$from" "$copy" || exit
	made=$work/tree$file
	mv -T -- "$copy" "$made" && [ "$(stat -c %u:%F -- "$made")" = "$uid:regular file" ] || { rm -rf -- "$made"; exit 1; }'

# stamp FILE prints what changes when somebody writes to a SQLite database.
stamp() { as root stat -c '%s %y' -- "$1" "$1-wal" "$1-journal" 2>/dev/null | grep -v '^0 ' | cksum; }

# copy_databases copies the SQLite databases that survey has found. It lists the others with their stamps in $temp/uncopied.
copy_databases() {
	[ -s "$temp/databases" ] || return 0
	private='unshare --mount'
	as root unshare --mount true 2>/dev/null || private=

	while IFS=' ' read -r uid gid file; do
		# shellcheck disable=SC2086 # $private has two words, or none.
		if can_use_copies && has_room_for "$file" "$file-wal" &&
			as root $private sh -c "$copier" copier "$uid" "$gid" "$file" "$work" "$private" >/dev/null 2>&1; then
			printf '%s\n' "$file" >>"$temp/copied"
			printf '%s\n' "$file-wal" "$file-shm" "$file-journal" >>"$temp/journals"
		else
			printf '%s %s\n' "$(stamp "$file")" "$file" >>"$temp/uncopied"
		fi </dev/null
	done <"$temp/databases"
}

# note_torn names the databases without a copy that have changed since copy_databases.
note_torn() {
	while IFS=' ' read -r sum size file; do
		[ "$(stamp "$file" </dev/null)" = "$sum $size" ] || say note "torn $file"
	done <"$temp/uncopied"
}

# This program of root's copies a file at a moment when nobody writes to it. It reads the open file, so a rename doesn't disturb it.
quiet_copier='
	file=$1 copy=$2
	state() { stat -L -c "%s %y" /dev/fd/3; }
	mkdir -p -- "${copy%/*}" || exit
	for try in $(seq 20); do
		[ -f "$file" ] && [ ! -L "$file" ] && command exec 3<"$file" || break
		before=$(state) && sleep 0.25 && [ "$(state)" = "$before" ] || continue
		cp --preserve=all -- /dev/fd/3 "$copy" && [ "$(state)" = "$before" ] && exit
	done
	rm -f -- "$copy"
	exit 1'

# copy_unsettled copies the first files that may be torn in the backup. It fails if it has made no copy.
# The lists for tar and restic drop the blanks at the end of a name.
copy_unsettled() {
	before=$(wc -l <"$temp/copied")
	sed -En 's/^(longer|other) (.*[^[:space:]])$/\2/p' "$temp/compared" | head -n 20 | while IFS= read -r file; do
		{ can_use_copies && has_room_for "$file" && as root sh -c "$quiet_copier" copier "$file" "$work/tree$file"; } </dev/null >/dev/null 2>&1 &&
			printf '%s\n' "$file"
	done >>"$temp/copied"
	[ "$(wc -l <"$temp/copied")" != "$before" ]
}

# worth_comparing [SINCE] is changed.pl. It leaves out what has a copy, and what is known to be torn.
worth_comparing() {
	# shellcheck disable=SC2046 # The file's text comes in quotes.
	as root perl -e $(cat backup/paths/perl/changed.pl) "$(cat "$temp/copied" "$temp/running" && cut -d ' ' -f 3- "$temp/uncopied")" "$@"
}

# shellcheck disable=SC2034 # The callers' compare_saved runs it.
comparer=$(cat backup/paths/perl/compare.pl)

# save reads the files. If one was rewritten meanwhile, it reads them again with a quiet copy of that file, up to three times.
# The caller's script has read_files, compare_saved, which prints the lines of compare.pl, and can_use_copies.
save() {
	copy_databases
	for attempt in 1 2 3; do
		read_files
		compare_saved >"$temp/compared" 2>/dev/null || say note 'unsurveyed cmp'
		{ [ $attempt != 3 ] && copy_unsettled; } || break
	done

	discard "$work"
	note_torn
	notes "$(sed -E 's/^other /note=rewritten /; s/^(same|longer|gone) /note=changed /' "$temp/compared")"
}
