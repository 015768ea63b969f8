//go:build full

package guide

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/backup/copies/s3test"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// installed returns a team that has typed the README's first command. db1 has a database, and web1 a site.
func installed(t *testing.T, names ...string) *team {
	t.Helper()
	t.Parallel()
	m := newTeamOf(t, names)
	m.script("sudo apt install ./alsbot_*.deb", 0)
	if m.servers["db1"] != nil {
		m.sql("postgres", `create database shop`)
		m.sql("shop", `create table orders as select generate_series(1, 1000) id`)
	}
	if m.servers["web1"] != nil {
		m.server("web1").Run(`mkdir /srv/site; echo welcome >/srv/site/index.html`)
	}
	return m
}

// script runs a command without a terminal, and checks its status and some texts in their order.
func (m *team) script(line string, status int, patterns ...string) string {
	m.t.Helper()
	output, _ := m.run("", line+`; echo "status=$?"`)
	if !wrapped(strings.Join(append(patterns, fmt.Sprintf("status=%d$", status)), ".*")).MatchString(output) {
		m.t.Fatalf("%s should print %q and end with %d:\n%s", line, patterns, status, output)
	}
	return output
}

// files returns a checksum of each file that setup may write, on all machines.
func (m *team) files() (all string) {
	for _, n := range m.Nodes {
		all += n.Run(`find /etc/alsbot /home/*/.ssh /mnt/nas /srv /var/backups/alsbot* /tmp/alsbot-setup* \
			-type f -exec cksum {} + -o -print 2>/dev/null | sort`)
	}
	return all
}

func (m *team) hasNotChanged(before string) {
	m.t.Helper()
	if now := m.files(); now != before {
		m.t.Fatalf("the files were\n%s\nand are\n%s", before, now)
	}
}

// isProtected checks on the machines that each host has one key of alsbot, and that each of its backups has an encrypted copy.
func (m *team) isProtected(copies string) {
	m.t.Helper()
	sums := m.machine.Run(`systemctl is-enabled alsbot; systemctl is-active alsbot
		for copy in "$1"/alsbot-backup-*; do alsbot backup decrypt "$copy" | sha256sum; done`, copies)
	for name := range m.servers {
		m.server(name).Run(`[ "$(grep -c ' alsbot$' /home/deploy/.ssh/authorized_keys)" = 1 ]`)
		for sum := range strings.SplitSeq(m.server(name).Run(`sha256sum /var/backups/alsbot/*`), "\n") {
			if !strings.Contains(sums, sum[:64]) {
				m.t.Errorf("%s on %s has no copy:\n%s", sum, name, sums)
			}
		}
	}
}

// offered returns the indented command of an output that has a word.
func (m *team) offered(output, word string) string {
	m.t.Helper()
	command := regexp.MustCompile(`(?m)^  \S*.*` + word + `.*$`).FindString(output)
	if command == "" {
		m.t.Fatalf("no command has %s:\n%s", word, output)
	}
	return command
}

const unchanged, unfinished = "Nothing was changed", "run the same command again"

// One admin has no terminal, Slack, file server or staging, and follows the advice for each blocker.
func TestSetupAloneOnABadDay(t *testing.T) {
	sweep.Nightly(t)
	m := installed(t, "web1", "db1")
	const call = "alsbot setup web1 db1 --no-slack --copies /srv/copies --yes"
	web, db := m.server("web1"), m.server("db1")
	m.script("ssh-keygen -R db1", 0)
	web.Run(`truncate -s -1 /home/deploy/.ssh/authorized_keys; mkdir -p /etc/sudoers.d
		echo 'deploy ALL=(ALL) PASSWD: ALL' >/etc/sudoers.d/password
		ln -s true /usr/bin/unattended-upgrade; echo 'APT::Periodic::Unattended-Upgrade "1";' >/etc/apt/apt.conf.d/20auto-upgrades`)
	before := m.files()

	m.script("sudo unshare --mount sh -c 'mount -t tmpfs none /run; "+call+"'", 1, "systemd doesn't run here", "alsbot init", unchanged)
	m.script("alsbot setup", 2, "no host is named")
	m.script(call+" --patch often", 2, "--patch", "Thu 03:00", unchanged)
	m.script(call+" 127.0.0.1:1", 1, "is unreachable", "Start it", unchanged)
	m.script(call, 1, "db1:22 SHA256:", "--accept-host-keys", unchanged)
	const trusting = call + " --accept-host-keys"
	web.Run(m.offered(m.script(trusting, 1, "web1: sudo .* password", unchanged), "NOPASSWD"))
	m.script(trusting+" --copies /home/ann/copies", 2, "may not write", unchanged)
	m.script(trusting+" --yes=false", 2, "postgresql: all, on: db1", "add --yes", unchanged)
	m.hasNotChanged(before)

	db.Run(`chown root /home/deploy/.ssh/authorized_keys; chmod 644 /home/deploy/.ssh/authorized_keys`)
	m.script(trusting, 1, "db1: .*Permission denied", unfinished)
	db.Run(`chown deploy /home/deploy/.ssh/authorized_keys`)
	end := m.script(trusting, 0, "Protected", "/srv on web1", "Not protected", "Runs next", "backup @production", "reach nobody",
		"No patch is scheduled", "unattended-upgrades .* web1")
	m.isProtected("/srv/copies")
	m.script(m.offered(end, "alsbot-keys")+"; tar -tf alsbot-keys.tgz", 0, "backup.key")
	m.script(m.offered(end, "--keys-saved"), 0)
	web.Run(m.offered(end, "Unattended"))

	keys := m.machine.Run("cat /etc/alsbot/id_ed25519 /etc/alsbot/known_hosts")
	again := m.script(call+" --mail ann@example.com --patch 'Thu 03:00'", 0, "Protected", "shop", "os patch @production")
	if wrapped(`Backing up|warn |unattended|reach nobody`).MatchString(again) || m.mail.received.Load() != 1 ||
		keys != m.machine.Run("cat /etc/alsbot/id_ed25519 /etc/alsbot/known_hosts") {
		t.Errorf("the second call has sent %d mails, and has done more than what was left:\n%s", m.mail.received.Load(), again)
	}
	m.isProtected("/srv/copies")

	m.script("sudo alsbot daily", 0, "all is well")
	m.sql("shop", "delete from orders")
	m.open("sudo alsbot do restore latest --of shop").ends(0, "sudo alsbot backups restore .* --undo")
	if rows := m.sql("shop", "select count(*) from orders"); rows != "1000" {
		t.Errorf("the restored table has %s rows", rows)
	}
}

