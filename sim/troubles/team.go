// Package troubles plays a small team's hosts in simulated time, and has the troubles that such a team meets. The team has Slack and
// a staging host, as in the README, or only mail, as after `alsbot setup`. It also has a webhook with the default events.
package troubles

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/postgres"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// Day is 24 hours.
const Day = 24 * time.Hour

// Options say which team a test has.
type Options struct {
	MailOnly, NoBackups bool
	// Watch is watch.every. The default is 30m.
	Watch string
	// Now is when the test begins. The default is Sunday, 10 January 2027, at 23:00 UTC.
	Now time.Time
	// Edits has pairs of a regular expression and its replacement in the config.
	Edits []string
}

// Team is an alsbot with the hosts stage1, web1, web2 and db1. The config lists web2 only if an edit adds <web2>.
// <web2 web> stands for the host with the role web.
type Team struct {
	*bubble.Bubble
	Options
	Post *Post
	// NAS is the directory for copies.
	NAS string

	t *testing.T
}

var hosts = []string{"stage1", "web1", "web2", "db1"}

// Postgres is the package that only db1 has.
const Postgres = "postgresql-15"

// Play runs a test on hosts that lack no update.
func Play(t *testing.T, o Options, test func(*testing.T, *Team)) {
	t.Helper()
	m := &Team{Options: o, Post: newPost(t), NAS: filepath.Join(t.TempDir(), "nas")}
	nodes := node.Options{Hosts: true}
	for _, name := range hosts {
		nodes.Nodes = append(nodes.Nodes, node.Spec{IP: name})
	}
	if err := os.Mkdir(m.NAS, 0o700); err != nil {
		t.Fatal(err)
	}
	now := cmp.Or(o.Now, time.Date(2027, time.January, 10, 23, 0, 0, 0, time.UTC))
	bubble.Test(t, bubble.Options{Now: now, Nodes: nodes, Config: m.Config()}, func(t *testing.T, b *bubble.Bubble) {
		m.Bubble, m.t = b, t
		for _, host := range hosts {
			var all []node.Package
			for _, name := range []string{"bash", "curl", "nginx", Postgres} {
				if name != Postgres || host == "db1" {
					all = append(all, node.Package{Name: name, Installed: "1", Candidate: "1", Security: true})
				}
			}
			m.Must(b.Web.SetPackages(host, all))
		}
		if !o.NoBackups {
			m.Must(b.Web.SetDatabase("db1", "shop", postgres.Tables{"orders": {"tea", "cups"}}))
		}
		test(t, m)
	})
}

// fullConfig has marks at the ends of the lines that only some teams have.
const fullConfig = `  - {name: staging, hosts: [<stage1>], approval: {effects: [destroy]}} #slack
  - name: production
    hosts: [<web1>, <db1>]
    backup: {encrypt: false, fetch: NAS, sources: [{postgresql: all, on: db1}, {paths: [/etc]}], ignore: [/srv/shop]} #backups
defaults:
  kind: hosts
  user: USER
  identity_file: IDENTITY
  known_hosts: KNOWN
  channel: C0PROD #slack
  zone: Europe/Berlin
  os: {remove_old_kernels: true, on_failure: undo}
schedules:
  - {name: backup, cluster: production, cron: "0 3 * * *", command: backup, report: daily, catch_up: 6h} #backups
  - {name: rehearsal, cluster: production, cron: "0 5 * * Sun", command: backups rehearse latest, report: daily} #backups
  - {name: staging, cluster: staging, cron: "0 3 * * *", command: os patch, report: daily} #slack
  - {name: weekly, cluster: production, cron: "0 3 * * Thu", command: os patch --tested-on staging --tested-for 2d, ask: 24h} #slack
  - {name: weekly, cluster: production, cron: "0 3 * * Thu", command: os patch, report: daily} #mail
  - {name: updates, cluster: all, cron: "30 6 * * *", command: os status, report: daily}
  - {name: report, cron: "0 7 * * *", timezone: Europe/Berlin, command: daily, channel: C0PROD} #slack
  - {name: report, cron: "0 7 * * *", timezone: Europe/Berlin, command: daily} #mail
notify:
  - {name: mail, url: "smtp://MAIL/?from=alsbot@example.com&to=ann@example.com", on: [daily, EVENTS]}
  - {name: hook, url: "HOOK"}
approval: {effects: []} #mail
watch: {every: WATCH}
`

