//go:build full

package guide

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/ops/stacks"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

const (
	wikiTag   = "wiki:2"
	wikiStack = "services:\n  app: {image: %q, restart: always, volumes: [data:/data]}\nvolumes: {data: {}}\n"
)

// wikiTeam is a team whose staging host and production host run the stack wiki, with an image from a registry of the test.
type wikiTeam struct {
	*team
	registry *hostbed.Registry
	wiki     hostbed.Stack // wiki is the stack on web1.
	aliases  map[string]string
}

func newWikiTeam(t *testing.T) *wikiTeam {
	t.Helper()
	m := &wikiTeam{team: teamOn(t, hostbed.NewContainers, []string{"stage1", "web1"})}
	m.machine.Run("systemctl disable --now docker.socket docker.service containerd.service")
	m.script("sudo apt install ./alsbot_*.deb", 0)

	m.registry = m.NewRegistry()
	m.aliases = map[string]string{m.registry.Address: "registry.example.com"}
	m.registry.Publish(wikiTag, hostbed.Image{Version: "2.3"})

	compose := fmt.Sprintf(wikiStack, m.registry.Name(wikiTag))
	for _, name := range []string{"stage1", "web1"} {
		m.server(name).AddComposeProgram("2.26")
		m.wiki = m.server(name).StartStack("root", "wiki", compose)
	}
	return m
}

// happen carries out an event of the chapter.
func (m *wikiTeam) happen(event string) error {
	switch event {
	case "wiki 2.4 is published":
		digest := m.registry.Publish(wikiTag, hostbed.Image{Version: "2.4"})
		m.aliases[stacks.Short(digest)] = "5d1c07be93a4"
	case "wiki 2.5 is published, and can't start":
		m.registry.Publish(wikiTag, hostbed.Image{Version: "2.5", Script: "echo 'unknown setting: theme'; exit 1"})
	case "web1 serves wiki 2.4":
		served, err := m.wiki.Served("app")
		if err != nil {
			return err
		}
		if served != "2.4" {
			return fmt.Errorf("web1 serves %q", served)
		}
	default:
		return errors.New("there is no such event")
	}
	return nil
}

// setUp runs the first setup, which has to schedule the check of the images and no update.
func (m *wikiTeam) setUp() {
	term := m.open("alsbot setup stage1 web1 --staging stage1 --copies /mnt/nas/alsbot --no-encrypt --slack")
	term.answer("need no backup", "")
	term.answer("When should alsbot patch", "Thu 03:00")
	term.answer("When should alsbot update the stacks", "")
	term.pasteTokens(appToken, botToken)
	m.says("/invite @alsbot")
	m.says(term.await(codeLine) + " @bob")
	term.await("updates stacks only when somebody requests it")
	term.answer("Go ahead", "yes")
	term.ends(0, "Runs next", "stacks status @production", "To do", "--update-stacks")
	m.awaitService()

	if config := m.machine.Run("cat /etc/alsbot/config.yaml"); strings.Contains(config, "stacks update") {
		m.t.Fatalf("setup has scheduled an update that nobody chose:\n%s", config)
	}
}

func TestTheChapterOnStacks(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	m := newWikiTeam(t)
	m.setUp()
	m.script("sudo alsbot schedule run images", 0, "1 stack is up to date")

	// The config of an earlier release lacks the checks, and a call without flags adds them.
	m.machine.Run(`sed -i '/stacks status/d' /etc/alsbot/config.yaml`)
	m.script("sudo -u alsbot alsbot check", 0, "no schedule looks for new images")
	opened := m.slack.Opened()
	term := m.open("alsbot setup")
	term.await("new images of the stacks of @staging and @production")
	term.answer("Go ahead", "yes")
	term.ends(0)
	m.await("alsbot to connect again", func() bool { return m.slack.Opened() > opened })
	m.awaitService()

	r := m.reader()
	r.aliases = m.aliases
	r.others["meanwhile"] = m.happen
	r.follow(stacksChapter)

	if said := m.script("sudo -u alsbot alsbot check", 0, "stacks update --tested-on staging"); strings.Contains(said, "update-stacks.md") {
		t.Errorf("a schedule for stacks is missing:\n%s", said)
	}
}
