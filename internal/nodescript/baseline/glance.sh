#: name alsbot-glance
# Prints a host's units, containers, ports and sites, and how full its disks are. It changes nothing, and ends with 0 whatever it finds.
# An argument is a unit to show even if it is inactive, or KEY=VALUE for sites.sh.
. baseline/parts/containers.sh
. baseline/parts/exits.sh
. baseline/parts/sites.sh

export LC_ALL=C
requests=''
for word; do
  shift
  case $word in *=*) requests="$requests $word" ;; *) set -- "$@" "$word" ;; esac
done
echo host:disks
timeout 5 df -Plk --exclude-type=squashfs --exclude-type=iso9660 --exclude-type=erofs --exclude-type=efivarfs 2>/dev/null
echo host:read-only
while read -r _ point _ options _; do
  case $options in ro | ro,*) printf '%s\n' "$point" ;; esac
done 2>/dev/null </proc/self/mounts
[ -d /run/systemd/system ] || { echo host:no-systemd; exit 0; }

set -- timeout 10 env TZ=UTC systemctl show --property=ActiveEnterTimestamp,NRestarts \
  --property=Id,Names,LoadState,ActiveState,SubState,UnitFileState,BusName,TriggeredBy,WantedBy,UpheldBy,RequiredBy,BoundBy \
  -- '*.service' '*.target' default.target "$@"
# Without D-Bus, systemd answers only root.
units=$("$@" 2>/dev/null) || units=$(sudo -n "$@" 2>/dev/null) || exit 0
if [ -w /run/docker.sock ]; then list_containers env; else list_containers sudo -n; fi
# The age of a unit matters only if it has restarted by itself.
case $units in *NRestarts=[1-9]*) now=$(date +%s) ;; *) now=0 ;; esac
list_exits
read -r boot 2>/dev/null </proc/sys/kernel/random/boot_id && printf '%s\n' host:boot "$boot"
if ports=$(ss -Hlnt --cgroup 2>/dev/null || ss -Hlnt 2>/dev/null); then
  printf '%s\n' host:ports "$ports"
  set -f
  # shellcheck disable=SC2086 # Each argument is a word.
  [ -z "$requests" ] || list_sites $requests
fi
printf '%s\n' host:clock "$now" host:units "$units" host:end | grep -vE '^[A-Za-z]*=0?$'
