# Prints a host's units, containers, ports, sockets, addresses and mounts, each below a line "host:PART". It changes nothing.
# An argument is a unit to show even if systemd hasn't loaded it, a file whose package is wanted, or "containers" to ask Docker.
# +UNIT asks which packages could have disabled that unit. The answer is a line "scripts UNIT PACKAGE…".
# The argument "active" leaves out the other units that are inactive, which take most of the time. KEY=VALUE is for sites.sh.

# Prints the packages that have the file of the service $1, and those whose maintainer scripts name it and disable something.
packages_that_manage() {
  name=${1%.service} name=${name%%@*}
  dpkg-query -S "*/systemd/system/$name.service" "*/systemd/system/$name@.service" "/etc/init.d/$name" | sed 's/: .*//; s/,//g'
  find /var/lib/dpkg/info/ \( -name '*inst' -o -name '*rm' \) -print0 | xargs -0 -r grep -lZE 'disable|mask' |
    xargs -0 -r grep -lE "^([^#]*[^[:alnum:]_#-])?$name([^[:alnum:]_-]|\$)" | sed 's,.*/,,; s/[.][a-z]*$//'
}

echo host:owners
asks_docker='' all=--all
for word; do
  shift
  case $word in
    /*) dpkg-query -S "${word#/usr}" "/usr${word#/usr}" 2>/dev/null ;;
    +*) printf 'scripts %s %s\n' "${word#+}" "$(packages_that_manage "${word#+}" 2>/dev/null | tr '\n' ' ')" ;;
    *=*) ;;
    active) all='' ;;
    containers) asks_docker=yes ;;
    *) set -- "$@" "$word" ;;
  esac
done

# All units come from one call, because the answers of two calls may contradict each other.
units=$(TZ=UTC systemctl show $all \
  --property=Id,Names,LoadState,ActiveState,SubState,UnitFileState,FragmentPath,Job,Type,RemainAfterExit,BusName,Where \
  --property=InvocationID,MainPID,NRestarts,ActiveEnterTimestamp,RefuseManualStart,RefuseManualStop,Accept \
  --property=TriggeredBy,WantedBy,UpheldBy,RequiredBy,BoundBy,ConsistsOf \
  -- '*.service' '*.socket' '*.timer' '*.path' '*.mount' '*.target' default.target "$@") || exit
echo host:clock
date +%s
echo host:units
printf '%s\n' "$units" | grep -vE '^[A-Za-z]+=(no|0|)$'
list_exits

if [ -n "$asks_docker" ]; then
  containers=$(list_containers env)
  printf '%s\n' "$containers"
  . baseline/parts/bind_mounts.sh
fi

# An ss before version 5.9 knows no cgroups, and names the processes instead.
if ports=$(ss -Hlnt --cgroup 2>/dev/null || ss -Hlntp 2>/dev/null); then
  printf '%s\n' host:ports "$ports" host:sockets
  # A socket whose file is gone still listens, but no client finds it.
  ss -Hlx 2>/dev/null | while read -r _ state _ _ path _; do
    case $state$path in LISTEN/*) [ ! -S "$path" ] || printf '%s\n' "$path" ;; esac
  done
fi
. baseline/parts/network.sh
if mounts=$(findmnt -rn -o TARGET,FSTYPE 2>/dev/null); then
  printf '%s\n' host:mounts "$mounts"
fi