func TestSetupWithSlackAndCtrlCAtEachStep(t *testing.T) {
	sweep.Nightly(t)
	m := installed(t, "web1", "db1")
	m.script("ssh-keygen -R db1", 0)
	m.machine.Run(`echo ann:sesame | chpasswd; echo 'ann ALL=(ALL) ALL' >/etc/sudoers.d/ann`)
	before := m.files()
	const call = "sudo -k; alsbot setup web1 db1"
	questions := [][2]string{{"password for ann: ", "sesame"}, {"Do they match?", "yes"}, {"staging?", "web9"}, {"staging?", ""},
		{"no backup?", ""}, {"copies go?", "/mnt/nas"}, {"patch?", ""}, {"Slack now?", ""}, {"hidden", appToken}, {"hidden", botToken},
		{"Waiting for it", ""}}
	upTo := func(n int) *terminal {
		term := m.open(call)
		for _, q := range questions[:n] {
			term.answer(q[0], q[1])
		}
		return term
	}
	for i, q := range questions {
		term := upTo(i)
		term.await(regexp.QuoteMeta(q[0]))
		term.press(ctrlC)
		term.ends(130, "interrupted", unchanged)
	}

	term := upTo(8)
	term.pasteTokens(botToken, appToken)
	term.await("swapped")
	term.pasteTokens(appToken, botToken)
	code := term.await(codeLine)
	m.says(code)
	term.await("Waiting for it.*/invite")
	m.says("/invite @alsbot")
	m.says(code)
	term.await(`@ann may request changes, and approve them alone.*Go ahead\?`)
	term.press(ctrlC)
	term.ends(130, unchanged)
	m.hasNotChanged(before)

	term = upTo(10)
	m.says(term.await(codeLine) + " @bob")
	// The backup waits while this file exists, so that Ctrl-C comes while it runs.
	m.server("web1").Run("touch /run/hold")
	m.server("web1").Write("/usr/local/bin/tar", "#!/bin/sh\ncase $* in *srv*) [ ! -e /run/hold ] || touch /run/held\n"+
		"while [ -e /run/hold ]; do sleep 0.1; done; esac\nexec /usr/bin/tar \"$@\"\n")
	term.answer("Go ahead?", "yes")
	term.answer(savedIt, "yes")
	term.await("Checking everything")
	term.press(ctrlC)
	term.ends(130, unfinished)

	term = upTo(1)
	term.answer("Go ahead?", "yes")
	term.await("The service runs")
	m.await("the backup", func() bool { return m.server("web1").Has("/run/held") })
	term.press(ctrlC)
	term.ends(130, unfinished)

	term = upTo(1)
	term.answer("Go ahead?", "yes")
	term.await("The service runs")
	m.server("web1").Run("rm /run/hold")
	if text := term.ends(0, "Protected", "shop", "/als status"); strings.Contains(text, "Backing up") {
		t.Error("the last call has taken a second backup")
	}
	m.isProtected("/mnt/nas/alsbot")
	if found := m.machine.Run(`journalctl | cat - /etc/alsbot/config.yaml /etc/alsbot/setup.json |
		grep -e "$1" -e "$2" || true`, appToken, botToken); found != "" {
		t.Errorf("a token is in %s", found)
	}
}

