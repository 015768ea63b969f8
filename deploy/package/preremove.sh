#!/bin/sh
# dpkg calls it with `remove`, rpm with the number of versions that stay. On Debian the
# service stays enabled for the next installation, until a purge. rpm has no purge.
set -e
[ -d /run/systemd/system ] || exit 0
case "$1" in
remove) deb-systemd-invoke stop alsbot.service || true ;;
0) systemctl --quiet disable --now alsbot.service || true ;;
esac
