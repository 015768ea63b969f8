package problems

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/present/runjson"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/troubles"
)

// playWithShop runs a test on a team whose host web1 has a stack with a backup. The edits change the config further.
func playWithShop(t *testing.T, edits []string, test func(m team)) {
	t.Helper()
	sweep.Slow(t)
	t.Parallel()

	edits = append(edits, `\{postgresql: all, on: db1\}, \{paths: \[/etc\]\}`, "{compose: all, on: web1}",
		`.*name: (rehearsal|staging, cluster|weekly).*\n`, "", `(?m)^schedules:\n`, "$0"+troubles.ImagesSchedule)
	troubles.Play(t, troubles.Options{Watch: "3h", Edits: edits}, func(t *testing.T, all *troubles.Team) {
		all.Must(all.Web.DropDatabase("db1", "shop"))
		all.StartShop()
		test(team{all, t})
	})
}

// change requests a change, has it approved, and returns its run once that has ended.
func (m team) change(command string, want runs.State) runs.Run {
	m.t.Helper()
	id := m.Do(command).Run
	m.Sleep(time.Minute)
	m.approveAll()
	m.Sleep(20 * time.Minute)
	return m.Ended(id, want)
}

func TestTheReportFollowsAnImageThroughItsUpdateAndUndo(t *testing.T) {
	playWithShop(t, nil, func(m team) {
		m.morningSays("all is well", "Images: 1 stack up to date")

		m.PublishShop(node.Image{Version: "2"})
		m.Do("stacks status @all")
		m.Sleep(time.Minute)
		m.lists("cluster:image:shop", "noted")
		m.contains("Home", m.Home(scene.Ann), "Images: new for shop")

		update := m.change("stacks update @production", runs.Succeeded)
		images := runjson.Of(update).Verdict.Data.Images
		if len(images.Changes) != 1 || !images.Changes[0].Passed || images.Changes[0].To != images.Hosts[0].Services[0].Digest {
			m.t.Errorf("the JSON has %+v", images)
		}
		m.morningSays("all is well", "Images: updated shop", "shop/app 1 → 2")

		undo := "stacks undo " + update.ID
		m.contains("`undo`", m.Do("undo @production").Text, undo)
		m.contains("`stacks undo`", m.Do("stacks undo @production").Text, undo)
		m.change(undo+" @production", runs.Succeeded)
		if text := m.Do("undo @production").Text; strings.Contains(text, undo) {
			m.t.Errorf("`undo` offers the undo again: %s", text)
		}

		for _, r := range m.RunsSince(update.Asked) {
			if installed := r.Installations(); strings.HasPrefix(r.Text, "stacks u") && len(installed) != 1 {
				m.t.Errorf("%s has installed %+v", r.Text, installed)
			}
		}
		m.contains("the audit log", fmt.Sprint(m.Do("audit "+update.ID)), "1 image on web1")
		m.VerifyAudit()
	})
}

func TestAnImageThatWasUndoneByItselfNeedsNobody(t *testing.T) {
	schedule := `  - {name: stacks, cluster: production, cron: "0 4 * * *", command: stacks update, report: daily}` + "\n"
	playWithShop(t, []string{`(?m)^schedules:\n`, "$0" + schedule}, func(m team) {
		began := time.Now()
		m.PublishShop(node.Image{Version: "2", Crashes: true})
		m.morningSays("all is well", "That needs nothing more", "new for shop, but held back")
		m.hears(began, "was undone")
		m.lists("cluster:image:shop", "on plan")
		m.contains("`acknowledge`", m.Do("acknowledge "+m.last("stacks").ID).Text, "stays held back")

		m.PublishShop(node.Image{Version: "3"})
		m.Do("stacks status @production")
		m.Sleep(time.Minute)
		m.contains("Home", m.Home(scene.Ann), "going out on Tuesday")
	})
}

func TestEachScreenLeadsWithTheRepairOfImages(t *testing.T) {
	playWithShop(t, []string{", on_failure: undo", ""}, func(m team) {
		m.Morning()
		leadsWith := func(repair, button string) {
			m.t.Helper()
			report := m.Morning()
			status := m.jsonOf("status @production")
			m.t.Logf("%s\n%s\n%+v\n%s", m.reportOf(report), status.Verdict.Summary, m.problems(), m.Home(scene.Ann))

			m.contains("the report's first button", report.Next.Offers[0], repair)
			m.contains("the first command of `status`", status.Next.Commands[0], repair)
			m.contains("the first problem", m.problems()[0].next, repair)
			m.contains("Home", m.Home(scene.Ann), button)
		}

		m.PublishShop(node.Image{Version: "2", Crashes: true, Schema: 2})
		update := m.change("stacks update @production", runs.Failed)
		leadsWith("stacks undo "+update.ID, "Undo shop on web1")

		m.change(m.problems()[0].next, runs.Failed)
		leadsWith("--replace", "Destructive: restore the backup")
	})
}

func TestOnlySchedulesAskARegistry(t *testing.T) {
	playWithShop(t, nil, func(m team) {
		began := time.Now()
		m.Must(m.Web.Fault("registry", "down"))
		m.morningSays("not everything could be checked", "Images: unknown for shop")
		m.Morning()
		m.hears(began)

		m.morningSays("needs you", "Images: unknown for shop")
		m.Sleep(3 * time.Hour)
		m.hears(began, "are unknown")
		m.contains("the first problem", fmt.Sprint(m.problems()[0]), "needs you cluster:images:registry.example")

		asked, err := m.Web.RegistryRequests("ask")
		m.Must(err)
		if len(asked) != 3 {
			m.t.Errorf("three scheduled runs have asked %d times", len(asked))
		}
	})
}
