//go:build full

package guide

import (
	"errors"
	"flag"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/sim/workspace"
	"alsbot/test/system/hostbed"
)

var builtDeb = flag.String("deb", "", "alsbot's package, if it is already built")

// These are the IDs that the team finds in its Slack.
const (
	ann       = "U024BE7LH"
	bob       = "U024BF3KT"
	operators = "S0614TZR7"
	approvers = "S0615G0KT"
	channel   = "C024BE91L"

	botToken = "xoxb-1-2-team"
	appToken = "xapp-1-A024BE91L-team"
)

// serverNames are the hosts of the README's config.
var serverNames = []string{"stage1", "web1", "web2", "db1"}

// team is what the guide's reader has before the first chapter: servers, an empty machine for alsbot, and a Slack workspace.
type team struct {
	*hostbed.Bed
	t     *testing.T
	slack *workspace.Workspace
	// machine is the alsbot host. Ann has an account there, and reaches each server by its name.
	machine *hostbed.Node
	// servers has the node that answers under each name. spare is a node that can take the place of one.
	servers map[string]*atomic.Pointer[hostbed.Node]
	spare   *hostbed.Node
	// hasAddedKeys says that the config has the keys of an example.
	hasAddedKeys bool
	// config is the team's config without those keys.
	config string
	mail   *mailbox
}

func newTeam(t *testing.T) *team {
	t.Helper()
	m := newTeamOf(t, serverNames, "spare")
	m.spare = m.Nodes[len(m.Nodes)-1]
	m.furnishServers()
	return m
}

// newTeamOf returns a team with some servers as Debian has installed them, and with further nodes that have no name yet.
func newTeamOf(t *testing.T, names []string, further ...string) *team {
	t.Helper()
	return teamOn(t, hostbed.NewServers, names, further...)
}

// teamOn is newTeamOf for another kind of node.
func teamOn(t *testing.T, newBed func(testing.TB, string, ...string) *hostbed.Bed, names []string, further ...string) *team {
	t.Helper()
	deb := debOfAlsbot(t)
	bed := newBed(t, "bookworm", slices.Concat([]string{"ops"}, names, further)...)
	m := &team{Bed: bed, t: t, machine: bed.Nodes[0], servers: map[string]*atomic.Pointer[hostbed.Node]{}}
	for i, name := range names {
		server := new(atomic.Pointer[hostbed.Node])
		server.Store(bed.Nodes[1+i])
		m.servers[name] = server
		address := fmt.Sprint("127.0.1.", 10+i)
		m.machine.Run(`echo "$1 $2" >>/etc/hosts`, address, name)
		m.machine.Forward(address+":22", func() string { return server.Load().Address })
	}
	m.startSlack()
	m.startMail()
	for _, n := range m.Nodes {
		n.Run(`chown -R "$1:" "/home/$1/.ssh"`, hostbed.User)
		if n.Name != "db1" && n.Name != "spare" {
			n.Run(`systemctl disable --now postgresql`)
		}
	}
	m.furnishMachine(deb, names)
	return m
}

func (m *team) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *team) server(name string) *hostbed.Node { return m.servers[name].Load() }

func (m *team) await(what string, holds func() bool) {
	m.t.Helper()
	for began := time.Now(); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > longestStep {
			m.t.Fatalf("waited in vain for %s:\n%s", what, m.machine.Run("journalctl -u alsbot -n 30"))
		}
	}
}

// awaitService returns when alsbot takes commands from Slack. A person types slowly enough not to need that.
func (m *team) awaitService() {
	m.t.Helper()
	m.await("alsbot to be ready", func() bool {
		_, err := m.machine.Try("curl -fs http://127.0.0.1:9464/readyz")
		return err == nil && m.slack.Sockets() > 0
	})
}

func debOfAlsbot(t *testing.T) string {
	t.Helper()
	if *builtDeb != "" {
		return *builtDeb
	}
	content, err := buildDeb()
	file := filepath.Join(t.TempDir(), "alsbot_test.deb")
	if err := errors.Join(err, os.WriteFile(file, content, 0o600)); err != nil {
		t.Fatal(err)
	}
	return file
}

