# shellcheck shell=sh
# Prints the host's addresses, and whether it forwards packets.
echo host:addresses
ip -o address show 2>/dev/null

# The kernel ends such a file after the first read, which dash takes for a failure.
echo host:forwarding
ipv4='' ipv6=''
read -r ipv4 2>/dev/null </proc/sys/net/ipv4/ip_forward
read -r ipv6 2>/dev/null </proc/sys/net/ipv6/conf/all/forwarding
printf '%s\n' "net.ipv4.ip_forward $ipv4" "net.ipv6.conf.all.forwarding $ipv6"
