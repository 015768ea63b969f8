# Prints reboot=yes, reboot=no or reboot=unknown. It prints reboot=known if the only reason is $4, against which a reboot didn't help.
# After reboot=yes, a line for= has the whole answer of reboot_need.
never=$1 exclude=$2 only=$3 known=$4
old=$(old_code)
need=$(reboot_need "$old")
if [ -n "$known" ] && [ -z "$(of_class reboot "$old")" ]; then
  case $need in "yes $known" | "yes packages $known") need=known ;; esac
fi
echo "reboot=${need%% *}"
case $need in yes\ *) echo "for=$need" ;; esac
