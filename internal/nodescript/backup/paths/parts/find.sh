# The functions that search several backups for the names of files. They only read, and write no file.
# shellcheck disable=SC2154 # The files before this one set the variables.
# find.pl describes $scope, $pattern and $most. After $seconds, no further backup is begun.
scope=$1 pattern=$2 most=$3 seconds=$4
shift 4
matcher=$(cat backup/paths/perl/find.pl)

# The host's own work comes first.
renice -n 19 -p $$ >/dev/null 2>&1
ionice -c 2 -n 7 -p $$ >/dev/null 2>&1

# search_each LISTER [ID PLACE SIZE LINKS]... calls the function LISTER with each backup's place and size. That function prints the
# backup's files, and ends with a call of ended.
search_each() {
	lister=$1 deadline=$(($(date +%s) + seconds))
	shift
	must sudo as root true </dev/null
	while [ $# -gt 0 ]; do
		echo "backup $1 $4"
		if [ "$(date +%s)" -le $deadline ]; then "$lister" "$2" "$3"; else ended late; fi
		shift 4
	done | as root perl -e "$matcher" "$scope" "$pattern" "$most"
}

# ended STATE begins with a line break, because a program that fails may leave half a line.
ended() { printf '\nend %s\n' "$1"; }

# list_input lists the archive on its input.
list_input() {
	if decompressed tar -tvf - --utc --full-time --numeric-owner --quoting-style=c 2>/dev/null; then ended searched; else ended damaged; fi
}
