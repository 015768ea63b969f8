//go:build full

package guide

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"alsbot/sim/sweep"
)

// These tests change an installation of alsbot over the year, after somebody has edited its config.

const (
	configFile = "/etc/alsbot/config.yaml"
	ownLine    = "watch: {every: 10m}   # Ann's own line"
	savedIt    = "on another machine? (yes or no)"
)

// inUse returns a team that has set alsbot up for some of its servers, and has added a line to the config.
func inUse(t *testing.T, hosts string, names ...string) *team {
	t.Helper()
	m := installed(t, names...)
	m.script("alsbot setup "+hosts+" --no-slack --no-encrypt --copies /mnt/nas --patch 'Thu 03:00' --yes", 0,
		"This machine gets no patches and no backups")
	m.machine.Run(`echo "$1" >>`+configFile, ownLine)
	return m
}

func (m *team) keysOn(host string) []string {
	m.t.Helper()
	lines := m.server(host).Run(`grep ' alsbot$' /home/deploy/.ssh/authorized_keys || true`)
	return strings.FieldsFunc(lines, func(r rune) bool { return r == '\n' })
}

// hasOnlyThePresentKey checks that the service can log in to some hosts, and that no other key of alsbot's can.
func (m *team) hasOnlyThePresentKey(hosts ...string) {
	m.t.Helper()
	key := m.machine.Run("ssh-keygen -yf /etc/alsbot/id_ed25519")
	for _, host := range hosts {
		if keys := m.keysOn(host); len(keys) != 1 || !strings.HasSuffix(keys[0], key) {
			m.t.Errorf("the service has the key %s, and %s has %q", key, host, keys)
		}
	}
	m.script("sudo -u alsbot alsbot check --connect", 0)
}

// newKey goes through `setup --new-key` up to the point at which the key takes effect.
func (m *team) newKey(hosts string) *terminal {
	term := m.open("alsbot setup --new-key --yes " + hosts)
	term.answer(savedIt, "yes")
	return term
}

func TestSetupServesAnEditedConfigAllYear(t *testing.T) {
	m := inUse(t, "web2", "web1", "web2")
	edited := m.machine.Run("cat " + configFile)

	m.script("alsbot setup web1 --yes", 0, `\+ .*name: web1`, "web1 joins @production", "Backing up web1 of", "Protected",
		"/srv on web1")
	if old := m.machine.Run("cat " + configFile + ".old"); old != edited {
		t.Errorf("the kept config is:\n%s", old)
	}

	// Somebody edits the config while Ann reads the plan.
	term := m.open("alsbot setup --patch 'Tues 4am'")
	term.await(`The next times are Tue .* Go ahead\?`)
	m.machine.Run(`sed -i 's/^clusters:/clusters:    # Bob was here./' ` + configFile)
	term.press("yes\r")
	term.await("That edit stays")
	term.answer("Go ahead?", "yes")
	if text := term.ends(0, `Tue \d+ \w+ 04:00 os patch @production`); strings.Contains(text, "Backing up") {
		t.Error("a new time to patch has cost a backup")
	}

	m.says("/invite @alsbot")
	term = m.open("alsbot setup --slack")
	term.await("From a manifest.*alsbot manifest")
	term.pasteTokens(appToken, botToken)
	m.says(term.await(codeLine) + " @bob")
	term.answer("Go ahead?", "yes")
	term.ends(0, "os patch @production, if approved", "/als status")

	m.server("web1").Run(`sed -i 's/.* alsbot$/no-agent-forwarding &/' /home/deploy/.ssh/authorized_keys`)
	former := m.keysOn("web2")
	m.script("alsbot setup --new-key --yes", 2, "--yes doesn't confirm that", unchanged)
	m.newKey("").ends(0, "old key is gone")
	m.hasOnlyThePresentKey("web1", "web2")
	if slices.Equal(former, m.keysOn("web2")) || !strings.HasPrefix(m.keysOn("web1")[0], "no-agent-forwarding ssh-ed25519 ") {
		t.Errorf("the keys were %q, and are %q and %q", former, m.keysOn("web1"), m.keysOn("web2"))
	}
	m.machine.Run(`tar -xOf /home/ann/alsbot-keys-*.tgz etc/alsbot/id_ed25519 | cmp - /etc/alsbot/id_ed25519`)

	const pins = "/etc/apt/preferences.d/00-alsbot-undone.pref"
	m.server("web2").Run(`mkdir -p /var/cache/alsbot/kept/set; printf 'Package: shop\nPin: version 2\nPin-Priority: -1\n' >` + pins)
	m.script("alsbot setup --remove web2 --yes", 0, "web2 is retired", "Nothing patches web2 any more")
	m.server("web2").Run(`! test -e /var/cache/alsbot && ! test -e "$1" && ls /var/backups/alsbot/*`, pins)
	m.script("ssh web2 true", 0)
	if keys := m.keysOn("web2"); len(keys) > 0 {
		t.Errorf("web2 still has %q", keys)
	}
	m.script("alsbot setup --remove web1 --yes", 2, "last host", unchanged)
	m.hasOnlyThePresentKey("web1")

	now := m.machine.Run("cat " + configFile)
	if !strings.Contains(now, ownLine) || !strings.Contains(now, "# Bob was here.") || strings.Contains(now, "web2") {
		t.Errorf("the config is:\n%s", now)
	}
}

