#: name alsbot-quota
LC_ALL=C; export LC_ALL
mount=$1 run=$2
PATH=$PATH:/sbin:/usr/sbin; export PATH
say() { printf '%s=%s\n' "$1" "$2"; }
failed() { say why "$1"; exit 1; }
if sudo -n true 2>/dev/null; then root() { sudo -n "$@"; }
elif [ "$(id -u)" = 0 ]; then root() { "$@"; }
else failed 'sudo asks for a password'; fi
options=usrjquota=aquota.user,grpjquota=aquota.group,jqfmt=vfsv0
# what is on is not counted again: quotacheck refuses that
if [ "$(quotaon -p "$mount" 2>/dev/null | grep -c ') is on$')" = 2 ]; then
  say done had-been-on
else
  # Given only the directory, mount adds the options from /etc/fstab, and the kernel refuses nobootwait.
  # Given the device too, mount drops options such as nosuid unless they are named again.
  device=$(findmnt -n -o SOURCE "$mount" | tail -n 1) present=$(findmnt -n -o OPTIONS "$mount" | tail -n 1)
  [ -n "$device" ] && [ -n "$present" ] || failed "findmnt doesn't show how $mount is mounted"
  root mount -o "remount,$present,$options" "$device" "$mount" || failed "mounting $mount again with quotas"
  say done remount
  root quotacheck -vgumb "$mount" || failed "checking the quotas of $mount"
  say done quotacheck
  root quotaon -v "$mount" || failed "turning the quotas of $mount on"
  say done quotaon
fi
for boot in /etc/init.d/setup_helion_lxc /etc/init.d/setup_stackato_lxc; do [ ! -f "$boot" ] || break; done
[ -f "$boot" ] || failed 'there is no boot script, so after a reboot the quotas are off'
old=$boot.before-$run boot=$(readlink -f "$boot")
if awk -v m="$mount" '
  !/^[ \t]*#/ && /exit/ { exit } # what stands behind it may never run
  $1 == "mount" && $NF == m && /usrjquota=/ { mounts = 1 }
  mounts && $1 == "quotaon" && $NF == m { there = 1; exit }
  END { exit !there }' "$boot"; then say done boot-script-had-it; exit 0; fi
new=$(mktemp) || failed 'no temporary file'
trap 'rm -f "$new"; root rm -f "$boot.alsbot"' EXIT
trap 'exit 1' HUP INT TERM
awk -v m="$mount" -v o="$options" -f als/awk/quota_block.awk "$boot" >"$new" || failed "writing the block for $boot"
if command -v bash >/dev/null && ! bash -n "$new"; then failed "$boot would no longer be a script"; fi
root cp -p "$boot" "$old" || failed "keeping $boot as $old"
# it appears whole, with its owner and mode, or not at all
root cp -p "$boot" "$boot.alsbot" && root cp "$new" "$boot.alsbot" && root mv -f "$boot.alsbot" "$boot" || failed "writing $boot; it is as it was"
say done boot-script
