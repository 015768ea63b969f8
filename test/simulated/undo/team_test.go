package undo

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

const day = 24 * time.Hour

var hosts = []string{"web1", "web2", "web3"}

// These are parts of configs. <web1> is that simulated host, and <shop=web1> is the same machine under the name shop.
const (
	twoClusters = `
  - {name: staging, hosts: [<web1>]}
  - {name: production, hosts: [<web2>]}`
	drains = `drain: [{name: leave, run: [touch, draining]}], undrain: [{name: join, run: [rm, -f, draining]}]`
	pool   = `
  - {name: web, hosts: [<web1>, <web2>], roll: {` + drains + `}}`
	nightly = `
schedules:
  - {name: staging, cluster: staging, cron: "0 3 * * *", command: os patch}
  - {name: production, cluster: production, cron: "0 4 * * *", command: os patch}`
)

var hostWord = regexp.MustCompile(`<(?:(\w+)=)?(\w+)>`)

func configOf(text string) bubble.Config {
	return bubble.Config{Clusters: func(b *bubble.Bubble) string {
		b.Web.ReplayApt()
		text := hostWord.ReplaceAllStringFunc(text, func(word string) string {
			m := hostWord.FindStringSubmatch(word)
			if m[1] == "" {
				m[1] = m[2]
			}
			return fmt.Sprintf("{name: %s, address: %q}", m[1], b.Web.Addr(m[2]))
		})
		if !strings.Contains(text, "\nwatch:") {
			text += "\nwatch: {every: 0}"
		}
		return fmt.Sprintf("%s\ndefaults: {kind: hosts, user: %s, identity_file: %q, known_hosts: %q, channel: %s, reads: channel}\n",
			strings.TrimPrefix(text, "\n"), b.Web.User, b.Web.IdentityFile, b.Web.KnownHosts, scene.Prod)
	}}
}

// team is an alsbot with its people and its hosts.
type team struct {
	*bubble.Bubble
	t *testing.T
}

// play begins on a Saturday morning. Each host has version 1 of nginx, openssl and curl, and version 2 of nginx can't start.
func play(t *testing.T, config string, test func(team)) {
	t.Helper()
	t.Parallel()
	options := bubble.Options{Now: time.Date(2027, 1, 9, 9, 0, 0, 0, time.UTC), Nodes: node.Options{Hosts: true}, Config: configOf(config)}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		m := team{b, t}
		defer func() {
			if t.Failed() {
				t.Log(b.Transcript())
			}
		}()
		for _, host := range hosts {
			m.must(b.Web.SetPackages(host, []node.Package{
				{Name: "curl", Installed: "1", Candidate: "1", Security: true},
				{Name: "nginx", Installed: "1", Candidate: "1", Security: true, CVEs: []string{"CVE-2027-1001"}, Bad: "2", Harm: "breaks=nginx"},
				{Name: "openssl", Installed: "1", Candidate: "1", Security: true},
			}))
		}
		test(m)
	})
}

func (m team) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// edit changes a package on some hosts, or on all.
func (m team) edit(name string, change func(*node.Package), on ...string) {
	if len(on) == 0 {
		on = hosts
	}
	for _, host := range on {
		all, err := m.Web.Packages(host)
		m.must(err)
		change(&all[slices.IndexFunc(all, func(p node.Package) bool { return p.Name == name })])
		m.must(m.Web.SetPackages(host, all))
	}
}

// publish puts a version of some packages into the archive, in the place of the one before.
func (m team) publish(version string, names ...string) {
	for _, name := range names {
		m.edit(name, func(p *node.Package) { p.Candidate = version })
	}
}

// downgrade puts nginx 1 back on a host by hand, and starts it.
func (m team) downgrade(host string) {
	m.edit("nginx", func(p *node.Package) { p.Installed = "1" }, host)
	m.must(m.Web.StartService(host, "nginx"))
}

