//go:build full

package guide

import (
	"strings"
	"testing"

	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// mark is a part of each secret that the team has.
const mark = "Zq7sesame"

// crashes prints secrets as applications do, and one that no mask can know.
const crashes = `echo "redis://:` + mark + `@cache SECRET_KEY_BASE=` + mark + ` APP_KEY=` + mark + ` shop:` + mark + `@tcp(db)"
echo "mysql -p` + mark + `"; echo "the door code is ` + doorCode + `"; exit 1`

const doorCode = "open-4711"

// leaksNothing checks what somebody gets who has only the file server's disk and the team's mailbox.
func (m *team) leaksNothing() {
	m.t.Helper()
	disk := m.machine.Run(`cd /mnt/nas; find . -type f; find . -type f -exec zstdcat -f {} + | tr -cd '[:print:]\n'`)
	for _, secret := range []string{mark, doorCode, "PRIVATE KEY", "AGE-SECRET-KEY", "root:x:0", "root:*:", "PGDMP"} {
		if strings.Contains(disk, secret) {
			m.t.Errorf("the file server has %q", secret)
		}
		if mails := m.mail.text(); strings.Contains(mails, secret) {
			m.t.Errorf("the mailbox has %q:\n%s", secret, mails)
		}
	}
	if !strings.Contains(disk, "alsbot-backup-") || !strings.Contains(disk, "alsbot-snapshot-") {
		m.t.Errorf("the file server lacks copies or snapshots:\n%s", m.machine.Run("ls /mnt/nas/alsbot"))
	}
}

// saveKeys follows the advice of setup's last lines. /var/tmp stands for another machine.
func (m *team) saveKeys(advice string) {
	m.t.Helper()
	m.script("sudo alsbot problems", 0, "alsbot:keys")
	m.script("sudo alsbot mute alsbot:keys --for 14d", 1, "can't be muted")
	m.script("mv alsbot-keys-*.tgz /var/tmp/saved.tgz; "+m.offered(advice, "--keys-saved"), 0)
	if left := m.script("sudo alsbot problems", 0); strings.Contains(left, "alsbot:keys") {
		m.t.Errorf("the keys are still a problem:\n%s", left)
	}
}

// loseAlsbotAndRecover leaves nothing of alsbot on its machine, and follows the guide with the keys of the first day.
func (m *team) loseAlsbotAndRecover() {
	m.t.Helper()
	m.machine.Run(`alsbot snapshot; systemctl kill --signal KILL alsbot; systemctl stop alsbot; dpkg --purge alsbot; userdel alsbot
		useradd --system other; rm -rf /etc/alsbot /var/lib/alsbot /var/lib/alsbot-login/.alsbot /var/backups/alsbot; systemctl daemon-reload`)
	m.script("sudo apt install ./alsbot_*.deb && sudo tar -xzf /var/tmp/saved.tgz -C / && sudo chown -R alsbot /mnt/nas/alsbot", 0)
	m.script("sudo alsbot recover", 1, "Restored the snapshot")
	m.script("sudo systemctl enable --now alsbot", 0)
}

func TestOnlyTheTeamGetsEverythingBack(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	m := newTeamOf(t, []string{"db1"}, "spare")
	m.spare = m.Nodes[len(m.Nodes)-1]
	working := shop("1.4", serves)
	m.Publish(hostbed.Main, working)
	m.server("db1").Install(working)
	m.server("db1").Run(`mkdir /srv/shop; echo "$1" | tee /srv/shop/.env /etc/ssl/shop.key`, mark)
	m.sql("postgres", `create database shop`)
	m.sql("shop", `create role app password '`+mark+`'; create table cards as select '`+mark+`' number`)

	m.script("sudo apt install ./alsbot_*.deb", 0)
	m.saveKeys(m.script("alsbot setup db1 --no-slack --copies /mnt/nas/alsbot --mail ann@example.com --yes", 0, "Protected"))

	m.Publish(hostbed.Security, shop("1.5", crashes))
	m.server("db1").Run("touch -c -d yesterday /var/cache/alsbot/apt/refreshed")
	printed := m.script("sudo alsbot do os patch", 1) + m.script("sudo alsbot logs shop", 0, doorCode)
	if strings.Contains(printed, mark) {
		t.Errorf("the command line prints a secret:\n%s", printed)
	}
	m.await("the mail about the patch", func() bool { return strings.Contains(m.mail.text(), "os patch") })
	m.leaksNothing()

	m.servers["db1"].Swap(m.spare).Run(`systemctl stop ssh postgresql; pkill -x sshd || true`)
	m.loseAlsbotAndRecover()
	m.script("ssh-keygen -R db1; sudo ssh-keygen -f /etc/alsbot/known_hosts -R db1 && sudo chmod 644 /etc/alsbot/known_hosts", 0)
	restore := m.offered(m.script("alsbot setup db1 --accept-host-keys --yes", 0, "taken no new backup"), "--missing")
	m.script(restore+" --yes", 0, "Put back")
	m.script("sudo alsbot restore latest --file /etc/ssl/shop.key", 0, "Unpacked")

	back := m.sql("shop", "select number from cards") +
		m.server("db1").Run("cat /srv/shop/.env; find /var/backups -name shop.key -exec cat {} +")
	if strings.Count(back, mark) != 3 {
		t.Errorf("the new host has %q", back)
	}
}

func TestASingleServerKeepsItsKeysOutAndComesBack(t *testing.T) {
	sweep.Nightly(t)
	m := installed(t)
	m.machine.Run(`mkdir -p /var/www/shop; echo "$1" >/var/www/shop/.env`, mark)
	const call = "alsbot setup localhost --no-slack --copies /mnt/nas/alsbot --paths /home --yes"
	m.script(call, 2, "only key", "--encrypt", "--no-encrypt", unchanged)
	m.saveKeys(m.script(call+" --encrypt", 0, "Protected"))
	m.leaksNothing()

	// setup had written its archive into /home before the first backup, and the config excludes nothing.
	const list = `for copy in /mnt/nas/alsbot/alsbot-backup-*; do alsbot backup decrypt "$copy" | zstd -dcf | tar -t; done`
	if files := m.machine.Run(list); !strings.Contains(files, "etc/shadow") || wrapped("etc/alsbot/|alsbot-keys").MatchString(files) {
		t.Errorf("the backups have:\n%s", files)
	}

	m.machine.Run("rm -r /var/www")
	m.loseAlsbotAndRecover()
	m.script("alsbot setup localhost --yes", 0, "/var/www doesn't exist")
	m.script("sudo alsbot restore latest --missing --yes", 0, "Put back")
	if back := m.machine.Run("cat /var/www/shop/.env"); back != mark {
		t.Errorf("the site has %q", back)
	}
}
