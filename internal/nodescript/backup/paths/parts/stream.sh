# The functions that read an archive as a stream, from the file $file or from the input, as $from says. $sum is its SHA-256.
# If the reader writes files, $disk is a directory on their disk.
# shellcheck disable=SC2154,SC2034 # The files before and after this one share the variables.
# give_up STATE says why the archive can't be read from here. A search then tries the next location.
give_up() {
	[ "$pass" != require ] || fail search "the archive is $1"
	say state "$1"
	exit 0
}

if [ "$from" = file ]; then
	[ -e "$file" ] || give_up missing
	{ [ -f "$file" ] && [ -r "$file" ]; } || give_up unreadable
	exec <"$file"
fi
# sudo may read its input to log it, so the archive waits on another descriptor.
exec 3<&0 </dev/null

# An earlier call may not have noticed yet that its connection is gone. It ends when it loses its directory.
[ -d "$temp" ] || fail directory 'the temporary directory is gone'
[ -d "$search" ] || must directory as root install -d -m 700 -o "$(id -u)" -- "$search"
as root rm -rf -- "$search"/try-* "$search/found" 2>/dev/null
try=$(mktemp -d "$search/try-XXXXXX") || fail directory
must directory mkfifo "$try/summed" "$try/read"

# oversee READER reports the progress. It ends the reader if this call has been given up, or if the disk runs short.
oversee() {
	trap '' PIPE
	seconds=0
	while sleep 1 >/dev/null && [ -p "$try/read" ]; do
		kill -0 "$1" || return
		[ -z "$disk" ] || [ "$(room "$disk")" -gt 0 ] || { say full yes && break; }
		seconds=$((seconds + 1))
		[ "$from:$((seconds % 10))" != file:0 ] ||
			awk -v size="$(bytes "$file")" '/^pos:/ { printf "%d%% read\n", 100 * $2 / size }' "/proc/$1/fdinfo/0"
	done
	kill "$1"
}

# through COMMAND gives the archive to a command, and sets $worked. It ends the script unless that was the recorded archive.
through() {
	$sha256 <"$try/summed" >"$try/sum" &
	summing=$!
	tee "$try/summed" <&3 >"$try/read" &
	reader=$!
	exec 3<&-
	oversee $reader 2>/dev/null &
	overseer=$!
	worked=
	{ "$1" >"$try/said" 2>"$try/errors" && worked=yes; cat >/dev/null; } <"$try/read"
	kill $overseer 2>/dev/null
	wait $reader
	status=$?
	[ $status -lt 128 ] || fail search 'the reading was ended'
	{ wait $summing && [ $status = 0 ]; } || give_up unreadable
	[ -s "$try/sum" ] || fail directory 'the temporary directory is gone'
	[ "$(cut -b 1-64 "$try/sum")" = "$sum" ] || give_up altered
}
