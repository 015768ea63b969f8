#!/bin/sh
# What dpkg calls after a removal. A purge removes the store, the keys and the
# tokens, by their names: the directories may also hold copies of backups, or the
# age key without which no one can read those.
set -e
[ "$1" != remove ] || [ ! -d /run/systemd/system ] || systemctl daemon-reload || true
[ "$1" = purge ] || exit 0
deb-systemd-helper purge alsbot.service >/dev/null || true
rm -rf /var/lib/alsbot/alsbot.db /var/lib/alsbot/alsbot.db.* /var/lib/alsbot/.alsbot.db.*
cd /etc/alsbot 2>/dev/null || exit 0
rm -f id_ecdsa id_ecdsa.pub known_hosts known_hosts.old app_token bot_token signing_secret mail_url s3_access_key s3_secret_key setup.json
grep -qs AGE_IDENTITY environment || rm -f environment
cd /
for dir in /etc/alsbot /var/lib/alsbot; do
	[ ! -d $dir ] || rmdir $dir 2>/dev/null || echo "alsbot: kept $dir, because it still has files"
done
