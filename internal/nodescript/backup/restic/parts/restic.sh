# The functions that run restic as root. The one line of the input has its variables: the repository, the password and further keys.
# shellcheck disable=SC2154,SC2034,SC2086 # The parts share the variables, and $wrapper has several words or none.
IFS= read -r variables
exec </dev/null
launcher=$(cat backup/restic/perl/launch.pl)
# restic's own default is in root's home directory, which another source may archive.
cache=/var/cache/restic
# This file has the IDs of the snapshots that alsbot has taken, and has no use for.
surplus_snapshots=$dir/.alsbot-surplus-$tag
# $wrapper is a command that runs the launcher, and $overlays is the launcher's first argument.
wrapper='' overlays=''

restic() { printf '%s\n' "$variables" | as root $wrapper perl -e "$launcher" -- "$overlays" --cache-dir "$cache" "$@"; }

# quote TEXT prints the beginning and the end of restic's errors, without the login of a URL.
quote() {
	printf '%s\n' "$1" | sed -E '/^[[:space:]]*$/d; s,://[^/@ ]*@,://,g' | cut -b 1-400 |
		awk '{ line[NR % 6] = $0 } NR <= 4 { print "restic=" $0 } END { for (n = NR - 5; n <= NR; n++) if (n > 4) print "restic=" line[n % 6] }'
}

# refuse STAGE TEXT ends the script after restic has failed.
refuse() { quote "$2" && fail "restic-$1"; }

# ask STAGE ARGUMENT... puts restic's output into $said, or ends the script.
ask() {
	stage=$1
	shift
	said=$(restic "$@" 2>&1) || refuse "$stage" "$said"
}

require_restic() {
	must sudo as root true
	as root sh -c 'command -v restic' >/dev/null || fail restic-absent
}

# open_repository sets $id. It has a time limit, because newer versions of restic wait 15 minutes for a server that is away.
open_repository() {
	require_restic
	said=$(wrapper='timeout 60' && restic --no-lock --no-cache cat config 2>&1) || refuse open "$said"
	id=$(printf '%s\n' "$said" | sed -n 's/^ *"id": *"\([0-9a-f]\{64\}\)".*/\1/p')
	[ -n "$id" ] || refuse open "$said"
	say repository "$id"
}

# list_snapshots puts their IDs into $snapshots. `restic snapshots ID` would also find a forgotten one in the cache.
list_snapshots() {
	ask open --no-lock list snapshots
	snapshots=$(printf '%s\n' "$said" | grep -x '[0-9a-f]\{64\}')
}
say_snapshots() { say snapshots "$(printf '%s\n' "$snapshots" | cut -b 1-16 | tr '\n' ' ')"; }
is_listed() { printf '%s\n' "$snapshots" | grep -qx -- "$1"; }

# unlock removes the locks of programs that no longer run, and the files of a check that was killed.
unlock() {
	ask unlock unlock
	as root find "$cache" -maxdepth 1 -name 'restic-check-cache-*' -mmin +1440 -exec rm -rf -- {} + 2>/dev/null
	return 0
}

# restore_into DIRECTORY SNAPSHOT OPTION... unpacks a snapshot. Old versions of restic exit with 0 after errors.
restore_into() {
	target=$1 snapshot=$2
	shift 2
	! restic restore --help | grep -q -e --sparse || set -- --sparse "$@"
	ask restore --no-lock restore --quiet --target "$target" "$@" "$snapshot"
	! printf '%s\n' "$said" | grep -q '^ignoring error' || refuse restore "$said"
}
