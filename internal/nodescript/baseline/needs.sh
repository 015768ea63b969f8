#: name alsbot-needs
# shellcheck shell=sh
# Prints the packages that own each service of the arguments, and those whose programs and libraries it loads. It changes nothing.
# A service that is down has no process, so its program is examined too.
#: as root

set -f
cd /proc/ || exit
for unit; do
  shown=$(systemctl show --property=FragmentPath,ExecStart,MainPID -- "$unit") || continue
  files='' programs='' pid=0
  while IFS= read -r line; do
    case $line in
      FragmentPath=/*) files="$files ${line#*=}" ;;
      MainPID=*) pid=${line#*=} ;;
      'ExecStart={ path=/'*) line=${line#*path=}; programs="$programs ${line%% *}" ;;
    esac
  done <<END
$shown
END
  for program in $programs; do
    [ -f "$program" ] || continue
    interpreter=$(head -c 200 "$program" | sed -n '1s/^#! *\(\/usr\/bin\/env  *\)\{0,1\}\([^ ]*\).*/\2/p')
    [ -z "$interpreter" ] || programs="$programs $(command -v "$interpreter")"
  done
  for program in $programs; do
    # The service's user may have written the program, so its libraries are looked up without any rights.
    files="$files $program $(readlink -f "$program") $(timeout 10 setpriv --reuid 65534 --regid 65534 --clear-groups --no-new-privs \
      ldd "$program" 2>/dev/null | sed -n 's/.* => \(\/[^ ]*\) .*/\1/p')"
  done
  files="$files $(awk '$2 ~ /x/ && $6 ~ /^\// && !seen[$6]++ { print $6 }' "$pid/maps" 2>/dev/null)"
  paths=''
  for file in $files; do paths="$paths ${file#/usr} /usr${file#/usr}"; done
  printf 'host:needs %s\n' "$unit"
  # shellcheck disable=SC2086 # Each path is a word.
  [ -z "$paths" ] || dpkg-query -S $paths 2>/dev/null
done
echo host:end
