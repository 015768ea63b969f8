#: name alsbot-backups
. archive/parts/mount_of.sh

LC_ALL=C; export LC_ALL
dir=$1
shift
case $dir in '') dir=$HOME ;; esac
real=$(cd -- "$dir" 2>/dev/null && pwd -P) && printf 'dir=%s\n' "$real"
printf 'now=%s\n' "$(date +%s)"
n=0
for file; do
  if [ -L "$file" ]; then state=other
  elif [ -f "$file" ]; then
    state=unreadable
    if [ -r "$file" ]; then state=$(wc -c <"$file" | tr -d ' '); fi
  elif [ -e "$file" ]; then state=other
  elif ! searched "$file"; then state=unreadable
  else state=missing; printf 'p%s=%s\n' "$n" "$(point_over "$file")"; fi
  printf 'f%s=%s\n' "$n" "$state"
  n=$((n + 1))
done
