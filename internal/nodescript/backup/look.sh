#: name alsbot-source
# Prints the state of the backup directory, and lists the servers of some kinds of source. In the place of one kind, $4 has the
# folders of those kinds. The arguments after those of common.sh are paths that should exist.
# shellcheck disable=SC2154 # common.sh sets the variables.
. archive/parts/mount_of.sh
. backup/parts/common.sh

must sudo as root true
real=$(readlink -m -- "$dir")
say real "$real"
if [ -e "$real" ] && { [ ! -d "$real" ] || [ ! -w "$real" ]; }; then say writable no; fi
mount_of "$real"
say local "$(local_dir)"
say room "$(room "$(local_dir)")"
say homeroom "$(room "$HOME")"

# describe SERVER STATE DATA prints the line that the other facts about a server follow. DATA is the server's directory.
describe() { say server "$kind $1 $2 $(room "$3")"; }

# list COMMAND... prints a command's lines "database=HEX_NAME OPEN", or else the server's refusal.
list() {
	said=$("$@" 2>&1) || { say refusal "$(complaint "$said")" && return 1; }
	printf '%s\n' "$said" | sed -n '/^database=/p'
}

folders=$kind
is_wanted() { case " $folders " in *" $1 "*) ;; *) return 1 ;; esac; }

# Each kind has a subshell, because all kinds offer their functions under the same names.
is_wanted postgresql && (
	. backup/postgresql/parts/server.sh
	look "$@"
)
is_wanted mariadb && (
	. backup/mariadb/parts/server.sh
	look "$@"
)
is_wanted paths && (
	. backup/paths/parts/server.sh
	look "$@"
)
say complete yes
