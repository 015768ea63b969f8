// Package everyday tests the commands of every day in simulated time, for a team whose clusters share one channel.
package everyday

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

type team struct {
	*bubble.Bubble
	t *testing.T
}

// cluster is the YAML of a cluster in #prod. more has further keys, each after a comma.
func cluster(b *bubble.Bubble, name, more string, hosts ...string) string {
	var listed []string
	for _, host := range hosts {
		listed = append(listed, fmt.Sprintf("{name: %s, address: %q}", host, b.Web.Addr(host)))
	}
	if !strings.Contains(more, "channel: ") {
		more += ", channel: " + scene.Prod
	}
	return fmt.Sprintf("  - {name: %s, kind: hosts, user: %s, identity_file: %q, known_hosts: %q, reads: channel, roll: {observe: 1s},\n"+
		"     backup: {sources: [{paths: [/srv/shop]}]}, hosts: [%s]%s}\n",
		name, b.Web.User, b.Web.IdentityFile, b.Web.KnownHosts, strings.Join(listed, ", "), more)
}

// play runs a test with @staging, which has web3 and needs no approval, and with @production, which has web1 and web2.
// production has further keys of that cluster.
func play(t *testing.T, production string, test func(m team)) {
	t.Helper()
	t.Parallel()
	clusters := func(b *bubble.Bubble) string {
		return cluster(b, "staging", ", approval: {effects: []}", "web3") + cluster(b, "production", production, "web1", "web2")
	}
	playWith(t, bubble.Options{Nodes: node.Options{Hosts: true}, Config: bubble.Config{Clusters: clusters, More: "watch: {every: 0}"}}, test)
}

func playWith(t *testing.T, o bubble.Options, test func(m team)) {
	t.Helper()
	bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) { test(team{b, t}) })
}

func (m team) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m team) matches(text, pattern string) {
	m.t.Helper()
	if !regexp.MustCompile("(?s)" + pattern).MatchString(text) {
		m.t.Errorf("%q doesn't match:\n%s", pattern, text)
	}
}

func (m team) lacks(text, pattern string) {
	m.t.Helper()
	if regexp.MustCompile("(?s)" + pattern).MatchString(text) {
		m.t.Errorf("%q matches:\n%s", pattern, text)
	}
}

// ask has a person type a command, and returns the run that it becomes.
func (m team) ask(person, command string) string {
	m.t.Helper()
	answer := m.Say(person, command)
	if answer.Run == "" {
		m.t.Fatalf("`%s` became no run: %s", command, answer.Text)
	}
	return answer.Run
}

// read has Ann type a command that succeeds, and returns its message.
func (m team) read(command string) string {
	m.t.Helper()
	id := m.Ended(m.ask(scene.Ann, command), runs.Succeeded).ID
	m.Sleep(5 * time.Second)
	return m.See("run " + id).Text()
}

// refused has a person type a command that starts nothing, and returns the answer.
func (m team) refused(person, command string) string {
	m.t.Helper()
	before := len(m.Runs())
	answer := m.Say(person, command)
	if len(m.Runs()) != before {
		m.t.Errorf("`%s` became a run: %s", command, m.Runs()[0].Text)
	}
	return answer.Text
}

// about returns the messages of a channel that show a run, without the replies in threads.
func (m team) about(channel, id string) []workspace.Message {
	return slices.DeleteFunc(m.Slack.Messages(channel), func(one workspace.Message) bool {
		return one.Thread != "" || !strings.Contains(one.Text(), "run "+id)
	})
}

// offer gives each of some hosts these packages.
func (m team) offer(hosts string, packages ...node.Package) {
	m.t.Helper()
	for host := range strings.FieldsSeq(hosts) {
		m.must(m.Web.SetPackages(host, packages))
	}
}

func fix(name string) node.Package {
	return node.Package{Name: name, Installed: "1", Candidate: "2", Security: true}
}
