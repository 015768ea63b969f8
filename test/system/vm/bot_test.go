//go:build vm

package vm

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

var givenPackage = flag.String("deb", "", "the absolute path of the package to test; without it, scripts/package builds one")

// debianPackage returns the content of alsbot's deb.
func debianPackage(t *testing.T) []byte {
	if *givenPackage != "" {
		return read(t, *givenPackage)
	}
	dist := t.TempDir()
	build := exec.Command("../../../scripts/package", "amd64")
	build.Env = append(os.Environ(), "DIST="+dist)
	local(t, build)
	built, _ := filepath.Glob(filepath.Join(dist, "*.deb"))
	if len(built) != 1 {
		t.Fatalf("scripts/package has built %q, and should build one deb", built)
	}
	return read(t, built[0])
}

// config takes the address of Slack and the channel, and ends where the hosts follow. The steps of the roll leave notes on each host.
const config = `slack: {app_token: xapp-scene, bot_token: xoxb-scene, api_url: %q}
store: {path: /var/lib/alsbot/alsbot.db}
admin: {socket: /run/alsbot/alsbot.sock}
access: {viewer: ["*"], operator: [S0OPS], approver: [S0LEADS]}
clusters:
  - name: web
    kind: hosts
    user: deploy
    identity_file: /etc/alsbot/key
    known_hosts: /etc/alsbot/known_hosts
    channel: %s
    reads: channel
    os: {remove_old_kernels: true}
    roll:
      drain: [{name: leave the pool, run: [sh, -c, "echo drain >>/home/deploy/notes"]}]
      healthy: [{name: nginx answers, run: [curl, -fsI, "http://localhost"]}]
      undrain: [{name: join the pool, run: [sh, -c, "echo undrain >>/home/deploy/notes"]}]
    hosts:
`

// bot is a guest in which alsbot runs as a service, with a simulated Slack.
type bot struct {
	*guest
	slack *workspace.Workspace
}

// install sets alsbot up as a service with Slack, as the manual describes it. The hosts are the guest's peers.
func install(t *testing.T, g *guest, deb []byte, hosts ...*guest) bot {
	b := bot{g, workspace.New(scene.Cast(scene.Options{Patience: patience}))}
	must(t, b.slack.Start("127.0.0.1:0"))
	t.Cleanup(func() {
		if violations := b.slack.Violations(); len(violations) > 0 {
			t.Errorf("alsbot has broken Slack's rules: %q", violations)
		}
		b.slack.Close()
	})
	// alsbot accepts a Slack without TLS only on its own loopback.
	g.lend(t, strings.TrimPrefix(b.slack.URL(), "http://"))

	text := fmt.Sprintf(config, b.slack.APIURL(), scene.Prod)
	for i, host := range hosts {
		text += fmt.Sprintf("      - {name: %s, address: %q}\n", host.name, peerAddress(i))
	}
	g.feed(t, "cat >/tmp/alsbot.deb; dpkg --install /tmp/alsbot.deb", deb)
	g.feed(t, "cat >/etc/alsbot/config.yaml", []byte(text))
	g.feed(t, "install -o alsbot -m 600 /dev/stdin /etc/alsbot/key", read(t, filepath.Join(g.lab.image, "key")))
	g.run(t, "alsbot trust web --yes; runuser -u alsbot -- alsbot check --connect; systemctl enable --now alsbot")
	await(t, "alsbot's connection to Slack", func() bool { return b.slack.Sockets() > 0 })
	return b
}

// explain logs what helps to understand a failure.
func (b bot) explain(t *testing.T) {
	if t.Failed() {
		log, _ := b.try(t, "journalctl -u alsbot -n 40 -o cat", nil)
		t.Logf("Slack shows:\n%s\nalsbot's log ends with:\n%s", b.slack.Transcript(scene.Prod), log)
	}
}

// command is what the operator Ann has typed. Only one is open at a time, so all later messages in the channel are about it.
type command struct {
	slack    *workspace.Workspace
	text     string
	earlier  int // This counts the messages that the channel had before.
	approved bool
}

func (b bot) say(t *testing.T, text string) command {
	t.Helper()
	c := command{slack: b.slack, text: text, earlier: len(b.slack.Messages(scene.Prod))}
	_, err := b.slack.Say(t.Context(), scene.Ann, scene.Prod, "/als "+text)
	must(t, err)
	return c
}

func (c command) find(fits func(workspace.Message) bool) (workspace.Message, bool) {
	for _, m := range c.slack.Messages(scene.Prod)[c.earlier:] {
		if fits(m) {
			return m, true
		}
	}
	return workspace.Message{}, false
}

// lastLine matches the state of a result. A read that has succeeded names none below bad news.
var lastLine = regexp.MustCompile(`  (?:(succeeded|failed|cancelled|unconfirmed|no longer valid|outcome unknown)|@\w+ asked)`)

func isResult(m workspace.Message) bool  { return lastLine.MatchString(m.Text()) }
func isRequest(m workspace.Message) bool { return slices.Contains(m.Buttons(), "Approve") }

// mustBeOpen ends the test if the command has ended.
func (c command) mustBeOpen(t *testing.T) {
	t.Helper()
	if result, ended := c.find(isResult); ended {
		t.Fatalf("%s has ended too early:\n%s", c.text, result.Text())
	}
}

// approve has Bob approve the request, which has to match some patterns.
func (c command) approve(t *testing.T, patterns ...string) command {
	t.Helper()
	var request workspace.Message
	await(t, "the request for "+c.text, func() (found bool) {
		c.mustBeOpen(t)
		request, found = c.find(isRequest)
		return found
	})
	shows(t, request, patterns)
	_, err := c.slack.Press(t.Context(), scene.Bob, request.Channel, request.TS, "Approve")
	must(t, err)
	c.approved = true
	return c
}

// ends waits for the result, which has to have a state and to match some patterns. It returns the result's text.
func (c command) ends(t *testing.T, state string, patterns ...string) string {
	t.Helper()
	var result workspace.Message
	await(t, "the result of "+c.text, func() (found bool) {
		if request, asks := c.find(isRequest); asks && !c.approved {
			t.Fatalf("%s asks for an approval:\n%s", c.text, request.Text())
		}
		result, found = c.find(isResult)
		return found
	})
	shows(t, result, patterns)
	if got := cmp.Or(lastLine.FindStringSubmatch(result.Text())[1], "succeeded"); got != state {
		t.Fatalf("the state of %s is %q, and should be %q", c.text, got, state)
	}
	return result.Text()
}

func shows(t *testing.T, m workspace.Message, patterns []string) {
	t.Helper()
	t.Logf("Slack shows:\n%s", m.Text())
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?is)" + pattern).MatchString(m.Text()) {
			t.Errorf("that message lacks %q", pattern)
		}
	}
}
