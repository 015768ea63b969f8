//go:build full

package guide

import (
	"regexp"
	"strings"
	"testing"

	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// newStackTeam returns a team whose one server has five stacks and a site, and whose spare has only Docker and their images.
func newStackTeam(t *testing.T) *team {
	t.Helper()
	t.Parallel()
	m := teamOn(t, hostbed.NewContainers, []string{"web1"}, "spare")
	m.spare = m.Nodes[len(m.Nodes)-1]
	m.machine.Run("systemctl disable --now docker.socket docker.service containerd.service")
	m.script("sudo apt install ./alsbot_*.deb", 0)
	m.server("web1").AddCompose("2.26")
	m.server("web1").StartStacks()
	m.server("web1").Run(`cd /var/www; mkdir site; echo welcome >site/index.html; head -c 500000 /dev/urandom >site.tgz`)
	return m
}

// loseWeb1 gives the name web1 to the spare, which has another host key and a newer Compose.
func (m *team) loseWeb1() {
	m.spare.AddCompose("2.40")
	m.servers["web1"].Swap(m.spare).Run(`systemctl stop ssh; pkill -x sshd || true; docker kill $(docker ps -q)`)
}

// pasteOnWeb1 runs the command for Compose that an output has, as the login user.
func (m *team) pasteOnWeb1(output string) {
	m.t.Helper()
	command := regexp.MustCompile(`sudo docker .* up (-d --no-deps db|-d|--no-start)`).FindString(output)
	if command == "" {
		m.t.Fatalf("there is no command for Compose:\n%s", output)
	}
	m.server("web1").Run(`runuser -u "$1" -- sh -c "$2"`, hostbed.User, command)
}

func TestAHostWithFiveStacksIsSetUpChangedAndLost(t *testing.T) {
	m := newStackTeam(t)
	m.script("alsbot setup web1 --no-slack --copies /mnt/nas/alsbot --yes", 0,
		"{compose: all, on: web1}", `{paths: ./var/www., skip_shares: true, on: web1}`, "Protected", "stack shop on web1")

	// A tarball goes, a site comes, and a stack gets a new container and another mount.
	m.server("web1").Run(`rm /var/www/site.tgz; mkdir /var/www/docs; echo manual >/var/www/docs/index.html
		cd /opt/shop; mkdir /opt/exports; echo list >/opt/exports/list; sed -i 's|\./media:/media|&, /opt/exports:/data|' compose.yaml
		docker compose up -d`)
	m.script("sudo alsbot do backup", 0, "backups verified")
	m.await("the copies", func() bool { return m.machine.Run("ls /mnt/nas/alsbot | grep -c stack-") == "10" })
	m.await("the runs to end", func() bool { return strings.HasPrefix(m.machine.Run("alsbot do runs"), "Nothing is running") })
	const sites = "cd /var/www; grep -r . site docs; ls"
	data, files := m.server("web1").DataOfStacks(), m.server("web1").Run(sites)

	// These are the commands of the guide's chapter on recovery. The others are those that alsbot prints.
	m.loseWeb1()
	m.script("ssh-keygen -R web1", 0)
	m.script("sudo ssh-keygen -f /etc/alsbot/known_hosts -R web1 && sudo chmod 644 /etc/alsbot/known_hosts", 0)
	restore := m.offered(m.script("alsbot setup web1 --accept-host-keys --yes", 0, "taken no new backup"), "--missing") + " --yes"
	m.pasteOnWeb1(m.script(restore, 5, "until their containers exist: 1 volume and 3 databases", "Put back"))
	m.server("web1").AwaitStacks()
	m.pasteOnWeb1(m.script(restore, 0, "Put back 1 volume and 3 databases"))

	if got := m.server("web1").DataOfStacks(); got != data {
		t.Errorf("the applications had\n%s\nand have\n%s", data, got)
	}
	if got := m.server("web1").Run(sites); got != files {
		t.Errorf("the sites had\n%s\nand have\n%s", files, got)
	}
	m.script("sudo alsbot do backup", 0, "backups verified")
	if said, _ := m.run("", "sudo alsbot do backups; sudo alsbot problems"); regexp.MustCompile(`missing|gone`).MatchString(said) {
		t.Errorf("the next morning, something seems to be lost:\n%s", said)
	}
	if said := m.machine.Run(`{ journalctl -a; cat /var/lib/alsbot/alsbot.db; } | grep -ac "$1" || true`, hostbed.StackSecret); said != "0" {
		t.Error("a password of a stack has reached alsbot's journal or its store")
	}
}

func TestSetupMergesSingleSourcesAndFitsTheDisk(t *testing.T) {
	sweep.Nightly(t)
	m := newStackTeam(t)
	web := m.server("web1")
	// The uploads are 50 parts, their disk has 200, and /var/backups has 40. A node has no block device, and its root is as large as the
	// test's machine. So the list of its disks has to show the data disk as ext4, and leave out the root.
	web.Write("/usr/local/bin/df", "#!/bin/sh\n/usr/bin/df \"$@\" | sed '/^ *[0-9].* \\/$/d; s| tmpfs  */srv$| ext4 /srv|'\n")
	web.Run(`chmod 755 /usr/local/bin/df; mount -t tmpfs -o size=40m,mode=755 small /var/backups
		mv /srv/blog /var/tmp; mount -t tmpfs -o size=200m,mode=755 data /srv; mv /var/tmp/blog /srv
		mkdir /srv/uploads; head -c 50M /dev/urandom >/srv/uploads/films`)
	m.script("alsbot setup web1 --no-slack --copies /mnt/nas/alsbot --ignore 'stack proxy' --yes", 0,
		"directory: /srv/alsbot-backups", "keep_on_host: 1", "Protected")
	if listed := web.Run("tar -tf /srv/alsbot-backups/web1-srv-*.tar.zst; ls /srv/alsbot-backups | grep proxy || true"); listed !=
		"srv/\nsrv/uploads/\nsrv/uploads/films" {
		t.Errorf("the archive of /srv has more than the uploads, or the ignored stack has a backup:\n%s", listed)
	}

	// These are the lines that 1.5.0 has written.
	web.Run("mount -o remount,size=2g /srv")
	m.machine.Run(`sed -i -e 's|{compose: .*|{postgresql: all, container: shop-db-1, on: web1}\n        - {paths: [/opt/shop/media], on: web1}|' \
		-e 's|{paths: \[/var/www\].*|{paths: [/var/www/site], on: web1}\n        - {paths: [/var/www/site.tgz], on: web1}|' /etc/alsbot/config.yaml
		alsbot reload`)
	m.script("sudo alsbot do backup", 0)
	web.Run("rm /var/www/site.tgz")
	m.script("sudo alsbot do backup", 1, "alsbot setup web1")
	term := m.open("alsbot setup web1")
	term.answer("Merge them", "")
	term.answer("Go ahead", "yes")
	term.ends(0, "Protected")
	if config := m.machine.Run("cat /etc/alsbot/config.yaml"); regexp.MustCompile(`site|media|container`).MatchString(config) {
		t.Errorf("a single source is left:\n%s", config)
	}
	m.script("sudo alsbot restore latest --file /var/www/site.tgz", 0, "Unpacked /var/www/site.tgz")
	m.script("alsbot setup --paths web1:/opt/documents --yes", 0, `{paths: ./opt/documents., exclude: ./opt/documents/db., on: web1}`)
}
