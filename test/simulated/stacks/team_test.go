package stacks

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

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

// These are keys of a cluster. The default of observe would have alsbot read a broken host dozens of times, which takes real seconds.
const (
	backsUp = `backup: {sources: [{compose: all}]}`
	hurries = `roll: {observe: 2s}`
	drains  = `roll: {observe: 2s, drain: [{name: leave, run: [touch, draining]}], undrain: [{name: join, run: [rm, -f, draining]}]}`
)

// hostWord matches a simulated host in a config, as in <web1>.
var hostWord = regexp.MustCompile(`<(\w+)>`)

// configOf completes a config that begins with the entries of its clusters.
func configOf(text string) bubble.Config {
	return bubble.Config{Clusters: func(b *bubble.Bubble) string {
		text := hostWord.ReplaceAllStringFunc(text, func(word string) string {
			host := strings.Trim(word, "<>")
			return fmt.Sprintf("{name: %s, address: %q}", host, b.Web.Addr(host))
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

// play begins on Monday at 09:00 UTC, with hosts that have no Docker.
func play(t *testing.T, config string, test func(team)) {
	t.Helper()
	t.Parallel()

	bubble.Test(t, bubble.Options{Nodes: node.Options{Hosts: true}, Config: configOf(config)}, func(t *testing.T, b *bubble.Bubble) {
		defer func() {
			if t.Failed() || testing.Verbose() {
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

func tagOf(stack string) string { return "registry.example.com/" + stack + ":stable" }

// publish moves the tag of a stack to a new image.
func (m team) publish(stack string, img node.Image) {
	m.t.Helper()
	img.Tag = tagOf(stack)
	m.must(m.Web.PublishImage(img))
}

// start runs version 1 of a stack on some hosts. The stack has one service, app.
func (m team) start(stack string, hosts ...string) {
	m.t.Helper()
	m.publish(stack, node.Image{Version: "1", Created: time.Now().Add(-30 * day)})
	for _, host := range hosts {
		m.must(m.Web.StartStack(host, stack, map[string]string{"app": tagOf(stack)}))
	}
}

// runs checks the version and the status of a stack's service in the simulator, such as "2 restarting".
func (m team) runs(host, stack, want string) {
	m.t.Helper()
	got, err := m.Web.Stack(host, stack)
	m.must(err)
	if got != "app "+want {
		m.t.Fatalf("%s on %s has %q, want %q", stack, host, got, "app "+want)
	}
}

// stores checks which images a host has, such as "shop 1, shop 2".
func (m team) stores(host, want string) {
	m.t.Helper()
	images, err := m.Web.Images(host)
	m.must(err)
	if got := strings.ReplaceAll(strings.Join(images, ", "), "registry.example.com/", ""); got != want {
		m.t.Errorf("%s stores %q, want %q", host, got, want)
	}
}

func (m team) isDrained(host string) bool {
	_, missing := os.Stat(filepath.Join(m.Web.Home(host), "draining"))
	return missing == nil
}

// dataFile returns the real path of a file in the data of a stack.
func (m team) dataFile(host, stack, name string) string {
	return m.Web.Path(host, filepath.Join(node.StacksDir, stack, "app", name))
}

// write replaces a file in the data of a stack.
func (m team) write(host, stack, name, text string) {
	m.t.Helper()
	m.must(os.WriteFile(m.dataFile(host, stack, name), []byte(text), 0o644))
}

// read returns a file in the data of a stack.
func (m team) read(host, stack, name string) string {
	m.t.Helper()
	text, err := os.ReadFile(m.dataFile(host, stack, name))
	m.must(err)
	return string(text)
}

// onHost runs a command on a host as root, as a person would who has logged in.
func (m team) onHost(host string, argv ...string) {
	m.t.Helper()
	var output strings.Builder
	if status := m.Web.Do(m.t.Context(), node.Command{Node: host, User: "root", Argv: argv, Out: &output}); status != 0 {
		m.t.Fatalf("%q has ended with status %d: %s", argv, status, &output)
	}
}

// requests counts the requests to the registry that begin with some words.
func (m team) requests(words ...string) int {
	m.t.Helper()
	all, err := m.Web.RegistryRequests(words...)
	m.must(err)
	return len(all)
}

// request types a command, and returns its run once that is planned.
func (m team) request(command string) runs.Run {
	m.t.Helper()
	answer := m.Say(scene.Ann, command)
	if answer.Run == "" {
		m.t.Fatalf("%s: %s", command, answer.Text)
	}

	m.Sleep(time.Second)
	return m.Run(answer.Run)
}

// finish approves a run if that is needed, and checks how it ends.
func (m team) finish(r runs.Run, want runs.State) runs.Run {
	m.t.Helper()
	if r.State == runs.Awaiting {
		m.Sleep(time.Minute)
		m.approve(r)
	}
	return m.Ended(r.ID, want)
}

// approve has Bob approve a request. A destructive one asks him for the name of its cluster.
func (m team) approve(r runs.Run) {
	m.t.Helper()
	m.Press(scene.Bob, "Approve", r.ID)

	if _, isAsked := m.Slack.Modal(scene.Bob); isAsked {
		_, err := m.Slack.Submit(m.t.Context(), scene.Bob, map[string][]string{"name": {r.Cluster.Name}})
		m.must(err)
	}
}

// do types a command, and checks how its run ends.
func (m team) do(command string, want runs.State) runs.Run {
	m.t.Helper()
	return m.finish(m.request(command), want)
}

// first returns the command of a run's first button.
func (m team) first(r runs.Run) string {
	m.t.Helper()
	offers := m.Run(r.ID).Offers()
	if len(offers) == 0 {
		m.t.Fatalf("%s offers nothing", r.Text)
	}
	return offers[0]
}

// last returns the newest run of a schedule.
func (m team) last(schedule string) runs.Run {
	m.t.Helper()
	for _, r := range m.Runs() {
		if r.By.Source == runs.FromSchedule && r.By.ID == schedule {
			return r
		}
	}

	m.t.Fatalf("the schedule %s has no run", schedule)
	return runs.Run{}
}
