#: name alsbot-settle
. archive/parts/stamp.sh
. archive/parts/archive_read.sh

temp=$1 max=$2
failed() { say why "$1"; exit 1; }
for link in "${temp%/*}" "$temp"; do
  [ ! -L "$link" ] || failed "someone put a link in the archive's place, and kato may have overwritten $(readlink "$link" | tr '\012' ' ')"
done
[ -f "$temp" ] || failed 'the export left no archive'
chmod 600 -- "$temp" 2>/dev/null
say mode "$(ls -ld -- "$temp" | cut -b 1-10)"
size=$(measure "$temp")
say size "$size"
[ "$size" != 0 ] || failed 'the archive is empty'
[ "$max" = 0 ] || [ -z "$(echo "$size $max" | awk '$1 > $2')" ] || failed 'the archive is larger than backup.max_size'
say stamp "$(stamp "$temp")"
# what unpacks to more than this is a bomb, or zeros; nobody reads it to its end
look "$temp" "$(echo "$size" | awk '{ printf "%.0f", $1 * 200 + 67108864 }')"
[ -z "$bad" ] || failed "$bad"
if [ -n "$over" ]; then
  say files unknown
else
  printf '%s\n' "$list" | grep -E '^(files|holds|hollow|members|m[0-9]+)='
fi
[ -n "$sum" ] || failed 'the checksum could not be taken'
say sha256 "$sum"
dd if=/dev/null of="$temp" conv=notrunc,fsync 2>/dev/null || failed 'the archive could not be written to disk'
[ "$(measure "$temp")" = "$size" ] || failed 'the archive changed while it was read back'
