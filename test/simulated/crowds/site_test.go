package crowds

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/crowd"
	"alsbot/sim/node"
	"alsbot/sim/scene"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

// setup describes the cluster @web. The zero value has 40 hosts with the role web, and the default budget.
type setup struct {
	hosts  *crowd.Crowd
	budget string
	roll   string // roll replaces crowd.Roll.
	more   string // more has further top-level keys.
	// between, if set, returns what alsbot calls instead of the hosts.
	between func(*crowd.Crowd) executor.Runner
}

// deploy is a rolling procedure.
const deploy = `procedures: [{name: deploy, summary: deploy the build, effect: restart, roll: true, steps: [{name: deploy, run: [deploy]}], ` +
	`verify: [{name: it answers, run: ["true"]}]}]` + "\n"

// config returns the config. Hosts with the role lb are the cluster @edge, and all others belong to @web.
func (s setup) config() bubble.Config {
	if !strings.Contains(s.more, "watch:") {
		s.more += "watch: {every: 0}\n"
	}
	if s.roll == "" {
		s.roll = crowd.Roll
	}
	return bubble.Config{More: deploy + s.more, Clusters: func(b *bubble.Bubble) string {
		entry := func(name, hosts, roll string) string {
			return fmt.Sprintf("  - {name: %s, kind: hosts, user: deploy, identity_file: %q, known_hosts: %q, channel: %s, approvals: %s, "+
				"reads: channel, hosts: %s, roll: {%s}}\n", name, b.Nodes.IdentityFile, b.Nodes.KnownHosts, scene.Prod, scene.Approve, hosts, roll)
		}
		text := entry("web", s.hosts.Hosts("web", "db", "proxy"), fmt.Sprintf("max_unavailable: %q, %s", s.budget, s.roll))
		if balancers := s.hosts.Hosts("lb"); balancers != "[]" {
			text += entry("edge", balancers, "")
		}
		return text
	}}
}

// site is an alsbot with its hosts.
type site struct {
	*bubble.Bubble
	*crowd.Crowd
	t     *testing.T
	setup setup
}

func onSite(t *testing.T, with setup, test func(s site)) {
	t.Helper()
	if with.hosts == nil {
		with.hosts = crowd.New().Add(40, "web")
	}
	options := bubble.Options{Config: with.config(), Nodes: node.Options{Hosts: true, Nodes: node.Web()[:1]}}
	options.Between = func(executor.Runner) executor.Runner {
		if with.between != nil {
			return with.between(with.hosts)
		}
		return with.hosts
	}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) { test(site{b, with.hosts, t, with}) })
}

// Run returns a run. The hosts have a method of the same name, so one has to be chosen.
func (s site) Run(id string) runs.Run { return s.Bubble.Run(id) }

// ask has Ann type a command for @web, and returns its run when the request is in Slack.
func (s site) ask(command string) string {
	s.t.Helper()
	if !strings.HasPrefix(command, "retry ") {
		command += " @web"
	}
	answer := s.Say(scene.Ann, command)
	if answer.Run == "" {
		s.t.Fatalf("%s is refused: %s", command, answer.Text)
	}
	s.Sleep(10 * time.Second)
	return answer.Run
}

func (s site) approve(id string) string {
	s.t.Helper()
	s.Press(scene.Bob, "Approve", id)
	return id
}

func (s site) start(command string) string {
	s.t.Helper()
	return s.approve(s.ask(command))
}

// until lets time pass until a condition holds.
func (s site) until(what string, holds func() bool) {
	s.t.Helper()
	for end := time.Now().Add(3 * time.Hour); !holds(); s.Sleep(time.Second) {
		if time.Now().After(end) {
			s.t.Fatalf("waited in vain for %s:\n%s", what, s.Transcript())
		}
	}
}

// untilDrained lets time pass until a host is drained.
func (s site) untilDrained(host string) {
	s.t.Helper()
	s.until("the turn of "+host, func() bool { return s.Host(host).Drained })
}

// message returns the text of the newest message about a run in a channel, without its thread.
func (s site) message(channel, id string) string {
	s.t.Helper()
	after := map[string]string{scene.Prod: "\n", scene.Approve: "  ·  plan"}[channel] // This follows the ID in the small print.
	for _, m := range slices.Backward(s.Slack.Messages(channel)) {
		if m.Thread == "" && strings.Contains(m.Text()+"\n", "run "+id+after) {
			return m.Text()
		}
	}
	s.t.Fatalf("no message is about run %s:\n%s", id, s.Transcript())
	return ""
}

// ends waits for the end of a run, and checks its state and its message.
func (s site) ends(id string, state runs.State, says ...string) runs.Run {
	s.t.Helper()
	r := s.Run(id)
	for end := time.Now().Add(12 * time.Hour); !r.State.Final() && time.Now().Before(end); r = s.Run(id) {
		s.Sleep(2 * time.Minute)
	}
	s.Sleep(10 * time.Second)
	text := s.message(scene.Prod, id)
	s.t.Log(text)
	if r.State != state {
		s.t.Fatalf("%s is %s, want %s", r.Text, r.State, state)
	}
	s.says(text, says...)
	return r
}

func (s site) says(text string, parts ...string) {
	s.t.Helper()
	for _, part := range parts {
		if !strings.Contains(strings.ReplaceAll(text, "\n", " "), part) {
			s.t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

// only checks that exactly some hosts meet a condition. want has their names, with blanks between them.
func (s site) only(what, want string, holds func(crowd.Host) bool) {
	s.t.Helper()
	if got := strings.Join(s.Where(holds), " "); got != want {
		s.t.Errorf("%s: %q, want %q", what, got, want)
	}
}

// allPatchedBut checks that each host was patched and rebooted once and is in service, except for some that are untouched.
func (s site) allPatchedBut(untouched string) {
	s.t.Helper()
	s.only("not patched and rebooted once", untouched, func(h crowd.Host) bool { return h.Installs != 1 || h.Reboots != 1 })
	s.only("still drained", "", func(h crowd.Host) bool { return h.Drained })
}

func (s site) mostOut(want int) {
	s.t.Helper()
	if got := s.Account().MostOut; got != want {
		s.t.Errorf("%d hosts were out of service at once, want %d", got, want)
	}
}

// drains returns the hosts in the order in which they were drained.
func (s site) drains() (hosts []string) {
	for _, event := range s.Account().Events {
		if host, isDrain := strings.CutPrefix(event, "drain "); isDrain {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

func isDown(h *crowd.Host) { h.Down = true }
func isUp(h *crowd.Host)   { h.Down = false }
func isSick(h *crowd.Host) { h.Sick = true }
