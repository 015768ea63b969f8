# Prints a host's active and failed units, and how full its disks are. It changes nothing, and ends with 0 whatever it finds.
export LC_ALL=C
echo host:disks
timeout 5 df -Pl --exclude-type=squashfs --exclude-type=iso9660 --exclude-type=erofs --exclude-type=efivarfs 2>/dev/null
[ -d /run/systemd/system ] || { echo host:no-systemd; exit 0; }

set -- timeout 10 systemctl show \
  --property=Id,Names,LoadState,ActiveState,SubState,UnitFileState,BusName,TriggeredBy,WantedBy,UpheldBy,RequiredBy,BoundBy \
  -- '*.service' '*.target' default.target
# Without D-Bus, systemd answers only root.
units=$("$@" 2>/dev/null) || units=$(sudo -n "$@" 2>/dev/null) || exit 0
printf '%s\n' host:clock 0 host:units "$units" host:end | grep -v '^[A-Za-z]*=$'