// repair changes a host so that nginx 2 runs there.
func (m team) repair(host string) {
	m.edit("nginx", func(p *node.Package) { p.Bad = "" }, host)
	m.must(m.Web.StartService(host, "nginx"))
}

// has checks the state of a host in the simulator: its versions of curl, nginx and openssl, and then its problems.
func (m team) has(host, want string) {
	m.t.Helper()
	all, err := m.Web.Packages(host)
	m.must(err)
	var state []string
	for _, p := range all {
		state = append(state, p.Installed)
	}
	for _, service := range m.Web.LostServices(host) {
		state = append(state, "without "+service)
	}
	if _, missing := os.Stat(filepath.Join(m.Web.Home(host), "draining")); missing == nil {
		state = append(state, "drained")
	}
	if got := strings.Join(state, " "); got != want {
		m.t.Fatalf("%s has %q, want %q", host, got, want)
	}
}

// kept returns the paths of the debs that a host has kept.
func (m team) kept(host string) []string {
	files, err := filepath.Glob(m.Web.Path(host, "/var/cache/alsbot/kept") + "/*/*.deb")
	m.must(err)
	return files
}

// request types a command, and returns its run once that is planned.
func (m team) request(command string) runs.Run {
	m.t.Helper()
	answer := m.Say(scene.Ann, command)
	if answer.Run == "" {
		m.t.Fatalf("%s: %s", command, answer.Text)
	}
	m.Sleep(time.Minute)
	return m.Run(answer.Run)
}

// finish approves a run if that is needed, and returns it once it has had the time to end.
func (m team) finish(r runs.Run) runs.Run {
	if r.State == runs.Awaiting {
		m.Press(scene.Bob, "Approve", r.ID)
	}
	for range 20 {
		if r = m.Run(r.ID); r.State.Final() {
			break
		}
		m.Sleep(time.Minute)
	}
	return r
}

// do types a command, and checks how its run ends. Each pattern has to match its result or its advice.
func (m team) do(command string, want runs.State, patterns ...string) runs.Run {
	m.t.Helper()
	return m.ended(m.finish(m.request(command)), want, patterns...)
}

func (m team) ended(r runs.Run, want runs.State, patterns ...string) runs.Run {
	m.t.Helper()
	text := r.Trouble + " " + r.Next.Text
	if r.Verdict != nil {
		text = r.Verdict.Summary + " " + text
	}
	if r.State != want {
		m.t.Fatalf("%s is %s, want %s: %s", r.Text, r.State, want, text)
	}
	m.says(text, patterns...)
	return r
}

func (m team) says(text string, patterns ...string) {
	m.t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?s)" + pattern).MatchString(text) {
			m.t.Fatalf("this lacks %q: %s", pattern, text)
		}
	}
}

// last returns the newest run of a schedule.
func (m team) last(schedule string) runs.Run {
	all := m.Runs()
	return all[slices.IndexFunc(all, func(r runs.Run) bool { return r.By.Source == runs.FromSchedule && r.By.ID == schedule })]
}

// first returns the command that a run offers first.
func (m team) first(r runs.Run) string {
	m.t.Helper()
	if len(r.Offers()) == 0 || r.Offers()[0] != r.Next.Commands[0] {
		m.t.Fatalf("%s offers %q, and says: %s", r.Text, r.Offers(), r.Next.Text)
	}
	return r.Offers()[0]
}

// concerns returns the problems of a cluster's hosts, as its health has them.
func (m team) concerns(cluster string) (text string) {
	known, err := m.Engine().Watched(m.t.Context(), cluster)
	m.must(err)
	for _, c := range known.Health(time.Now()).List.In(problem.OfRoles).At(problem.Urgent, problem.NeedsYou, problem.OnPlan).Lines() {
		text += c.Text + "\n"
	}
	return text
}

// breakStaging lets nginx 2 break staging, and returns that run.
func (m team) breakStaging() runs.Run {
	m.t.Helper()
	m.publish("2", "nginx")
	return m.do("os patch @staging", runs.Failed, "web1 got nginx 1 → 2")
}