// The installation has the ECDSA key of 1.5.0, which one sshd stops accepting.
func TestANewKeyOnABadDay(t *testing.T) {
	sweep.Nightly(t)
	m := installed(t, "web1", "web2")
	m.machine.Run(`ssh-keygen -q -t ecdsa -N '' -f /etc/alsbot/id_ecdsa`)
	m.script("alsbot setup web1 web2 --no-slack --copies /mnt/nas --yes", 0, "identity_file: /etc/alsbot/id_ecdsa")
	stillWorks := func() { m.t.Helper(); m.script("sudo -u alsbot alsbot check --connect", 0) }

	term := m.open("alsbot setup --new-key --yes")
	term.answer(savedIt, "no")
	term.ends(1, "haven't taken effect")

	m.server("web2").Run("systemctl stop ssh; pkill -x sshd || true")
	m.newKey("").ends(1, "keeps its old key", "web2", "--remove", unfinished)
	m.server("web2").Run("systemctl start ssh")
	stillWorks()
	m.script("alsbot setup --yes", 0, "unfinished --new-key is gone", "still uses its old key")

	// Ctrl-C comes while web2 adds the new key, and then while it removes the old ones.
	for _, program := range []string{"tail", "mv"} {
		m.server("web2").Write("/usr/local/bin/"+program,
			"#!/bin/sh\ncase $* in *authorized_keys*) touch /tmp/held; sleep 600; esac\nexec /usr/bin/"+program+` "$@"`)
		term = m.newKey("")
		m.await(program, func() bool { return m.server("web2").Has("/tmp/held") })
		term.press(ctrlC)
		term.ends(130, unfinished)
		m.server("web2").Run(`rm /tmp/held /usr/local/bin/"$1"; pkill -9 -u deploy || true`, program)
		stillWorks()
	}
	m.newKey("").ends(0, "old key is gone")
	m.hasOnlyThePresentKey("web1", "web2")
	m.machine.Run(`! ls /etc/alsbot/id_ecdsa* && ! ls /etc/alsbot/*.new`)

	m.server("web1").Run(`sed -i '/ alsbot$/d' /home/deploy/.ssh/authorized_keys`)
	m.newKey("").ends(1, "web1", "name that host")
	m.newKey("web1").ends(0)
	m.hasOnlyThePresentKey("web1", "web2")

	m.server("web2").Run(`echo 'PubkeyAcceptedAlgorithms ssh-ed25519,rsa-sha2-512' >/etc/ssh/sshd_config.d/types.conf; systemctl restart ssh`)
	stillWorks()
}

func TestRetiringHostsOnABadDay(t *testing.T) {
	sweep.Nightly(t)
	m := inUse(t, "web1 web2 web3", "web1", "web2", "web3")

	m.server("web1").Write("/usr/local/bin/tar", "#!/bin/sh\ncase $* in *srv*) touch /run/held\n"+
		"while [ -e /run/held ]; do sleep 0.1; done; esac\nexec /usr/bin/tar \"$@\"\n")
	backup := m.open("sudo alsbot do backup")
	m.await("the backup", func() bool { return m.server("web1").Has("/run/held") })
	m.script("alsbot setup --remove web1 --yes", 2, "is at work on web1", "alsbot cancel", unchanged)
	m.server("web1").Run("rm /usr/local/bin/tar /run/held")
	backup.ends(0)
	m.await("the copies", func() bool {
		return strings.HasPrefix(m.machine.Run("alsbot do runs"), "Nothing is running")
	})

	m.server("web2").Run("systemctl stop ssh; pkill -x sshd || true")
	advice := m.script("alsbot setup --remove web2 --yes", 0, "web2 has left the config", "may still have alsbot's key")
	m.server("web2").Run("systemctl start ssh")
	m.script(m.offered(advice, "--remove")+" --yes", 0, "needs no change", "web2 is retired")
	m.script("alsbot setup --remove web2 --yes", 0, "needs no change")
	m.script("alsbot setup --remove web9 --yes", 2, "has no host", unchanged)

	m.machine.Run(`sed -i 's/ web3$/& shop/' /etc/hosts`)
	m.script("alsbot setup shop --name other --accept-host-keys --yes", 0)
	m.script("alsbot setup --remove web3 --yes", 0, "Everything stays on its machine", "shop in @other")
	if len(m.keysOn("web2")) > 0 {
		t.Error("web2 still has the key")
	}
	m.hasOnlyThePresentKey("web1", "web3")
}

