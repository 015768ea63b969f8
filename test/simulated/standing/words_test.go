package standing

import (
	"fmt"
	"os"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// shown types a command, and returns the text of its run's message.
func (m team) shown(command string, want runs.State) string {
	m.t.Helper()
	return m.See(m.do(command, want).ID).Text()
}

func TestMessagesAboutBackupsSayWhatIsTheCase(t *testing.T) {
	sweep.Slow(t)
	keys := fmt.Sprintf("encrypt: false, fetch: %q, sources: [{paths: /srv/shop}, {postgresql: all, on: web1}]", t.TempDir())
	play(t, site(2, keys, ""), func(m team) {
		m.must(m.Web.SetDatabase("web1", "blog", nil))
		m.do("backup", runs.Succeeded)
		if told := m.Slack.Ephemerals(scene.Ann, scene.Prod); len(told) > 0 {
			t.Errorf("the backup has an answer beside its message: %s", told[0].Text())
		}
		m.matches(m.shown("backups --of files", runs.Succeeded), `^⚠️ There is no backup of "files"\.`)
		m.matches(m.shown("restore latest --of blog", runs.Failed), "he only backup of blog has no tables")

		unclear := m.do("restore latest --of /srv/shop", runs.Failed)
		m.matches(m.See(unclear.ID).Text(), "(?s)2 hosts have a backup of /srv/shop.*Choose the host")
		m.do("plan "+unclear.Next.Offers[0], runs.Succeeded)

		for _, b := range m.recorded() {
			if b.Node == "web1" {
				m.must(os.Remove(b.Path))
			}
		}
		m.matches(m.shown("backups --all", runs.Succeeded), `(?s)^⚠️.*backups are gone from web1\. Their copies remain\.`)
	})
}

func TestANewClusterSaysHowToCheckIt(t *testing.T) {
	play(t, site(1, "", ""), func(m team) {
		m.matches(m.Say(scene.Ann, "clusters").Text, "not checked yet: type status @web")
		m.do("status @web", runs.Succeeded)
		m.matches(m.Say(scene.Ann, "clusters").Text, "health updates not read yet")
	})
}
