#: name alsbot-needs
# shellcheck shell=sh
# Prints the packages that own each service of the arguments, and those whose programs and libraries it loads. It changes nothing.
# A service that is down has no process, so its program is examined too.
#: as root

set -f
cd /proc/ || exit

# Prints the services that may answer for a site: those that listen, apart from the system's own.
listening_services() {
  for pid in $(ss -Hlntxp | grep -o 'pid=[0-9]*' | sort -u); do cat "${pid#pid=}/cgroup"; done 2>/dev/null |
    sed -n 's,.*:/system[.]slice.*/\([^/]*[.]service\)$,\1,p' | grep -vE '^(sshd?[.]|systemd-|dbus)' | sort -u | grep .
}

for unit; do
  case $unit in *.site) services=$(listening_services) || continue ;; *) services=$unit ;; esac
  # shellcheck disable=SC2086 # Each service is a word.
  shown=$(systemctl show --property=FragmentPath,ExecStart,MainPID -- $services) || continue
  files='' programs='' pids=''
  while IFS= read -r line; do
    case $line in
      FragmentPath=/*) files="$files ${line#*=}" ;;
      MainPID=*) pids="$pids ${line#*=}" ;;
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
  for pid in $pids; do
    files="$files $(awk '$2 ~ /x/ && $6 ~ /^\// && !seen[$6]++ { print $6 }' "$pid/maps" 2>/dev/null)"
  done
  paths=''
  for file in $files; do paths="$paths ${file#/usr} /usr${file#/usr}"; done
  printf 'host:needs %s\n' "$unit"
  # shellcheck disable=SC2086 # Each path is a word.
  [ -z "$paths" ] || dpkg-query -S $paths 2>/dev/null
done
echo host:end
