# Prints the state of the backup directory. The function look of each kind of source follows, and lists the servers of that kind.
# shellcheck disable=SC2154 # common.sh sets the variables.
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
