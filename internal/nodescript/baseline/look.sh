#: name alsbot-services
# Prints a host's services, sites and firewall, and changes nothing. services.sh describes the arguments.
. baseline/parts/needs_systemd.sh
#: as root
. baseline/parts/containers.sh
. baseline/parts/exits.sh
. baseline/parts/sites.sh

list_sites "$@" | {
  {
    . baseline/parts/services.sh
    . baseline/parts/firewall.sh
  } </dev/null
  cat
  echo host:end
}
