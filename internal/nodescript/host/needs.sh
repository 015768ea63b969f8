#: name alsbot-needs
# Prints a line for each thing that a plain host has of what the os commands need. It changes nothing.
. apt/parts/unattended.sh

[ "${USER-}" = root ] || sudo -n true 2>/dev/null && echo has-root
command -v apt-get >/dev/null && command -v dpkg-query >/dev/null && echo has-apt
command -v zstd >/dev/null && echo has-zstd
find_unattended
[ -z "${unattended-}" ] || echo has-unattended
read -r id 2>/dev/null </proc/sys/kernel/random/boot_id && echo "boot=$id"
echo asked