// Config returns the team's config.
func (m *Team) Config() bubble.Config {
	c := bubble.Config{WithoutSlack: m.MailOnly}
	edits := slices.Concat(m.Edits, []string{`.* #mail\n`, ""})
	if m.MailOnly {
		edits = slices.Concat(m.Edits, []string{`.* #slack\n`, ""})
	}
	if m.NoBackups {
		edits = append(edits, `.* #backups\n`, "")
	} else {
		c.Store = fmt.Sprintf("snapshots: {to: [%q], encrypt: false}", m.NAS)
	}
	c.Clusters = func(b *bubble.Bubble) string {
		b.Web.ReplayApt()
		text := fullConfig
		for edit := range slices.Chunk(edits, 2) {
			text = regexp.MustCompile(edit[0]).ReplaceAllString(text, edit[1])
		}
		values := []string{"NAS", m.NAS, "USER", b.Web.User, "IDENTITY", b.Web.IdentityFile, "KNOWN", b.Web.KnownHosts,
			"MAIL", m.Post.mailAddress, "HOOK", m.Post.hookURL, "WATCH", cmp.Or(m.Watch, "30m"),
			"EVENTS", "failed, lost, unconfirmed, missed, overdue, unreachable, roles_down"}
		for _, host := range hosts {
			keys := fmt.Sprintf("name: %s, address: %q", host, b.Web.Addr(host))
			values = append(values, "<"+host+">", "{"+keys+"}", "<"+host+" web>", "{"+keys+", roles: [web]}")
		}
		return strings.NewReplacer(values...).Replace(text)
	}
	return c
}

// Must ends the test if a step of its set-up has failed.
func (m *Team) Must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// Morning waits until five minutes after the next daily report, and returns that report's run.
func (m *Team) Morning() runs.Run {
	m.t.Helper()
	berlin, err := time.LoadLocation("Europe/Berlin")
	m.Must(err)
	now := time.Now().In(berlin)
	at := time.Date(now.Year(), now.Month(), now.Day(), 7, 5, 0, 0, berlin)
	if !at.After(now) {
		at = at.AddDate(0, 0, 1)
	}
	m.SleepUntil(at)
	for _, r := range m.RunsSince(at.Add(-time.Hour)) {
		if r.By.ID == "report" && r.Verdict != nil {
			return r
		}
	}
	m.t.Fatal("there is no daily report")
	return runs.Run{}
}

// Release publishes the next security fix of a package. A harm, such as "breaks=nginx", makes it a bad one.
func (m *Team) Release(name, harm string) {
	for _, host := range hosts {
		all, err := m.Web.Packages(host)
		m.Must(err)
		for i, p := range all {
			if p.Name != name {
				continue
			}
			all[i].Candidate += ".1"
			all[i].CVEs = []string{fmt.Sprintf("CVE-2027-1%03d", len(p.Candidate))}
			if harm != "" {
				all[i].Bad, all[i].Harm = all[i].Candidate, harm
			}
		}
		m.Must(m.Web.SetPackages(host, all))
	}
}

// Fill makes the disk of a host full to a percentage.
func (m *Team) Fill(host string, percent int64) {
	const size = 40 << 30
	m.Must(m.Web.Update(func(s *node.State) { s.Nodes[host].DiskFree = (100 - percent) * size / 100 }))
}

// Put writes a file on a host.
func (m *Team) Put(host, path, text string) {
	m.Must(os.MkdirAll(filepath.Dir(m.Web.Path(host, path)), 0o700))
	m.Must(os.WriteFile(m.Web.Path(host, path), []byte(text), 0o600))
}

// Heard returns what the channel has shown from a time on, and the mails. It leaves out the daily reports.
func (m *Team) Heard(from time.Time) (messages []workspace.Message, mails []Mail) {
	for _, one := range m.Slack.Messages(scene.Prod) {
		var seconds int64
		_, _ = fmt.Sscanf(one.TS, "%d", &seconds)
		if seconds >= from.Unix() && (one.Thread == "" || one.Broadcast) && !strings.Contains(one.Text(), "Daily report, ") {
			messages = append(messages, one)
		}
	}
	return messages, slices.DeleteFunc(m.Post.MailsSince(from), func(one Mail) bool { return strings.Contains(one.Subject, "Daily report") })
}

// ReleaseAsVendor publishes the next version of a package in a vendor's archive, with a changelog that names no CVE.
func (m *Team) ReleaseAsVendor(name string) {
	for _, host := range hosts {
		all, err := m.Web.Packages(host)
		m.Must(err)
		for i, p := range all {
			if p.Name == name {
				all[i] = node.Package{Name: name, Installed: p.Installed, Candidate: p.Candidate + ".1", Vendor: true}
			}
		}
		m.Must(m.Web.SetPackages(host, all))
	}
}

// ImagesSchedule is the line of the config with which a team checks the images of production each morning.
const ImagesSchedule = `  - {name: images, cluster: production, cron: "0 5 * * *", command: stacks status, report: daily}` + "\n"

const shopTag = "registry.example/shop:latest"

// StartShop starts the Compose stack shop on web1, with version 1 of its image.
func (m *Team) StartShop() {
	m.PublishShop(node.Image{Version: "1"})
	m.Must(m.Web.StartStack("web1", "shop", map[string]string{"app": shopTag}))
}

// PublishShop publishes an image for the stack shop. By default, it leaves the stack's data as it is.
func (m *Team) PublishShop(img node.Image) {
	img.Tag, img.Schema = shopTag, cmp.Or(img.Schema, 1)
	m.Must(m.Web.PublishImage(img))
}
