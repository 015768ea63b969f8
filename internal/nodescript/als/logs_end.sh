#: name alsbot-logs
LC_ALL=C; export LC_ALL
name=$1 lines=$2
for dir in /s/logs "$HOME/helion/logs" "$HOME/stackato/logs"; do
  if [ -d "$dir" ]; then break; fi
done
cd -- "$dir" 2>/dev/null || { echo 'no log directory: neither /s/logs nor logs under the home directory'; exit 1; }
if [ -n "$name" ]; then
  set -- "$name.log"
  [ -f "$1" ] || set -- $(ls -t | grep -- "$name[A-Za-z0-9._-]*\.log$" | head -n 8) # a role: its processes have its name in theirs
  [ $# = 0 ] || lines=$((lines / $#))
  [ -f "$1" ] || { echo "no log $name in $dir; there are:"; ls -t | sed -n 's/\.log$//p' | head -n 40; exit 1; }
else
  set -- $(ls -t | grep '^[A-Za-z0-9._-]*\.log$' | head -n 8)
  lines=$((lines / 8))
  [ $# != 0 ] || { echo "there are no logs in $dir"; exit 1; }
fi
some=
for file; do if [ -r "$file" ]; then some=yes; fi; done
[ -n "$some" ] || { echo "the logs in $dir can't be read"; exit 1; }
for file; do
  [ -f "$file" ] || continue
  echo "==> $dir/$file"
  tail -n "$lines" -- "$file" | cut -c 1-500
done | sed -r \
  -e 's/((pass(word|wd)?|secret|token|api_?key|license(_key)?|credentials?)\\*["'\'']?[ ]*(=>|[:=])[ ]*)([][{$|]|>[-+]?$|[a-z]["'\'']).*/\1******/gI' \
  -e 's/((pass(word|wd)?|secret|token|api_?key|license(_key)?|credentials?)["'\'']?[ ]*(=>|[:=])[ ]*)("([^"\\]|\\.)*"|'\''([^'\'']|'\'\'')*'\'')/\1"******"/gI' \
  -e 's/((pass(word|wd)?|secret|token|api_?key|license(_key)?|credentials?)\\*["'\'']?[ ]*(=>|[:=])[ ]*\\*["'\'']?)[^] "'\'';}&]+/\1******/gI' \
  -e 's#(://[^:/@ ]*:)[^/ ]+@#\1******@#g'