var buildDeb = sync.OnceValues(func() ([]byte, error) {
	dist, err := os.MkdirTemp("", "guide-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dist)
	output, err := exec.Command("make", "-C", root, "package", "DIST="+dist).CombinedOutput()
	debs, _ := filepath.Glob(dist + "/*.deb")
	if err != nil || len(debs) != 1 {
		return nil, fmt.Errorf("make package has built %q: %v\n%s", debs, err, output)
	}
	return os.ReadFile(debs[0])
})

func (m *team) startSlack() {
	m.slack = workspace.New(workspace.Options{
		Users:    []workspace.User{{ID: ann, Name: "ann"}, {ID: bob, Name: "bob"}},
		Groups:   []workspace.Group{{ID: operators, Handle: "ops", Members: []string{ann}}, {ID: approvers, Handle: "leads", Members: []string{bob}}},
		Channels: []workspace.Channel{{ID: channel, Name: "ops", BotAbsent: true}},
		BotToken: botToken, AppToken: appToken,
		AckTimeout: time.Minute, TriggerLife: time.Minute, // A busy machine may need more than Slack's three seconds.
	})
	m.must(m.slack.Start("127.0.0.1:0"))
	m.t.Cleanup(func() { _ = m.slack.Close() })
	api, err := url.Parse(m.slack.APIURL())
	m.must(err)
	m.machine.Forward(api.Host, func() string { return api.Host })
}

// shop returns the package of the team's own service.
func shop(version, script string) hostbed.Package {
	return hostbed.Package{Name: "shop", Version: version,
		Changelog: hostbed.Entry("shop", version, hostbed.Security, 0, "New release."),
		Postinst:  "systemctl daemon-reload; systemctl enable shop; systemctl restart shop || true",
		Contents: map[string]string{
			"/usr/lib/shop/serve": script + "\n",
			"/usr/lib/systemd/system/shop.service": "[Service]\nUser=nobody\nSyslogIdentifier=shop\n" +
				"ExecStart=/bin/sh /usr/lib/shop/serve\n[Install]\nWantedBy=multi-user.target\n",
		}}
}

const serves = "exec sleep infinity"

// rsync returns a package without a service, whose changelog has some entries.
func rsync(version string, entries ...string) hostbed.Package {
	first := hostbed.Entry("rsync", "3.2.7-1", hostbed.Main, 400, "New release.")
	return hostbed.Package{Name: "rsync", Version: version, File: "/usr/lib/librsync.so.1", Changelog: strings.Join(entries, "") + first}
}

func fixedRsync() hostbed.Package {
	return rsync("3.2.7-2", hostbed.Entry("rsync", "3.2.7-2", hostbed.Security, 3, "Fix a buffer overflow (CVE-2026-1234)."))
}

// furnishServers gives db1 a database, the others the service shop, and all of them one waiting security update.
func (m *team) furnishServers() {
	m.Install(rsync("3.2.7-1"))
	working := shop("1.4", serves)
	m.Publish(hostbed.Main, working)
	for _, name := range []string{"stage1", "web1", "web2"} {
		m.server(name).Install(working)
	}
	m.Publish(hostbed.Security, fixedRsync())
	m.sql("postgres", `create database shop`)
	m.sql("shop", `create table customers as select n id, 'customer ' || n name from generate_series(1, 200) n;
		create table orders as select n id, n % 200 customer from generate_series(1, 1000) n`)
}

func (m *team) sql(database, statements string) string {
	m.t.Helper()
	return m.server("db1").Run(`cd /; runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1 -d "$1" -c "$2"`, database, statements)
}

// furnishMachine gives Ann her account, her login to the servers, and alsbot's package. /mnt/nas stands for a file server.
func (m *team) furnishMachine(deb string, names []string) {
	needed := hostbed.Package{Name: "ca-certificates", Version: "1"} // The simulated Slack has no TLS, so this package may be empty.
	m.Publish(hostbed.Main, needed)
	m.machine.Install(needed)
	key, err := os.ReadFile(m.IdentityFile)
	m.must(err)
	m.upload(deb, "/var/tmp/alsbot.deb")
	m.machine.Run(`useradd --create-home --shell /bin/bash ann; echo 'ann ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ann
		mkdir /mnt/nas /home/ann/.ssh; cd /home/ann; mv /var/tmp/alsbot.deb "$1"
		echo "$2" >.ssh/id_ed25519; echo "User $3" >.ssh/config; [ -z "$4" ] || ssh-keyscan -t ed25519 $4 >.ssh/known_hosts
		chown -R ann: .; chmod -R go= .ssh`, filepath.Base(deb), string(key), hostbed.User, strings.Join(names, " "))
	m.machine.Run(`ln -sf "/usr/share/zoneinfo/$1" /etc/localtime; mount -t tmpfs -o mode=755 nas:/backups /mnt/nas`, zoneOfDay)
}

// upload copies a file to the alsbot host.
func (m *team) upload(from, to string) {
	file, err := os.Open(from)
	m.must(err)
	defer func() { _ = file.Close() }()

	cmd := m.machine.Command("sh", "-c", `cat >"$1"`, "sh", to)
	cmd.Stdin = file
	m.must(cmd.Run())
}

// zoneOfDay is the zone of the alsbot host. It is between 10:00 and 18:00 there, so no schedule of setup comes during the test.
var zoneOfDay = []string{"Australia/Brisbane", "Africa/Johannesburg", "America/Regina"}[time.Now().UTC().Hour()/8]

// events are what happens to the team between two steps of the guide. A page names each of them in a comment.
var events = map[string]func(*team){
	"Ann presses Ctrl-C": func(m *team) {
		m.machine.Run(`pkill -u ann -x alsbot; while pgrep -u ann -x alsbot >/dev/null; do sleep 0.1; done`)
	},
	"Ann pastes the config": func(m *team) {
		m.says("/invite @alsbot")
		m.writeConfig(m.configOfReadme())
	},
	"the team works with the config of setup": (*team).adoptConfig,
	"a bad version of shop is published": func(m *team) {
		m.Publish(hostbed.Security, shop("1.5", `echo "ModuleNotFoundError: No module named 'cart'"; exit 1`))
	},
	"web1 runs the old shop": func(m *team) {
		m.server("web1").Run(`systemctl is-active shop; dpkg -s shop | grep -x 'Version: 1.4'`)
	},
	"a corrected version of shop is published": func(m *team) {
		m.Publish(hostbed.Security, shop("1.6", serves))
		for name := range m.servers { // A reader takes longer than the ten minutes for which package lists count as fresh.
			m.server(name).Run("touch -c -d yesterday /var/cache/alsbot/apt/refreshed")
		}
	},
	"somebody deletes /etc/issue on web1": func(m *team) { m.server("web1").Run("rm /etc/issue") },
	"somebody drops the table orders": func(m *team) {
		m.sql("shop", `drop table orders; insert into customers values (201, 'after the backup')`)
	},
	"orders is back, and the newer rows have stayed": func(m *team) { m.hasRows("1000|201") },
	"db1 is lost, and an empty server gets its name": func(m *team) {
		lost := m.servers["db1"].Swap(m.spare)
		lost.Run(`systemctl stop ssh postgresql; pkill -x sshd || true`)
		m.spare.Install(fixedRsync())
		m.machine.Run(`ssh-keyscan -t ed25519 "$@" >/home/ann/.ssh/known_hosts`, serverNames...)
	},
	"shop has the rows of the backup": func(m *team) { m.hasRows("1000|200") },
	// Before the alsbot host is lost, Ann saves the keys again, and alsbot writes the next day's snapshot.
	"the alsbot host is lost, and Ann has a new one": func(m *team) {
		m.machine.Run(`tar -czf /home/ann/alsbot-keys.tgz -C / etc/alsbot; alsbot snapshot
			systemctl kill --signal KILL alsbot; systemctl stop alsbot; dpkg --purge alsbot; userdel alsbot; useradd --system other
			rm -rf /etc/alsbot /var/lib/alsbot; systemctl daemon-reload`)
	},
}

func (m *team) hasRows(want string) {
	m.t.Helper()
	if got := m.sql("shop", `select (select count(*) from orders), (select count(*) from customers)`); got != want {
		m.t.Fatalf("orders and customers have %s rows, and should have %s", got, want)
	}
}
