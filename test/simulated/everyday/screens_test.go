package everyday

import (
	"os"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

const day = 24 * time.Hour

func TestHomeHasARowForEachHostAndTheWorstFirst(t *testing.T) {
	sweep.Slow(t)
	play(t, ", approval: {effects: []}", func(m team) {
		m.offer("web1 web2", fix("curl"))
		m.read("os patch --node web1")
		m.read("backup @production")
		m.read("os status")
		m.read("status")
		m.must(m.Web.StopService("web2", "nginx"))
		for range 2 {
			m.Sleep(6 * time.Minute)
			m.ask(scene.Ann, "status @production")
		}
		m.Sleep(time.Minute)
		m.matches(m.Home(scene.Dan), `❌ web2 +nginx failed · 1 fix is waiting · backup [^\n]*\n✅ web1 +works · patched [^\n]* · backup `)
	})
}

func TestBackupsShowsTheLastNights(t *testing.T) {
	sweep.Slow(t)
	play(t, "", func(m team) {
		shop := m.Web.Path("web3", "/srv/shop")
		for _, night := range "✓✗·✓" {
			m.Sleep(day)
			switch night {
			case '✓':
				m.read("backup @staging")
			case '✗':
				m.must(os.Rename(shop, shop+".away"))
				m.Ended(m.ask(scene.Ann, "backup @staging"), runs.Failed)
				m.must(os.Rename(shop+".away", shop))
			}
		}
		m.matches(m.read("backups @staging"), `/srv/shop on web3  ·{10}✓✗·✓ .*Last 14 nights`)
	})
}

func TestBackupsOfALSShowsTheLastNights(t *testing.T) {
	t.Parallel()
	playWith(t, bubble.Options{}, func(m team) {
		m.read("export cluster")
		m.Sleep(2 * day)
		m.read("export cluster")
		m.matches(m.read("backups"), `·{11}✓·✓`)
	})
}

func TestRunsAndHelpLeadWithWhatPeopleLookFor(t *testing.T) {
	play(t, "", func(m team) {
		m.read("restart nginx --node web3")
		m.matches(m.Say(scene.Ann, "runs").Text, `\n✅ restart nginx --node web3 @staging  succeeded`)
		help := m.Say(scene.Ann, "help").Text
		m.matches(help, `\nstatus .*\nos patch .*\nrestore .*\nruns `)
		if m.lacks(help, "freeze|kato"); strings.Count(help, "\n") > 16 {
			t.Errorf("the help is long:\n%s", help)
		}
		m.matches(m.Say(scene.Ann, "help all").Text, "freeze")
	})
}

func TestStatusOfOneHostHasItsDetails(t *testing.T) {
	play(t, "", func(m team) {
		m.offer("web1", fix("curl"))
		m.read("os status")
		m.read("backup @production")
		m.Web.SetDown("web2", true)
		text := m.read("status --node web1")
		m.matches(text, `web1  works.*Running  nginx.*Disks  / is \d+ % full.*Updates  1 fix is waiting.*Backup  \d+ \w+ old`)
		m.lacks(text, "web2")
	})
}

func TestHomeTellsWhichHostsAreKnownToWork(t *testing.T) {
	play(t, "", func(m team) {
		m.matches(m.Home(scene.Dan), `❓ web1 +not known to work`)
		m.Web.SetDown("web2", true)
		m.read("status")
		m.matches(m.Home(scene.Dan), `❌ web2 +is unreachable\n✅ web1 +works`)

		grown := func(b *bubble.Bubble) string { return cluster(b, "staging", "", "web3", "web2") }
		m.Reload(bubble.Config{Clusters: grown, More: "watch: {every: 0}"})
		m.lacks(m.Home(scene.Dan), `✅ web2`)
	})
}
