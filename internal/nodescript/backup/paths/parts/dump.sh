# The functions that write an archive of files and directories, and read it back.
# shellcheck disable=SC2154 # The files before this one set the variables.

tables() { :; }

# dump writes the archive. A copied database takes the place of the live file. Its journal is left out, because it would corrupt the copy.
dump() {
	survey
	copy_databases
	set --
	if [ -s "$temp/copied" ]; then
		awk '{ print; print $0 "-wal"; print $0 "-shm"; print $0 "-journal" }' "$temp/copied" | as root tee "$work/replaced" >/dev/null &&
			cut -b 2- "$temp/copied" | tr '\n' '\0' | as root tee "$work/copies" >/dev/null || return
		set -- --anchored --no-wildcards -X "$work/replaced" -C "$work/tree" --null -T "$work/copies"
	fi
	# A container knows its users by number. Another host may have other numbers for the same names.
	[ "$kind" != compose ] || set -- --numeric-owner "$@"
	while IFS= read -r path; do set -- "$@" "$path"; done <"$temp/paths"
	archiver -czf - --sparse --warning=no-file-ignored --anchored --no-wildcards --exclude="$dir" \
		--no-anchored --wildcards -X - "$@" <"$temp/excluded" 2>"$temp/warnings"
	# With status 1, files have changed while tar read them, and the archive is complete.
	status=$?
	[ -z "$work" ] || discard "$work"
	sed -E '/^tar: Removing leading/d; s/^tar: (.*): (file changed as we read it|File shrank by.*|File removed before.*)$/note=changed \1/' \
		"$temp/warnings" >&2
	note_torn
	[ $status -le 1 ]
}

# inspect counts the bytes that tar reads, because a sparse file takes less room than its size.
inspect() {
	{ tar -tzf - --totals -P <"$1" 2>"$temp/totals" && echo /; } | totals=$temp/totals awk '
		{ entries++; files += !/\/$/; last = $0 }
		END {
			while ((getline line <ENVIRON["totals"]) > 0) if (split(line, words) > 3 && line ~ /^Total bytes/) size = words[4]; else print line
			printf "count=%d\nunpacked=%.0f\n", files, size + 4096 * entries; exit last != "/"
		}'
}
