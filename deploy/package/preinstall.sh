#!/bin/sh
# The files of the package belong to this user, so it has to be there first.
set -e
getent group alsbot >/dev/null || groupadd --system alsbot
getent passwd alsbot >/dev/null || useradd --system --gid alsbot --home-dir /var/lib/alsbot --no-create-home \
	--shell /usr/sbin/nologin --comment "operates ALS clusters from Slack" alsbot
# dpkg names an earlier version after `install` if the package was removed but not
# purged. Its next script can't tell that from an upgrade.
if [ "${1-}" = install ] && [ -n "${2-}" ] && [ -d /run/systemd/system ]; then
	touch /run/alsbot.reinstalled
fi
