#: name reboot-needed
# Prints reboot=yes, reboot=no or reboot=unknown. It prints reboot=known if the only reason is $4, against which a reboot didn't help.
# After reboot=yes, a line for= has the whole answer of find_reboot_need.
# The line restarts=no says that restart.sh would have nothing to do.
. apt/parts/shell.sh
. apt/parts/processes.sh
. apt/parts/oldcode.sh
. apt/parts/modules.sh
. apt/parts/reboot.sh

never=$1 exclude=$2 only=$3 known=$4
find_old_code
find_reboot_need
if [ -n "$known" ] && ! has_line_with 'reboot ' "$old"; then
  case $need in "yes $known" | "yes packages $known") need=known ;; esac
fi
echo "reboot=${need%% *}"
case $need in yes\ *) echo "for=$need" ;; esac
has_line_with 'restart ' "$old" || has_line_with 'unknown ' "$old" || [ -e "$restarted" ] || [ -n "$(list_new_modules)" ] || echo restarts=no
