# Prints the state of the backup directory, and lists the servers of some kinds of source. In the place of one kind, $kind has the
# folders of those kinds. In the place of a server, $server has a word FOLDER:NAME for each container to look into.
# The arguments are paths that should exist. With $counts set, each database gets a line "tables=HEX_NAME COUNT ROWS CREATED".
# shellcheck disable=SC2154,SC2086 # common.sh sets the variables, and $containers has several words.
must sudo as root true
real=$(readlink -m -- "$dir")
say real "$real"
if [ -e "$real" ] && { [ ! -d "$real" ] || [ ! -w "$real" ]; }; then say writable no; fi
mount_of "$real"
read -r boot </proc/sys/kernel/random/boot_id && say boot "$boot"
say local "$(local_dir)"
say room "$(room "$(local_dir)")"
say homeroom "$(room "$HOME")"
! command -v zstd >/dev/null || say zstd yes

# describe SERVER STATE DATA prints the line that the other facts about a server follow. DATA is the server's directory.
describe() {
	say server "$kind $1 $2 $([ -n "$3" ] && room_of_server "$3" || echo 0)"
	[ -z "$3" ] || [ "${1%%/*}" = docker ] || say datadir "$(hex "$(as root readlink -m -- "$3" </dev/null)")"
}

# count_contents prints how many tables the database $name has, and then the result of count_rows.
count_contents() { own=$(count_own_tables) && echo "$own $([ "$own" = 0 ] || count_rows)"; }

# list COMMAND... prints a command's lines "database=HEX_NAME OPEN", or else the server's refusal.
list() {
	said=$("$@" 2>&1) || { say refusal "$(complaint "$said")" && return 1; }
	printf '%s\n' "$said" | sed -n '/^database=/p'
	[ -z "${counts-}" ] || for coded in $(printf '%s\n' "$said" | sed -n 's/^database=\([0-9a-fA-F]*\) .*/\1/p'); do
		# shellcheck disable=SC2030 # Only the functions that count read the name.
		found=$(name=$(perl -e 'print pack "H*", shift' "$coded") && count_contents 2>/dev/null </dev/null) && say tables "$coded $found"
	done
	return 0
}

folders=$kind containers=$server server=
is_wanted() { case " $folders " in *" $1 "*) ;; *) return 1 ;; esac; }

# Each kind has a subshell, because all kinds offer their functions under the same names.
(
	. backup/postgresql/parts/server.sh
	is_wanted postgresql && look
	look_in_containers postgresql $containers
)
(
	. backup/mariadb/parts/server.sh
	is_wanted mariadb && look
	look_in_containers mariadb $containers
)
is_wanted paths && (
	. backup/paths/parts/server.sh
	look "$@"
)
say complete yes
