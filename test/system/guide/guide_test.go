//go:build full

package guide

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/ops/grammar"
	"alsbot/jobs/builtin"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

func TestMain(m *testing.M) {
	node.Main()
	hostbot.Main(m)
}

// These chapters need other servers than those of the README, so each has a test of its own.
const (
	alsChapter    = "docs/guide/als-and-stackato.md"
	stacksChapter = "docs/guide/update-stacks.md"
)

var chapterInReadme = regexp.MustCompile(`(?m)^\| \[\d+\. .*\]\((docs/.*\.md)\)`)

// The reader installs alsbot's package, runs setup, and follows each chapter on hosts with real systemd and PostgreSQL.
func TestTheGuide(t *testing.T) {
	t.Parallel()
	m := newTeam(t)
	r := m.reader()
	chapters := chapterInReadme.FindAllStringSubmatch(read(t, "README.md"), -1)
	if len(chapters) < 10 {
		t.Fatalf("the README lists %d chapters", len(chapters))
	}
	for _, chapter := range chapters {
		if page := chapter[1]; page != alsChapter && page != stacksChapter {
			r.follow(page)
			m.must(m.addToConfig("")) // No chapter relies on what another has added.
		}
	}
}

func TestTheStepsByHand(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	m := newTeam(t)
	m.machine.AddPrograms("age", "age")
	m.machine.Run("ln -s /opt/age/bin/age-keygen /usr/local/bin")
	m.reader().follow("docs/reference/by-hand.md")
}

func (m *team) reader() *reader {
	r := &reader{t: m.t, slack: m.slack, ann: ann, bob: bob, channels: []string{channel, m.slack.Direct(ann)}, ids: map[string]string{}}
	r.others = map[string]func(string) error{
		"console": func(block string) error { return m.console(r, block) },
		"yaml":    m.addToConfig,
		"meanwhile": func(name string) error {
			if events[name] == nil {
				return errors.New("there is no such event")
			}
			events[name](m)
			return nil
		},
	}
	return r
}

// console runs the commands of a block. Each has to succeed, and to print what the block shows below it, if it shows anything.
func (m *team) console(r *reader, block string) (differences error) {
	for _, c := range commandsOf(block) {
		output, err := m.typed(command{c.host, r.asTyped(c.line), c.output})
		if err != nil {
			return fmt.Errorf("%s: %w", c.line, err)
		}
		if c.output != "" && !r.shows(c.output, output) {
			differences = errors.Join(differences, fmt.Errorf("%w. %s prints:\n%s", errDiffers, c.line, output))
		}
		if c.line == "sudo systemctl enable --now alsbot" || c.line == "sudo alsbot reload" {
			m.awaitService()
		}
	}
	return differences
}

var answered = regexp.MustCompile(`(?m)^(.*\? (?:\[.*?\]|\(yes or no\))) ?(.*)$|^App-level token`)

// typed runs a command. setup gets a terminal, and the answers that the page shows.
func (m *team) typed(c command) (string, error) {
	if !strings.HasPrefix(c.line, "alsbot setup") {
		return m.run(c.host, c.line)
	}
	term := m.open(c.line)
	for _, question := range answered.FindAllStringSubmatch(c.output, -1) {
		if question[1] != "" {
			term.answer(question[1], question[2])
			continue
		}
		term.pasteTokens(appToken, botToken)
		m.says("/invite @alsbot")
		m.says(term.await(codeLine) + " @bob")
	}
	return regexp.MustCompile(codeLine).ReplaceAllString(term.ends(0), "/als setup wdjb-mjht"), nil
}

// run runs a command in Ann's login on the alsbot host, or on a server. Ann answers every question with yes.
func (m *team) run(host, line string) (string, error) {
	if host != "" {
		return m.server(host).Try(`runuser -l "$1" -c "$2" 2>&1`, hostbed.User, line)
	}
	if line == "alsbot serve" {
		line = `setsid alsbot serve >/dev/null 2>&1 & until [ -S alsbot.sock ]; do kill -0 $! || exit; sleep 0.1; done`
	}
	// The login UID is what tells alsbot who is behind sudo.
	return m.machine.Try(`echo "$(id -u ann)" >/proc/self/loginuid; echo yes | runuser -l ann -c "$1" 2>&1`, line)
}

// The chapter on ALS is true of the simulated cluster. Its table has only commands that alsbot understands.
func TestTheChapterOnALS(t *testing.T) {
	t.Parallel()
	s, err := scene.Start(scene.Options{Dir: shortDir(t), Profile: node.ALS13, Patience: longestStep})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	serve := exec.CommandContext(t.Context(), hostbot.Program(t), "serve", "--config", s.Config)
	if err := serve.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = serve.Wait() }) // The test's context kills alsbot, so its exit status says nothing.
	r := &reader{t: t, slack: s.Workspace, ann: scene.Ann, bob: scene.Bob, channels: []string{scene.Prod, scene.Approve},
		ids: map[string]string{}}
	if !r.await(func() bool { return s.Workspace.Sockets() > 0 }) {
		t.Fatal("alsbot hasn't connected")
	}
	r.follow(alsChapter)

	_, table, _ := strings.Cut(read(t, alsChapter), "| task | command |")
	table, _, _ = strings.Cut(table, "\n\n")
	commands := regexp.MustCompile("`([a-z]+ [^`]*)`").FindAllStringSubmatch(table, -1)
	if len(commands) < 20 {
		t.Errorf("the table has %d commands", len(commands))
	}
	for _, c := range commands {
		if _, err := grammar.Parse(c[1], builtin.Operations); err != nil {
			t.Errorf("%s: %v", c[1], err)
		}
	}
}

// shortDir returns a temporary directory in which the path of a socket isn't too long.
func shortDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "guide-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}
