// Package smallteam plays the README's config for a small team in simulated time. The hosts run alsbot's own scripts, and db1 has a
// simulated PostgreSQL. Tests judge by what is on the hosts and on the file server.
package smallteam

import (
	"encoding/json"
	"flag"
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
	"alsbot/sim/sweep"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

// These are the days of the first week. Every test begins on its Saturday at 09:00 UTC.
const (
	saturday = iota
	sunday
	monday
	tuesday
	wednesday
	thursday
	friday
)

// at returns an hour of a day in UTC. The schedules are in Berlin's time, which is an hour ahead until the end of March.
func at(day, hour int) time.Time {
	return time.Date(2027, time.January, 9+day, hour, 0, 0, 0, time.UTC)
}

var watch = flag.String("watch", "6h", "how often alsbot checks the hosts; its own default of 5m takes longer to play")

var hosts = []string{"stage1", "web1", "web2", "db1"}

// These are the tables of db1's two databases when a test begins.
var (
	shop   = postgres.Tables{"customers": {"Ada", "O'Brien"}, "orders": {"tea", "cups", "a kettle"}, "Returned Goods": nil}
	legacy = postgres.Tables{"invoices": {"2019-001"}}
)

// team is Ann, who asks, and Bob, who approves, with their alsbot and their hosts.
type team struct {
	*bubble.Bubble
	t   *testing.T
	nas string // nas is the directory that stands for /mnt/nas/alsbot.
}

// spare is a host that a test can add to production.
const spare = "web3"

// play runs a slow test on hosts that lack no update.
func play(t *testing.T, test func(m team)) {
	t.Helper()
	playWith(t, bubble.Options{}, test)
}

// playWith is play with options. With Web, the hosts stand beside the ALS cluster @als.
func playWith(t *testing.T, options bubble.Options, test func(m team)) {
	t.Helper()
	sweep.Slow(t)
	t.Parallel()
	nas := filepath.Join(t.TempDir(), "nas")
	if err := os.Mkdir(nas, 0o700); err != nil {
		t.Fatal(err)
	}
	options.Now, options.Config = at(saturday, 9), configOfTheREADME(t, nas)
	for _, host := range append(slices.Clone(hosts), spare) {
		options.WebHosts = append(options.WebHosts, node.Spec{IP: host})
	}
	if !options.Web {
		options.Nodes = node.Options{Hosts: true, Nodes: options.WebHosts}
	}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		m := team{b, t, nas}
		m.Web.ReplayApt()
		for _, host := range hosts {
			m.must(m.Web.SetPackages(host, []node.Package{{Name: "bash", Installed: "1", Candidate: "1"}}))
		}
		m.must(m.Web.SetDatabase("db1", "shop", shop))
		m.must(m.Web.SetDatabase("db1", "legacy", legacy))
		test(m)
	})
}

// configOfTheREADME returns the README's snapshots, defaults, clusters and schedules, with the simulator's addresses and paths.
// edits has pairs of a regular expression and its replacement.
func configOfTheREADME(t *testing.T, nas string, edits ...string) bubble.Config {
	t.Helper()
	page, err := os.ReadFile("../../../README.md")
	text := scene.WithAgeKey(strings.ReplaceAll(string(page), "/mnt/nas/alsbot", nas))
	for edit := range slices.Chunk(edits, 2) {
		old := regexp.MustCompile(edit[0])
		if !old.MatchString(text) {
			t.Fatalf("the README lacks %s", old)
		}
		text = old.ReplaceAllString(text, edit[1])
	}
	// Every simulated host has the shop's code, which this team can deploy again.
	text = strings.Replace(text, "      sources:", "      ignore: [/srv/shop]\n      sources:", 1)
	parts := regexp.MustCompile("(?s)(snapshots: {.*?}).*?\n(defaults:.*?)clusters:\n(.*?)```").FindStringSubmatch(text)
	if parts == nil {
		t.Fatalf("the README has no config with snapshots, defaults and clusters in this order: %v", err)
	}
	return bubble.Config{Store: parts[1], More: "watch: {every: " + *watch + "}", Clusters: func(b *bubble.Bubble) string {
		var addresses []string
		for _, host := range append(slices.Clone(hosts), spare) {
			keys := fmt.Sprintf("name: %s, address: %q", host, b.Web.Addr(host))
			addresses = append(addresses, "name: "+host, keys, host, "{"+keys+"}")
		}
		clusters := regexp.MustCompile(`hosts: \[.*\]`).ReplaceAllStringFunc(parts[3], strings.NewReplacer(addresses...).Replace)
		if b.Nodes != b.Web {
			clusters = withALS(b, clusters, nas)
		}
		return strings.NewReplacer("/etc/alsbot/id_ed25519", b.Web.IdentityFile, "/etc/alsbot/known_hosts", b.Web.KnownHosts,
			"C0OPS", scene.Prod).Replace(clusters + parts[2])
	}}
}

// withALS adds an ALS cluster to the README's clusters, with a nightly backup and a weekly patch.
func withALS(b *bubble.Bubble, clustersAndSchedules, nas string) string {
	addresses, _ := json.Marshal(b.Nodes.Addresses())
	return fmt.Sprintf("  - {name: als, kind: als, core: %q, user: %s, identity_file: %q, known_hosts: %q, addresses: %s, backup: {fetch: %q}}\n",
		b.Nodes.Addr(b.Nodes.Core), b.Nodes.User, b.Nodes.IdentityFile, b.Nodes.KnownHosts, addresses, nas) + clustersAndSchedules +
		"  - {name: export, cluster: als, cron: '0 3 * * *', command: export cluster, report: daily}\n" +
		"  - {name: patches, cluster: als, cron: '0 3 * * Thu', command: patch install, ask: 24h}\n"
}

func (m team) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// do has Ann type a command for @production, and Bob approve it if it needs that. The run has to end in the given state.
func (m team) do(command string, want runs.State) runs.Run {
	m.t.Helper()
	answer := m.Say(scene.Ann, command+" @production")
	if answer.Run == "" {
		m.t.Fatalf("%s became no run: %s", command, answer.Text)
	}
	m.Sleep(time.Minute)
	if m.Run(answer.Run).State == runs.Awaiting {
		m.approve(answer.Run)
	}
	return m.Ended(answer.Run, want)
}

// approve has Bob approve a run. If a form asks him for the cluster's name, he enters it.
func (m team) approve(id string) {
	m.t.Helper()
	m.Press(scene.Bob, "Approve", id)
	if _, asks := m.Slack.Modal(scene.Bob); asks {
		_, err := m.Slack.Submit(m.t.Context(), scene.Bob, map[string][]string{"name": {m.Run(id).Cluster.Name}})
		m.must(err)
	}
}

// lastOf returns a schedule's newest run of the last week, which has to end in the given state.
func (m team) lastOf(schedule string, want runs.State) runs.Run {
	m.t.Helper()
	for _, r := range m.RunsSince(time.Now().AddDate(0, 0, -7)) {
		if r.By.Source == runs.FromSchedule && r.By.ID == schedule {
			return m.Ended(r.ID, want)
		}
	}
	m.t.Fatalf("the schedule %s has no run", schedule)
	return runs.Run{}
}

// files returns the sorted paths that match a pattern in a directory.
func (m team) files(dir, pattern string) []string {
	m.t.Helper()
	all, err := filepath.Glob(filepath.Join(dir, pattern))
	m.must(err)
	return all
}
