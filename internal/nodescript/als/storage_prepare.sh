#: name alsbot-storage
LC_ALL=C; export LC_ALL
path=$1 dev=$2 held=$3 run=$4 dirs=$5
PATH=$PATH:/sbin:/usr/sbin; export PATH
say() { printf '%s=%s\n' "$1" "$2"; }
failed() { say why "$1"; exit 1; }
if sudo -n true 2>/dev/null; then root() { sudo -n "$@"; }
elif [ "$(id -u)" = 0 ]; then root() { "$@"; }
else failed 'sudo asks for a password'; fi
# what the plan saw must still be so
at=$(lsblk -n -r -o MOUNTPOINT "$dev" 2>/dev/null | head -n 1)
if [ "$at" != "$path" ]; then
  [ -z "$at" ] || failed "$dev is mounted at $at"
  [ "$(df -P "$path" 2>/dev/null | awk 'NR == 2 { print $6 }')" != "$path" ] || failed "another filesystem is mounted at $path"
  [ -z "$(root ls -A "$path" 2>/dev/null | grep -v -E '^(lost\+found|aquota\.(user|group))$')" ] || failed "$path isn't empty"
fi
type=$(root blkid -p -o value -s TYPE "$dev" 2>/dev/null)
if [ "$held" = empty ]; then
  # the plan's check read only its beginning
  [ -z "$type" ] && root cmp -s -n "$(lsblk -b -d -n -o SIZE "$dev" | tr -d ' ')" "$dev" /dev/zero || failed "$dev isn't empty"
  # Without -F, mkfs.ext4 1.42 asks before it formats a whole disk. It still refuses a mounted one.
  root mkfs.ext4 -q -F "$dev" || failed "making a filesystem on $dev"
  type=ext4
  say done filesystem
fi
uuid=$(root blkid -p -o value -s UUID "$dev" 2>/dev/null)
case $type in ext3 | ext4) ;; *) failed "$dev has no ext4 filesystem" ;; esac
[ -n "$uuid" ] || failed "the filesystem on $dev has no UUID"
root mkdir -p "$path" || failed "making $path"
quotas=usrjquota=aquota.user,grpjquota=aquota.group,jqfmt=vfsv0
if ! awk -v p="$path" '$1 !~ /^#/ && $2 == p { found = 1 } END { exit !found }' /etc/fstab; then
  new=$(mktemp) || failed 'no temporary file'
  trap 'rm -f "$new"; root rm -f /etc/fstab.alsbot' EXIT
  trap 'exit 1' HUP INT TERM
  # A missing volume must not keep the node from booting. Ubuntu's mountall needs nobootwait for that,
  # and systems without mountall refuse to mount a filesystem with this option.
  optional=nofail
  if command -v mountall >/dev/null; then optional=nofail,nobootwait; fi
  # awk ends a last line that has no end
  { awk 1 /etc/fstab && printf 'UUID=%s %s %s defaults,%s,%s 0 2\n' "$uuid" "$path" "$type" "$optional" "$quotas"; } >"$new" ||
    failed 'writing the line for /etc/fstab'
  root cp -p /etc/fstab "/etc/fstab.before-$run" || failed "keeping the old /etc/fstab"
  # it appears whole, with its owner and mode, or not at all
  root cp -p /etc/fstab /etc/fstab.alsbot && root cp "$new" /etc/fstab.alsbot && root mv -f /etc/fstab.alsbot /etc/fstab || failed 'writing /etc/fstab; it is as it was'
  say done fstab
fi
if [ "$at" != "$path" ]; then
  root mount -t "$type" -o "$quotas" "$dev" "$path" || failed "mounting $dev at $path"
  say done mount
fi
own() { root chown "$(id -u):$(id -g)" "$1" || failed "giving $1 to $(id -un)"; }
# what holds anything may be in use, and keeps its owner
[ -n "$(root ls -A "$path" | grep -v -E '^(lost\+found|aquota\.(user|group))$')" ] || own "$path"
for dir in $dirs; do
  root test -d "$path/$dir" && continue
  root mkdir "$path/$dir" || failed "making $path/$dir"
  own "$path/$dir"
done
say done all
