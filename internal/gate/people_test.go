package gate_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

var withGlass = bubble.Config{More: "approval: {break_glass: [restart]}"}

const forcedRestart = `restart router --break-glass --reason "it hangs"`

func refused(t *testing.T, ans bubble.Answer, why string) {
	t.Helper()
	if ans.Run != "" || !strings.Contains(ans.Text, why) {
		t.Errorf("run %q, and the answer %q lacks %q", ans.Run, ans.Text, why)
	}
}

func TestBrokenGlassEndsTheOpenRequest(t *testing.T) {
	for _, pressed := range []bool{true, false} {
		bubble.Test(t, bubble.Options{Config: withGlass}, func(t *testing.T, b *bubble.Bubble) {
			first := b.Say(scene.Ann, "restart router").Run
			b.Sleep(5 * time.Minute)
			forced := b.Ended(b.Say(scene.Ann, forcedRestart).Run, runs.Succeeded)
			if pressed {
				b.Press(scene.Bob, "Approve", first)
			}
			says(t, b.Ended(first, runs.Void), forced.ID)
			called(t, b, 1, "restart")
		})
	}
}

func TestTwoTimesAreTwoActs(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		ids := requestAll(t, b, "", "restart router"+atNight, "restart router"+atNight, `restart router --at "Wed 02:00"`)
		if list := b.Say(scene.Ann, "approvals").Text; strings.Count(list, "run "+ids[0]+" will do the same") != 1 {
			t.Error(list)
		}
		b.SleepUntil(night.Add(25 * time.Hour))
		ranInOrder(t, b, ids[0], ids[2])
		says(t, b.Ended(ids[1], runs.Void), ids[0])
	})
}

func TestADuplicateThatWillNotStartDisplacesNoRun(t *testing.T) {
	bubble.Test(t, bubble.Options{Config: withGlass}, func(t *testing.T, b *bubble.Bubble) {
		overtaken := request(t, b, "restart router"+atNight)
		b.Sleep(time.Minute)
		b.Ended(b.Say(scene.Ann, forcedRestart).Run, runs.Succeeded)
		b.Sleep(time.Minute)
		again := request(t, b, "restart router"+atNight)
		if list := b.Say(scene.Ann, "approvals").Text; strings.Contains(list, "will do the same") {
			t.Error(list)
		}
		b.SleepUntil(night)
		b.Ended(overtaken, runs.Void)
		b.Ended(again, runs.Succeeded)
	})
}

func TestRightsAreLookedUpBeforeEveryStart(t *testing.T) {
	bubble.Test(t, bubble.Options{Config: withGlass}, func(t *testing.T, b *bubble.Bubble) {
		later := request(t, b, "restart dea"+atNight)
		for _, command := range []string{forcedRestart, "maintenance on"} {
			b.Say(scene.Ann, "whoami") // This puts her access into the cache.
			b.SetGroup("S0OPS", scene.Dan)
			says(t, b.Ended(b.Say(scene.Ann, command).Run, runs.Void), "@ann no longer has operator access")
			b.SetGroup("S0OPS", scene.Ann)
			b.Sleep(time.Hour)
		}
		b.SetGroup("S0LEADS", scene.Cat)
		b.SleepUntil(night)
		says(t, b.Ended(later, runs.Void), "@bob no longer has approver access")
		called(t, b, 0, "restart")
	})
}

func TestAWindowBindsAllButBrokenGlass(t *testing.T) {
	sweep.Slow(t)
	config := bubble.Config{Cluster: `windows: ["Thu 02:00-03:00"]`, More: "approval: {effects: [destroy], break_glass: [restart]}"}
	bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
		refused(t, b.Say(scene.Ann, "restart dea"+atNight), "outside the maintenance windows")
		waits := request(t, b, "restart dea")
		b.Ended(b.Say(scene.Ann, forcedRestart).Run, runs.Succeeded)
		opens := night.Add(48 * time.Hour)
		b.SleepUntil(opens)
		if r := b.Ended(waits, runs.Succeeded); !r.Started.Equal(opens) {
			t.Errorf("the run started at %s", r.Started)
		}
	})
}

func TestByDefaultNobodyBreaksGlass(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		refused(t, b.Say(scene.Ann, forcedRestart), "approval.break_glass")
	})
}

func TestAFreezeDuringAHookWithholdsTheCommand(t *testing.T) {
	config := bubble.Config{More: `hooks: [{around: restart, before: [{name: drain, run: [kato, version]}]}]`}
	bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, "restart router").Run
		b.See("Approve")
		b.Nodes.Takes(time.Minute, "version") // The checks call this too.
		b.Press(scene.Bob, "Approve", id)
		for b.Run(id).State == runs.Awaiting || b.Run(id).State == runs.Queued {
			b.Sleep(time.Second)
		}
		b.Do(`freeze --until "in 3 days" --reason "incident"`)
		says(t, b.Ended(id, runs.Failed), "is frozen")
		called(t, b, 0, "restart")
	})
}

func TestAProcedureThatProducesAFileIsABackup(t *testing.T) {
	file := t.TempDir() + "/db-{RUN}.dump"
	config := bubble.Config{More: `procedures:
  - name: db dump
    summary: dump the database
    effect: change
    steps: [{name: write it, run: [sh, -c, 'echo TABLE >"$1"', dump, "` + file + `"], produces: "` + file + `"}]
    verify: [{name: list it, run: ["true"]}]
  - {name: db tidy, summary: tidy the database, effect: change, steps: [{name: tidy it, run: ["true"]}]}`}
	bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
		b.Do(`freeze --until "in 3 days" --allow-backups --reason "closing"`)
		refused(t, b.Say(scene.Ann, "db tidy"), "is frozen")
		b.Ended(request(t, b, "db dump"), runs.Succeeded)
	})
}
