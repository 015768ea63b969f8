#!/bin/sh
# What dpkg calls after a removal. A purge removes the store, the keys and the
# tokens, by their names: the directories may also hold copies of backups, or the
# age key without which no one can read those.
set -e
[ "$1" != remove ] || [ ! -d /run/systemd/system ] || systemctl daemon-reload || true
[ "$1" = purge ] || exit 0
deb-systemd-helper purge alsbot.service >/dev/null || true
rm -rf /var/lib/alsbot/alsbot.db /var/lib/alsbot/alsbot.db.* /var/lib/alsbot/.alsbot.db.*
# The account that `alsbot setup localhost` has made loses its key and its sudo. Like the service's user, it stays.
rm -rf /etc/sudoers.d/alsbot-login /var/lib/alsbot-login/.ssh
cd /etc/alsbot 2>/dev/null || exit 0
if [ -s known_hosts ]; then
	echo "alsbot: nothing was changed on your servers. They keep alsbot's public key, its kept packages, and its pins, which hold"
	echo "updates back. Where you have switched unattended-upgrades off, nothing patches them now. Run this on each, as alsbot's login:"
	echo "  sed -i '/ alsbot\$/d' ~/.ssh/authorized_keys"
	echo "  rm -f ~/.alsbot/runs/.owner"
	echo "  sudo rm -rf /etc/apt/preferences.d/00-alsbot-undone.pref /var/cache/alsbot /etc/apt/apt.conf.d/99zz-alsbot"
fi
rm -f id_ecdsa id_ecdsa.pub id_ed25519 id_ed25519.pub known_hosts known_hosts.old setup.json config.yaml.old
rm -f app_token bot_token signing_secret mail_url ping_url s3_access_key s3_secret_key
grep -qs AGE_IDENTITY environment || rm -f environment
cd /
for dir in /etc/alsbot /var/lib/alsbot; do
	[ ! -d $dir ] || rmdir $dir 2>/dev/null || echo "alsbot: kept $dir, because it still has files"
done
