package plainhosts

import (
	"os"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

func TestEachHostHasOneRowWithItsWorstProblem(t *testing.T) {
	bubble.Test(t, onlyHosts(""), func(t *testing.T, b *bubble.Bubble) {
		b.Ended(b.Say(scene.Ann, "status").Run, runs.Succeeded)
		b.Nodes.SetDown("web2", true)
		answer := b.Say(scene.Ann, "status")
		r := b.Ended(answer.Run, runs.Succeeded)
		text := b.See("1 of 3 hosts needs you").Text()
		matches(t, text, `❌ web2  unreachable: [^\n]*\n✅ web1  \w+\n✅ web3  \w+\n`)
		if strings.Contains(text, "succeeded") || answer.Text != "" {
			t.Errorf("the answer is %q, and the message:\n%s", answer.Text, text)
		}
		matches(t, r.Verdict.Report, `HOST +CHECK +STATE\nweb2 +contact +unreachable`) // Programs keep their table.
	})
}

func TestBackupsHasOneRowForEachThingAndNoticesALostFile(t *testing.T) {
	o := onlyHosts("")
	o.Config.Cluster = "backup: {sources: [{paths: [/srv/shop]}]}"
	bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
		b.Ended(b.Say(scene.Ann, "backup").Run, runs.Succeeded)
		b.Ended(b.Say(scene.Ann, "backup --skip web3").Run, runs.Succeeded)
		b.Ended(b.Say(scene.Ann, "backups").Run, runs.Succeeded)
		if text := b.See("No backup has a copy, and none is scheduled").Text(); strings.Count(text, "/srv/shop on") != 3 {
			t.Errorf("there aren't three rows:\n%s", text)
		}
		if err := os.RemoveAll(b.Nodes.Path("web3", "/var/backups/alsbot")); err != nil {
			t.Fatal(err)
		}
		b.Ended(b.Say(scene.Ann, "backups").Run, runs.Succeeded)
		matches(t, b.See("1 of 3 backups needs you").Text(), `❌ /srv/shop on web3  [^\n]*no good backup`)
		b.Ended(b.Say(scene.Ann, "backups --all").Run, runs.Succeeded)
		b.See(`(?s)5 backups, the newest first.*missing on its host`)
	})
}

func TestOnlyScheduleRunStandsForTheDailyReport(t *testing.T) {
	o := onlyHosts(`schedules: [{name: morning, cluster: web, cron: "0 8 * * *", command: daily}]`)
	bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
		b.Ended(b.Say(scene.Ann, "daily @web").Run, runs.Succeeded)
		if list := b.Say(scene.Ann, "schedule list").Text; strings.Contains(list, "succeeded") {
			t.Errorf("a typed report counts for the schedule: %s", list)
		}
		b.Ended(b.Say(scene.Ann, "schedule run morning").Run, runs.Succeeded)
		matches(t, b.Say(scene.Ann, "schedule list").Text, "succeeded at .*, by @ann")
	})
}

func TestAScheduledCheckWithBadNewsIsNotListedAsGood(t *testing.T) {
	o := onlyHosts(`schedules: [{name: check, cluster: web, cron: "0 8 * * *", command: status}]`)
	bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
		b.Nodes.SetDown("web2", true)
		b.Ended(b.Say(scene.Ann, "schedule run check").Run, runs.Succeeded)
		matches(t, b.Say(scene.Ann, "schedule list").Text, "⚠️ check .*with a warning")
	})
}

func TestAListOfFilesNamesTheBackupThatHasFailed(t *testing.T) {
	o := onlyHosts("")
	o.Config.Cluster = "backup: {sources: [{paths: [/srv/shop]}]}"
	bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
		b.Ended(b.Say(scene.Ann, "backup").Run, runs.Succeeded)
		if err := os.RemoveAll(b.Nodes.Path("web3", "/srv/shop")); err != nil {
			t.Fatal(err)
		}
		b.Ended(b.Say(scene.Ann, "backup").Run, runs.Failed)
		b.Ended(b.Say(scene.Ann, "backups --node web3").Run, runs.Succeeded)
		b.See(`(?s)the newest first.*Failed or suspect last time: /srv/shop on web3`)
	})
}
