package standing

import (
	"fmt"
	"os"
	"regexp"
	"testing"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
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

// These are parts of configs.
const (
	nightly = `
  - {name: backup, cluster: web, cron: "0 3 * * *", command: backup, report: daily}`
	shop = "sources: [{paths: [/srv/shop]}]"
)

// site returns the cluster @web with some hosts, the keys of its section backup, and its schedules.
func site(hosts int, backup, schedules string) bubble.Config {
	return bubble.Config{Clusters: func(b *bubble.Bubble) string {
		b.Web.ReplayApt()
		text := fmt.Sprintf("  - name: web\n    kind: hosts\n    user: %s\n    identity_file: %q\n    known_hosts: %q\n"+
			"    channel: %s\n    reads: channel\n    backup: {%s}\n    hosts:\n",
			b.Web.User, b.Web.IdentityFile, b.Web.KnownHosts, scene.Prod, backup)
		for i := 1; i <= hosts; i++ {
			text += fmt.Sprintf("      - {name: web%d, address: %q}\n", i, b.Web.Addr(fmt.Sprint("web", i)))
		}
		if schedules != "" {
			text += "schedules:" + schedules
		}
		return text + "\nwatch: {every: 0}\n"
	}}
}

// team is an alsbot with its people and its hosts.
type team struct {
	*bubble.Bubble
	t *testing.T
}

// play begins on a Saturday at 09:00.
func play(t *testing.T, config bubble.Config, test func(team)) {
	t.Helper()
	t.Parallel()
	options := bubble.Options{Now: time.Date(2027, 1, 9, 9, 0, 0, 0, time.UTC), Nodes: node.Options{Hosts: true}, Config: config}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		defer func() {
			if t.Failed() {
				t.Log(b.Transcript())
			}
		}()
		test(team{b, t})
	})
}

func (m team) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m team) matches(text, pattern string) {
	m.t.Helper()
	if !regexp.MustCompile(pattern).MatchString(text) {
		m.t.Errorf("nothing matches %s in: %s", pattern, text)
	}
}

// do types a command, and returns its run two minutes later.
func (m team) do(command string, want runs.State) runs.Run {
	m.t.Helper()
	answer := m.Say(scene.Ann, command)
	if answer.Run == "" {
		m.t.Fatalf("%s is refused: %s", command, answer.Text)
	}
	m.Sleep(2 * time.Minute)
	r := m.Run(answer.Run)
	if r.State != want {
		m.t.Fatalf("%s is %s, and not %s: %s", command, r.State, want, r.Why())
	}
	return r
}

func (m team) known() report.Cluster {
	known, err := m.Engine().Watched(m.t.Context(), "web")
	m.must(err)
	return known
}

// concerns returns a line for each concern about backups, with its advice.
func (m team) concerns() (text string) {
	for _, about := range m.known().Health(time.Now()).List.In(problem.OfBackup).Needy().Lines() {
		text += about.Text + " [" + string(about.Next) + "]\n"
	}
	return text
}

// told checks how many messages of the channel match a pattern.
func (m team) told(want int, pattern string) {
	m.t.Helper()
	got := 0
	for _, message := range m.Slack.Messages(scene.Prod) {
		if regexp.MustCompile(pattern).MatchString(message.Text()) {
			got++
		}
	}
	if got != want {
		m.t.Errorf("%d messages match %s, and not %d", got, pattern, want)
	}
}

// ownProblems returns the rows of `problems` that are about alsbot itself.
func (m team) ownProblems() (text string) {
	for _, row := range m.Do("problems").Table {
		if row[0] == "alsbot" {
			text += row[4]
		}
	}
	return text
}
