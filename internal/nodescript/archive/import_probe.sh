#: name alsbot-read
. archive/parts/mount_of.sh
. archive/parts/archive_read.sh

file=$1
if [ ! -e "$file" ] && ! searched "$file"; then say state unreadable; exit 0; fi
if [ ! -e "$file" ]; then say point "$(point_over "$file")"; say state missing; exit 0; fi
if [ ! -f "$file" ]; then say state other; exit 0; fi
if [ ! -r "$file" ]; then say state unreadable; exit 0; fi
mount_of "$(cd -- "${file%/*}/" && pwd -P)"
say size "$(measure "$file")"
look "$file" 9000000000000000
[ -n "$sum" ] || { say state unreadable; exit 0; }
say sha256 "$sum"
[ -z "$bad" ] || { say why "$bad"; say state damaged; exit 0; }
say unpacked "$unpacked"
printf '%s\n' "$list" | grep -E '^(files|tar|holds)='
say state read
