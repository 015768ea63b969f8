#: name alsbot-services
# Prints a host's services and its firewall, and changes nothing. services.sh describes the arguments.
. baseline/parts/needs_systemd.sh
#: as root
. baseline/parts/containers.sh
. baseline/parts/exits.sh
. baseline/parts/sites.sh
. baseline/parts/services.sh
. baseline/parts/firewall.sh

echo host:end
