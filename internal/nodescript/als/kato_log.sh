#: name alsbot-kato-log
# Prints where kato.log ends, as mark=INODE:BYTES. With such a mark and a command, it first prints the lines about that
# command which were added since. A log that was rotated meanwhile is read from its beginning.
mark=${1-} command=${2-}
for log in /s/logs/kato.log "$HOME/helion/logs/kato.log" "$HOME/stackato/logs/kato.log"; do
  if [ -d "${log%/*}" ]; then break; fi
done
[ -d "${log%/*}" ] || exit 1
[ -e "$log" ] || { echo mark=0:0; exit 0; }
[ -r "$log" ] && now=$(stat -L -c %i:%s -- "$log") || exit 1
if [ -n "$mark" ]; then
  from=${mark#*:}
  [ "${mark%:*}" = "${now%:*}" ] && [ "$from" -le "${now#*:}" ] || from=0
  tail -c "+$((from + 1))" -- "$log" | grep -a INVOKE-ADMIN-ACTION | grep -a -F -- "kato $command" | tail -n 1000
fi
echo "mark=$now"