func TestLaterChoicesAndMistakesInTheConfig(t *testing.T) {
	sweep.Nightly(t)
	m := inUse(t, "web1", "web1")

	term := m.open("alsbot setup --encrypt --ping https://127.0.0.1:1/sesame --mail ann@example.com --mail-from bot@example.org")
	term.answer("Go ahead?", "yes")
	term.answer(savedIt, "yes")
	if text := term.ends(0, "Protected", "/srv on web1"); strings.Contains(text, "sesame") || m.mail.received.Load() != 1 {
		t.Errorf("%d mails were sent:\n%s", m.mail.received.Load(), text)
	}
	m.machine.Run(`cd /tmp; tar -xf /home/ann/alsbot-keys-*.tgz; cmp etc/alsbot/config.yaml /etc/alsbot/config.yaml
		for copy in /mnt/nas/alsbot/alsbot-backup-*.age; do
			alsbot backup decrypt --identity etc/alsbot/backup.key "$copy" | zstd -dcf | tar -t
		done | grep -q index.html
		grep -q 'from=bot@example.org' "$1"; grep -q ping_private "$1"`, configFile)

	// The service can't write below a directory that only root may enter, so the new config fails the check.
	good := m.machine.Run("mkdir -m 700 /srv/closed; cat " + configFile)
	m.script("alsbot setup --copies /srv/closed/copies --yes", 1, "the old config stays", "/srv/closed")
	if now := m.machine.Run("cat " + configFile); now != good {
		t.Errorf("the config is:\n%s", now)
	}

	m.machine.Run(`umask 022; echo "$1" >/etc/alsbot/own_token; printf '%s\n' "$2" "$3" >>"$4"`, botToken,
		fmt.Sprintf("slack: {app_token: %s, bot_token: 'file:/etc/alsbot/own_token', api_url: '%s'}", appToken, m.slack.APIURL()),
		"access: {operator: ["+ann+"], approver: ["+bob+"]}", configFile)
	warnings := m.script("sudo alsbot check", 2, "own_token: everyone", "approval.effects is empty")
	m.script(wrapped(`sudo chgrp alsbot \S+ && sudo chmod \S+ \S+`).FindString(strings.Join(strings.Fields(warnings), " ")), 0)
	m.script("sudo alsbot reload", 2, "Schedule report doesn't run", "channel")
	if text := m.script("sudo alsbot check", 2); strings.Contains(text, "own_token") {
		t.Errorf("the advice hasn't helped:\n%s", text)
	}

	m.script("sudo apt-get purge -y alsbot", 0, "nothing was changed on your servers", "authorized_keys")
	m.machine.Run(`[ "$(ls /etc/alsbot | xargs)" = 'backup.key own_token' ]`)
}

// The person has no SSH key, sudo asks for a password, and the first answers don't work.
func TestSetupOfLocalhost(t *testing.T) {
	sweep.Nightly(t)
	m := installed(t)
	m.machine.Run(`rm -r /home/ann/.ssh; mkdir -p /var/www/shop /var/www/cache; echo 1 | tee /var/www/shop/index.html /var/www/cache/page
		echo 'AllowUsers deploy' >/etc/ssh/sshd_config.d/users.conf; systemctl stop ssh`)
	m.script("alsbot setup localhost", 1, "no sshd answers", "enable --now ssh", unchanged)
	m.machine.Run("systemctl start ssh")
	m.script(m.offered(m.script("alsbot setup localhost", 1, "AllowUsers", unchanged), "sshd_config"), 0)

	m.machine.Run(`echo ann:sesame | chpasswd; echo 'ann ALL=(ALL) ALL' >/etc/sudoers.d/ann`)
	name := m.machine.Run("hostname -s")
	term := m.open("sudo -k; alsbot setup localhost")
	for _, q := range [][2]string{{"password for ann: ", "sesame"}, {"no backup?", "/var/www/cahce"},
		{"no backup?", "/var/www/cache on " + name},
		{"copies go?", "/mnt/nas"}, {"patch?", "0 3 1-7 * Sun"}, {"what you mean?", ""}, {"patch?", "every Sunday at 3am"}, {"Slack now?", "no"},
		{"mail address?", "ann@example.com"}, {"sends the mail?", "localhost:1"}, {"Which sender", ""}, {"sends the mail?", ""},
		{"Did it arrive?", "no"}, {"Which sender", "bot@example.org"}, {"Did it arrive?", "yes"}} {
		term.answer(q[0], q[1])
	}
	term.await("reboot_self: true.*from=bot@example.org.*may reboot this machine")
	term.answer("Go ahead?", "yes")
	term.answer(savedIt, "yes")
	text := term.ends(0, "Protected.*/var/www on "+name, "Left out on purpose: "+name+":/var/www/cache")
	if strings.Contains(text, "This machine gets no") || m.mail.received.Load() != 2 {
		t.Errorf("%d mails were sent:\n%s", m.mail.received.Load(), text)
	}

	m.machine.Run(`echo 'ann ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ann; mkdir /var/www/blog; echo 1 >/var/www/blog/index.html`)
	m.script("alsbot setup localhost --yes", 0, "needs no change", "Protected.*/var/www on "+name)
	m.newKey("").ends(0, "old key is gone")
	m.script("sudo apt-get purge -y alsbot", 0)
	m.machine.Run(`! ls /etc/sudoers.d/alsbot-login && ! ls /var/lib/alsbot-login/.ssh`)
}
