#: name apt-search
# Reports what may use some source packages, as search.sh does. $1 matches the file names of interpreters.
# users.sh reads the variables.
# shellcheck disable=SC2034
. apt/parts/shell.sh
. apt/parts/apt.sh
. apt/parts/reboot.sh
. apt/parts/processes.sh
. apt/parts/oldcode.sh
. apt/parts/users.sh

interpreters=$1 users=''
shift
list_packages
for source; do
  say names "$source" 0
  report_use "$source"
done
if is_hardware; then say hardware; fi
say end
