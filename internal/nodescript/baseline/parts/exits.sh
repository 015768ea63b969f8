# shellcheck shell=sh
# Prints how the services in $units that have restarted twice or more have last ended, in lines "UNIT clean" and "UNIT crashed".
# systemd forgets an exit status at the next start, so only the journal knows. The list has at most 20 services.
list_exits() {
  case ${units:?} in *NRestarts=[2-9]* | *NRestarts=1[0-9]*) ;; *) return 0 ;; esac
  restarted=$(printf '%s\n\n' "$units" | awk -F = '
    $1 == "Id" { unit = $2 }
    $1 == "NRestarts" { count = $2 }
    !NF { if (count >= 2 && !seen[unit]++ && ++listed <= 20) print unit; count = 0 }')
  # These are the IDs of systemd's messages "Deactivated successfully" and "Failed with result".
  # shellcheck disable=SC2016,SC2086
  set -- timeout 5 sh -c 'clean=MESSAGE_ID=7ad2d189f7e94e70a38c781354912448 crashed=MESSAGE_ID=d9b373ed55a64feb8242e02dbe79a49c
    for unit; do
      journalctl --quiet --boot --lines 2 --output export _PID=1 "UNIT=$unit" $clean $crashed | while read -r line; do
        case $line in $clean) printf "%s clean\n" "$unit" ;; $crashed) printf "%s crashed\n" "$unit" ;; esac
      done
    done' sh $restarted
  echo host:exits
  # A user who may not read the system's journal finds it empty.
  "$@" 2>/dev/null | grep . || [ "$(id -u)" = 0 ] || sudo -n "$@" 2>/dev/null || true
}