// alsbot runs on the only server at first. Later, the copies move twice, and some data is deleted.
func TestSetupOnTheServerItself(t *testing.T) {
	sweep.Nightly(t)
	m := installed(t, "web1")
	m.machine.Run(`mkdir /mnt/web1; mount -t tmpfs web1:/srv/site /mnt/web1`)
	m.script("alsbot setup web1 --no-slack --copies /mnt/web1", 2, `exclude: \[/srv/site/alsbot\]`, "is on a disk of web1", "add --yes")
	m.machine.Run(`echo 127.0.1.99 self >>/etc/hosts`)
	m.machine.Forward("127.0.1.99:22", func() string { return m.machine.Address })
	term := m.open("alsbot setup self --no-encrypt --no-slack --accept-host-keys --patch never --mail ann@example.com --smtp localhost:1")
	term.answer("copies go?", "/srv/a: #b")
	term.await("can't use")
	term.answer("copies go?", "")
	term.answer("Use it for now?", "")
	term.answer("copies go?", "/srv/copies")
	term.answer("Use it for now?", "yes")
	term.answer("Go ahead?", "yes")
	text := term.ends(1, "bad notify mail", "--smtp", "Not protected:.*/etc on self: the copy shares a disk", "--copies", unfinished)
	if strings.Contains(text, "Protected") {
		t.Error("a copy on the same disk counts as protection")
	}

	bucket := s3test.Start(t)
	address := strings.TrimPrefix(bucket.Config.Endpoint, "http://")
	m.machine.Forward(address, func() string { return address })
	bucket.MakeBucket(t, "offsite")
	term = m.open("alsbot setup self --copies s3://offsite/alsbot --smtp localhost:25")
	term.answer("storage?", bucket.Config.Endpoint+"/offsite")
	term.answer("Access key", "wrong")
	term.answer("Secret key", "wrong")
	term.answer("another URL or key?", "")
	term.answer("storage?", bucket.Config.Endpoint+"/offsite")
	term.answer("Access key", bucket.Config.AccessKey.Reveal())
	term.answer("Secret key", bucket.Config.SecretKey.Reveal())
	term.answer("Go ahead?", "yes")
	if text := term.ends(0, "Protected.*/etc on self"); strings.Contains(text, "paths: [/srv/copies") {
		t.Error("the former copies have become a source")
	}
	m.machine.Run(`mkdir /opt/shop /opt/old /srv/new; echo 1 | tee /opt/shop/data /opt/old/data /srv/new/data`)
	m.script("alsbot setup self --copies /mnt/nas/alsbot --paths self:/opt/shop,self:/opt/old --yes", 0,
		"Protected", "/srv on self", "/opt/shop on self")
	m.machine.Run(`rm -r /opt/old`)
	const advised = "alsbot setup --ignore self:/opt/old"
	m.open("sudo alsbot backup @production").ends(1, advised)
	m.script(advised+" --yes", 0, `\d - .*/opt/old`)
	m.script("sudo alsbot do backup", 0)
	listed := m.machine.Run(`for copy in /srv/copies/alsbot-backup-*.tar.zst; do tar -tf "$copy"; done`)
	if strings.Contains(listed, "alsbot/id_") {
		t.Error("a copy has the service's key")
	}
}

// The simulated cluster is behind a bastion with a real sshd.
func TestSetupOfALS(t *testing.T) {
	sweep.Nightly(t)
	m := installed(t, "gate")
	cluster, err := node.Start(node.Options{Dir: shortDir(t)})
	m.must(err)
	t.Cleanup(func() { cluster.Close() })
	for ip, address := range cluster.Addresses() {
		m.server("gate").Run(`ip address add "$1/32" dev lo`, ip)
		m.server("gate").Forward(ip+":2222", func() string { return address })
	}
	key, err := os.ReadFile(cluster.IdentityFile)
	m.must(err)
	m.machine.Run(`cd /home/ann/.ssh; echo "$1" >id_ecdsa; chown ann id_ecdsa; chmod 600 id_ecdsa
		printf 'Host 10.*\nProxyJump gate\nPort 2222\n' >>config`, string(key))
	call := "alsbot setup --als helion@" + cluster.Core +
		" --name prod --no-slack --mail ann@example.com --copies /mnt/nas --patch 'Sat 02:00' --yes"
	m.script(call+" --accept-host-keys", 0, "Protected", "@prod", "Not protected", "External databases", "patch install @prod")
	m.script(call, 0, "Protected", "@prod")
	m.machine.Run("grep -q ecdsa /etc/alsbot/id_ecdsa.pub; ! test -e /etc/alsbot/id_ed25519")
	m.machine.Run("alsbot backup decrypt /mnt/nas/alsbot/helion-export-prod-*.tgz.age | tar -tz")
	if exports, err := cluster.Called("data", "export"); len(exports) != 1 {
		t.Errorf("kato has made %d exports: %v", len(exports), err)
	}
	config := m.machine.Run("cat /etc/alsbot/config.yaml")
	for _, scheduled := range regexp.MustCompile(`cluster: prod, .* command: ([^,]*)`).FindAllStringSubmatch(config, -1) {
		m.script("sudo alsbot do "+scheduled[1], 0)
	}
}
