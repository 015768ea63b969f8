#: name alsbot-prune
LC_ALL=C; export LC_ALL
dir=$1 stays=$2
shift 2
say() { printf '%s=%s\n' "$1" "$2"; }
# compare FILE SIZE SUM sets $found to same or altered, or to unknown if the file can't be read.
compare() {
  found=altered
  [ -f "$1" ] && [ ! -L "$1" ] || return
  now=$(wc -c <"$1") || { found=unknown; return; }
  [ "${now##* }" = "$2" ] || return
  now=$(sha256sum <"$1") || { found=unknown; return; }
  [ "${now%% *}" != "$3" ] || found=same
}
case $dir in '') dir=$HOME ;; esac
home=$(cd -- "$dir" 2>/dev/null && pwd -P) || { say why "there is no directory $dir"; exit 1; }
while [ "$stays" -gt 0 ]; do
  compare "$1" "$2" "$3"
  [ $found != unknown ] || { say why "$1, which has to stay, can't be read"; exit 1; }
  [ $found = same ] || { [ ! -f "$1" ] || say altered "$1"; say why "$1, which has to stay, is not as it was"; exit 1; }
  shift 3
  stays=$((stays - 1))
done
n=0 bad=0
while [ $# -ge 3 ]; do
  file=$1 size=$2 sum=$3
  shift 3
  state=stuck
  if [ ! -e "$file" ] && [ ! -L "$file" ]; then state=missing
  elif [ "${file%/*}" != "$home" ]; then state=elsewhere
  elif compare "$file" "$size" "$sum"; [ $found = altered ]; then state=altered
  elif [ $found = same ] && rm -f -- "$file" 2>/dev/null && [ ! -e "$file" ]; then state=removed; fi
  case $state in removed | missing) ;; *) bad=3 ;; esac
  say "f$n" "$state"
  n=$((n + 1))
done
exit $bad
