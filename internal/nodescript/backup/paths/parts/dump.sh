# The functions that write an archive of files and directories, and read it back.
# shellcheck disable=SC2154 # The files before this one set the variables.

tables() { :; }

can_use_copies() { true; }
read_files() { write_file packed dump; }

# dump writes the archive, with the copies in the place of their originals.
dump() {
	set --
	if [ -s "$temp/copied" ]; then
		cat "$temp/copied" "$temp/journals" | as root tee "$work/replaced" >/dev/null &&
			cut -b 2- "$temp/copied" | tr '\n' '\0' | as root tee "$work/copies" >/dev/null || return
		set -- --anchored --no-wildcards -X "$work/replaced" -C "$work/tree" --null -T "$work/copies"
	fi
	# A container knows its users by number. Another host may have other numbers for the same names.
	[ "$kind" != compose ] || set -- --numeric-owner "$@"
	while IFS= read -r path; do set -- "$@" "$path"; done <"$temp/paths"

	archiver -cf - --sparse --warning=no-file-ignored --anchored --no-wildcards --exclude="$dir" \
		--no-anchored --wildcards -X - "$@" <"$temp/excluded" 2>"$temp/warnings"
	# With status 1, files have changed while tar read them, and the archive has its end.
	status=$?
	sed -E "/^tar: Removing leading/d; /$has_changed/d; s/^tar: (.*): File removed before.*/note=changed \1/" "$temp/warnings" >&2
	[ $status -le 1 ]
}
has_changed='^tar: (.*): (file changed as we read it|File shrank by.*)$'

# compare_saved takes the files that tar has warned of out of the new archive. The warnings have their names with escapes.
compare_saved() {
	# shellcheck disable=SC2016 # Perl gets its program in quotes.
	sed -En "s/$has_changed/\1/p" "$temp/warnings" |
		perl -lpe 'BEGIN { $\ = "\0" } s/\\([0-7]{3}|.)/length $1 > 1 ? chr oct $1 : $1 =~ tr{abfnrtv}{\a\b\f\n\r\t\013}r/ge' >"$temp/warned"
	[ -s "$temp/warned" ] || return 0

	worth_comparing <"$temp/warned" | sed -z 's,^/,,' | sort -zu >"$temp/members"
	[ -s "$temp/members" ] || return 0
	make_work && as root tee "$work/members" <"$temp/members" >/dev/null || return
	# shellcheck disable=SC2016 # tar gives its command to a shell.
	decompress <"$part" | as root env "COMPARER=$comparer" tar -xf - -C "$work" --occurrence --to-command='perl -e "$COMPARER"' \
		--no-recursion --null -T "$work/members"
}

# inspect reads a whole archive, and counts what it has.
inspect() {
	{ decompressed tar -tf - --block-number --totals -P <"$1" 2>"$temp/totals" && echo succeeded; } |
		totals=$temp/totals awk -f backup/paths/awk/count.awk
}
