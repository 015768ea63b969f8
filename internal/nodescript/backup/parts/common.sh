# Each script begins with this file. Then come the functions of one kind of source, and last the action.
# A kind's functions are in its folder: server.sh for every action, dump.sh for a backup, and load.sh for a restore or a rehearsal.
# The scripts run as the login user, who owns the backups, and use sudo for single commands.
# shellcheck disable=SC2034,SC2154 # The files that follow share the variables.
LC_ALL=C
PATH=$PATH:/usr/sbin:/sbin
export LC_ALL PATH
umask 077
cd / || exit

# The tag stands for one host of one cluster. Several hosts may share the backup directory.
dir=$1 tag=$2 run=$3
# These say which part of a source the action is for: the kind, a server such as 15/main or docker/NAME, and a database.
# An empty name stands for the server's accounts.
kind=$4 server=$5 name=$6
shift 6
temp=$dir/.alsbot-$tag-$run
staging=alsbot_loading_$run
# This file lists the containers that a restore has stopped, and that none has started again.
stopped_containers=$dir/.alsbot-stopped-$tag
# container.sh sets this variable for a server in a container.
container_id=

. archive/parts/checksum.sh

say() { printf '%s=%s\n' "$1" "$2"; }
hex() { printf %s "$1" | od -An -v -tx1 | tr -d ' \n'; }
bytes() { stat -c %s -- "$1"; }

# The rows of a table are counted up to this number, so that a large database costs no time. Package source has it too.
most_counted=10000
# sum_but_last prints the sum of the numbers on its input, without the last one, and then that last one.
sum_but_last() { awk '{ sum += last; last = $1 } END { printf "%.0f %.0f\n", sum, last }'; }

# zstd reads the backups of gzip too. decompress lets data pass that isn't compressed.
if command -v zstd >/dev/null; then unzipper='zstd -qf'; else unzipper='gzip -f'; fi
decompress() { $unzipper -dc; }

# decompressed COMMAND... gives a command the contents of the backup on its input. It fails if the command fails, or the backup is damaged.
# tar's own option for that would copy the input once more, in small pieces.
decompressed() {
	{ { decompress 3>&- || echo failed >&3; } | { "$@" 3>&- || echo failed >&3; cat >/dev/null; } >&4; } 3>&1 | { ! grep -q .; }
} 4>&1

# now prints the time in milliseconds.
now() { date +%s%3N; }

# complaint TEXT prints the first error in a program's output. The other lines may quote rows or passwords.
complaint() {
	printf '%s\n' "$1" | awk '/^note=/ { next } NF && !first { first = $0 } /ERROR|FATAL|rror:/ { first = $0; exit } END { print first }' |
		cut -b 1-400
}

# note KIND SUBJECT reports something that people should know, such as an object that was left out. Package source lists the kinds.
note() { say note "$1 $2" >&2; }

# without_values removes the contents of rows from the errors on its input.
without_values() {
	sed -E "s/(Duplicate entry) '.*' (for key)/\1 \2/; s/( value): '.*' (for column)/\1 \2/; s/(invalid input [^:]*): .*/\1/"
}

# notes TEXT prints the notes in a command's output. Of each kind it prints the first hundred, and then how many more there are.
notes() {
	printf '%s\n' "$1" | without_values | awk '/^note=/ && !seen[$0]++ && ++count[$1] <= 100 { print substr($0, 1, 300) }
		END { for (kind in count) if (count[kind] > 100) print "more=" substr(kind, 6), count[kind] - 100 }'
}

# fail PROBLEM [TEXT] ends the script.
fail() {
	say problem "$1"
	[ -z "${2-}" ] || say why "$(complaint "$2")"
	[ -z "$container_id" ] || explain_failure "$1"
	exit 1
}

# must PROBLEM COMMAND... puts the command's output into $said and prints its notes. It ends the script if the command fails.
must() {
	problem=$1
	shift
	said=$("$@" 2>&1)
	status=$?
	notes "$said"
	[ $status = 0 ] || fail "$problem" "$said"
}

# live COMMAND... runs a command against the live server, also during a rehearsal.
live() (scratch= && "$@")

# as USER COMMAND... runs a command as another user.
as() {
	case $(id -u):$1 in
	0:root) shift && "$@" ;;
	0:*) (user=$1 && shift && exec runuser -u "$user" -- "$@") ;;
	*:root) shift && sudo -n "$@" ;;
	*) sudo -n -u "$@" ;;
	esac
}

# room PATH prints how many bytes alsbot may write there. A tenth of the filesystem stays free, but no more than 5 GiB.
room() (
	path=$1
	until [ -e "$path" ]; do path=$(dirname -- "$path"); done
	df -P -k -- "$path" | spare_bytes
)
spare_bytes() {
	awk 'NR == 2 { spare = $2 / 10; if (spare > 5242880) spare = 5242880; left = ($4 - spare) * 1024 }
		END { printf "%.0f\n", (left > 0 ? left : 0) }'
}

# room_of_server PATH is room for a path as the server sees it. It fails if the server's container can't be asked.
room_of_server() {
	[ -n "$container_id" ] || { room "$1"; return; }
	disks=$(inside df -P -k "$1" </dev/null 2>/dev/null) && printf '%s\n' "$disks" | spare_bytes
}

# as_server COMMAND... runs a program where the server's files are.
as_server() { if [ -n "$container_id" ]; then inside "$@"; else as "$account" "$@"; fi; }

# local_dir prints the directory in which files are unpacked. A file server may not let root set their owners.
local_dir() {
	case $(stat -f -c %T -- "$dir" 2>/dev/null) in
	nfs* | cifs | smb* | fuse*) echo /var/backups ;;
	*) echo "$dir" ;;
	esac
}

# discard DIRECTORY ends the processes that work in a temporary directory, and removes it. Only its owner's rights are used,
# because everybody can write to /var/tmp.
discard() {
	owner=$(stat -c %U -- "$1" 2>/dev/null) || return 0
	case $owner in postgres | mysql | root) ;; *) [ "${1%/*}" != /var/tmp ] || return 0 && owner=root ;; esac
	# shellcheck disable=SC2016
	as "$owner" sh -c '
		for try in $(seq 100); do
			found=$(find /proc/[0-9]*/cwd -maxdepth 0 -lname "*/${1##*/}/server*" 2>/dev/null | cut -d / -f 3)
			[ -n "$found" ] || ! rm -rf --one-file-system -- "$1" 2>/dev/null || exit 0
			signal=QUIT
			[ "$try" -lt 50 ] || signal=KILL
			kill -s $signal $found 2>/dev/null
			sleep 0.2
		done
		exit 1' discard "$1"
}

# sweep removes the temporary directories of all runs on this host. Only one run works on a host at a time.
sweep() {
	for parent in /var/tmp /var/lib/postgresql /var/backups "$dir"; do
		for left in "$parent/.alsbot-$tag"-*; do
			[ -e "$left" ] || continue
			{ [ "$left" = "$temp" ] && rm -rf -- "$left"; } || discard "$left" || rm -rf -- "$left" || fail cleanup "$left"
		done
	done
}
