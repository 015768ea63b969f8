#: name alsbot-send
# Status 44 says that the file is gone, and 45 that it has changed. With any other failure, that is unknown.
. archive/parts/mount_of.sh
LC_ALL=C; export LC_ALL
file=$1 size=$2 from=$3
if [ ! -e "$file" ] && [ ! -L "$file" ]; then searched "$file" && exit 44; exit 46; fi
if [ ! -f "$file" ] || [ -L "$file" ]; then exit 45; fi
now=$(wc -c <"$file") || exit 46
[ "${now##* }" = "$size" ] || exit 45
if [ "$from" = 1 ]; then exec cat "$file" 2>/dev/null; fi # tail takes more time
exec tail -c "+$from" "$file" 2>/dev/null
