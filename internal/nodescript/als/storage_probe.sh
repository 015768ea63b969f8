#: name alsbot-device
LC_ALL=C; export LC_ALL
path=$1 dev=$2
PATH=$PATH:/sbin:/usr/sbin; export PATH
say() { printf '%s=%s\n' "$1" "$2"; }
root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }
parts=$(lsblk -n -r -o NAME "$dev" 2>/dev/null) || { say device missing; exit 0; }
say size "$(lsblk -b -d -n -o SIZE "$dev" 2>/dev/null | tr -d ' ')"
[ "$(printf '%s\n' "$parts" | grep -c .)" = 1 ] || { say device partitions; exit 0; }
# without root, blkid calls every device empty
root cmp -n 1 "$dev" "$dev" >/dev/null 2>&1 || { say device 'what only root can read'; exit 0; }
type=$(root blkid -p -o value -s TYPE "$dev" 2>/dev/null)
table=$(root blkid -p -o value -s PTTYPE "$dev" 2>/dev/null)
uuid=$(root blkid -p -o value -s UUID "$dev" 2>/dev/null)
if [ -n "$type$table" ]; then say device "${type:-partitions}"
elif root cmp -s -n 1048576 "$dev" /dev/zero; then say device empty
else say device 'unknown data'; fi
# a volume has several names, and only the kernel knows under which it is mounted
say mounted "$(lsblk -n -r -o MOUNTPOINT "$dev" 2>/dev/null | head -n 1)"
real=$(readlink -f "$dev")
if [ -d "$path" ]; then
  if [ "$(df -P "$path" 2>/dev/null | awk 'NR == 2 { print $6 }')" != "$path" ] && entries=$(root ls -A "$path" 2>/dev/null); then
    say place "$(printf '%s' "$entries" | grep -c -v -E '^(lost\+found|aquota\.(user|group))$')"
  else say place other; fi
elif [ -e "$path" ]; then say place other
else say place missing; fi
fstab='' label=$(root blkid -p -o value -s LABEL "$dev" 2>/dev/null)
while read -r what where rest; do
  case $what in '' | '#'*) continue ;; /dev/*) what=$(readlink -f "$what") ;; esac
  same=no
  if [ "$what" = "$real" ]; then same=yes
  elif [ -n "$uuid" ] && [ "$what" = "UUID=$uuid" ]; then same=yes
  elif [ -n "$label" ] && [ "$what" = "LABEL=$label" ]; then same=yes; fi
  if [ "$where" = "$path" ] && [ "$same" = yes ] && [ "$rest" = "${rest#*noauto}" ]; then
    fstab=yes
    if [ "$rest" != "${rest#*nobootwait}" ] && ! command -v mountall >/dev/null; then fstab=nobootwait; fi
  elif [ "$where" = "$path" ] || [ "$same" = yes ]; then fstab=other; fi
done </etc/fstab
say fstab "$fstab"
exit 0
