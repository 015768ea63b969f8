# Writes one backup under a temporary name, reads all of it back, and then gives it its name.
# shellcheck disable=SC2154 # The files before this one set the variables.
backup_file=$1 most=$2
shift 2
part=$temp/${backup_file##*/}
trap 'rm -f -- "$part"' EXIT
trap 'exit 143' TERM
must directory touch -- "$part"

# Compression, the checksum and the read-back take most of the processor time, so they yield to the host's services.
# They still get a share of a busy host, because a dump may hold locks while it waits for them.
yielding='nice -n 10'
unzipper="$yielding $unzipper"

# The file's name says which program compresses it.
compress() { case $backup_file in *.zst) $yielding zstd -q -T0 -2 ;; *) $yielding gzip ;; esac; }

# packed COMMAND... compresses what a command prints, and fails if that command does.
packed() { { { "$@" 3>&- || echo failed >&3; } | compress >&4 3>&- || echo failed >&3; } 3>&1 | { ! grep -q .; }; } 4>&1

# store appends its input to the file. It measures the disk again after each 64 MiB, because the database writes there too.
store() {
	size=0
	while :; do
		blocks=$(($(room "$dir") / 65536))
		[ "$blocks" -gt 0 ] || return 3
		[ "$blocks" -le 1024 ] || blocks=1024
		dd bs=65536 count="$blocks" iflag=fullblock status=none >>"$part" || return 5
		full=$((size + blocks * 65536))
		size=$(bytes "$part")
		[ "$size" -le "$most" ] || return 4
		[ "$size" = "$full" ] || return 0
	done
}

# write_file COMMAND... writes the file from its beginning, and its checksum into $temp/sum.
# The shell reports only the last status of a pipe, so the command and store each print a line with their outcome.
# The checksum gets the data through a descriptor, because a file server may have no named pipes.
write_file() {
	: >"$part"
	# shellcheck disable=SC2086 # Both variables have several words.
	said=$({
		{ { "$@" && echo alsbot-dumped >&2; } 5>&- | tee /dev/fd/5 | store 5>&-; echo "alsbot-stored=$?" >&2; } 5>&1 |
			$yielding $sha256 >"$temp/sum"
	} 2>&1)
	summed=$?
	stored=$(printf '%s\n' "$said" | sed -n 's/.*alsbot-stored=//p' | tail -n 1)
	said=$(printf '%s\n' "${said%alsbot-stored=*}")

	case $stored:$said in
	0:*alsbot-dumped) notes "$said" ;;
	3:*) fail room ;;
	4:*) fail size ;;
	*) fail dump "$said" ;;
	esac
	[ $summed = 0 ] || fail dump 'its checksum could not be computed'
	[ -s "$part" ] || fail damaged 'the file is empty'
}

# Each question to a server in a container takes a tenth of a second, so these are asked at the same time.
{ replication 2>/dev/null || say replication unread; } >"$temp/replication" &
asking=$!
tables >"$temp/tables" 2>/dev/null &
listing=$!
measure "$@"
wait $asking && cat "$temp/replication"
wait $listing || say note "uncompared $name"

save

sync -- "$part" &
syncing=$!
: >"$temp/saved"
must damaged inspect "$part"
printf '%s\n' "$said" | grep '^[a-z]*=[0-9]*$'
wait $syncing || fail dump 'the file could not be written to disk'

# The function tables prints a key, a tab and a note for each table, and inspect has listed the keys that the dump has.
# A table is lacking only if it still exists, because it may have been dropped before the dump began.
awk -F '\t' 'FILENAME == ARGV[1] { saved[$0]; next } !($1 in saved)' "$temp/saved" "$temp/tables" >"$temp/lacking"
[ ! -s "$temp/lacking" ] || notes "$({ tables 2>/dev/null || cat "$temp/tables"; } | grep -Fxf "$temp/lacking" | cut -f 2-)"

must directory mv -T -- "$part" "$backup_file"
sync -- "$dir"
[ ! -f "$temp/places" ] || cat -- "$temp/places"
say roomleft "$(room "$dir")"
say size "$(bytes "$backup_file")"
say sha256 "$(cut -b 1-64 "$temp/sum")"
