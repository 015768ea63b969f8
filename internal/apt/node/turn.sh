# This is the beginning of the scripts that follow an installation. They need no apt.
LC_ALL=C PATH=$PATH:/usr/sbin:/sbin
export LC_ALL PATH
set -f
exec </dev/null
if [ "$(id -u)" = 0 ]; then root() { "$@"; }; else root() { sudo -n "$@"; }; fi
