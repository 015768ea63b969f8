#: name alsbot-source
# Prints the state of the backup directory, and lists the servers of some kinds of source. In the place of one kind, $4 has the
# folders of those kinds. In the place of a server, $5 has a word FOLDER:NAME for each container to look into.
# The arguments after those of common.sh are paths that should exist.
# shellcheck disable=SC2154,SC2086 # common.sh sets the variables, and $containers has several words.
. archive/parts/mount_of.sh
. backup/parts/common.sh
. backup/parts/container.sh

must sudo as root true
real=$(readlink -m -- "$dir")
say real "$real"
if [ -e "$real" ] && { [ ! -d "$real" ] || [ ! -w "$real" ]; }; then say writable no; fi
mount_of "$real"
say local "$(local_dir)"
say room "$(room "$(local_dir)")"
say homeroom "$(room "$HOME")"

# describe SERVER STATE DATA prints the line that the other facts about a server follow. DATA is the server's directory.
describe() { say server "$kind $1 $2 $([ -n "$3" ] && room_of_server "$3" || echo 0)"; }

# list COMMAND... prints a command's lines "database=HEX_NAME OPEN", or else the server's refusal.
list() {
	said=$("$@" 2>&1) || { say refusal "$(complaint "$said")" && return 1; }
	printf '%s\n' "$said" | sed -n '/^database=/p'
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
