#: name alsbot-file
. archive/parts/mount_of.sh
. archive/parts/checksum.sh
LC_ALL=C; export LC_ALL
file=$1 new=$2
state=read
if [ ! -e "$file" ] && ! searched "$file"; then state=unreadable
elif [ ! -e "$file" ] && [ ! -L "$file" ]; then state=missing; printf 'point=%s\n' "$(point_over "$file")"
elif [ ! -f "$file" ] || [ -L "$file" ]; then state=other
elif [ ! -r "$file" ]; then state=unreadable
elif [ -n "$new" ] && [ ! -s "$file" ]; then state=empty; fi
if [ "$state" != read ]; then
  printf 'state=%s\n' "$state"
  if [ -n "$new" ]; then exit 1; fi
  exit 0
fi
size=$(wc -c <"$file" | tr -d ' ')
sum=$($sha256 <"$file") || exit 1
printf 'size=%s\nsha256=%s\nfiles=1\ntar=0\nstate=read\n' "$size" "${sum%% *}"
