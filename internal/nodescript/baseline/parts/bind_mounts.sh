# shellcheck shell=sh
# Follows the containers of services.sh. Prints the mounts of the host and of its containers, as "OWNER DEVICE STATE ROOT POINT".
# The state is "deleted" for a directory or a socket that was deleted, and otherwise "-". It reads only the kernel's tables, because
# the stat of a dead share would hang.
case ${containers-} in *'"PID":'[1-9]*)
  echo host:bind-mounts
  # shellcheck disable=SC2046 # Each file is a word.
  grep -sH '' /proc/1/mountinfo $(printf '%s\n' "$containers" | sed -n 's,.*"PID":\([1-9][0-9]*\).*,/proc/\1/mountinfo,p') |
    awk -f baseline/awk/mount_tables.awk | while read -r owner device state root point; do
    if [ "$state" = deleted ] && [ ! -d "/proc/$owner/root$point" ] && [ ! -S "/proc/$owner/root$point" ]; then state=-; fi
    printf '%s %s %s %s %s\n' "$owner" "$device" "$state" "$root" "$point"
  done ;;
esac
