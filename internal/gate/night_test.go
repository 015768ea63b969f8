package gate_test

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// These tests hold the gate's rules in a whole alsbot, as people meet them.

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

// night is 02:00 after bubble.Monday, and atNight the flag for that time.
var night = bubble.Monday.Add(17 * time.Hour)

const atNight = ` --at "tomorrow 02:00"`

// request has ann request a command, and bob approve it if it needs that.
func request(t *testing.T, b *bubble.Bubble, command string) string {
	t.Helper()
	ans := b.Say(scene.Ann, command)
	if ans.Run == "" {
		t.Fatalf("%s: %s", command, ans.Text)
	}
	b.Sleep(10 * time.Second)
	if b.Run(ans.Run).State == runs.Awaiting {
		_, err := b.Engine().Decide(t.Context(), ans.Run, true, "", runs.Principal{Source: runs.FromSlack, ID: scene.Bob})
		must(t, err)
		b.Sleep(10 * time.Second)
	}
	return ans.Run
}

func requestAll(t *testing.T, b *bubble.Bubble, flag string, commands ...string) (ids []string) {
	t.Helper()
	for _, command := range commands {
		ids = append(ids, request(t, b, command+flag))
	}
	return ids
}

// ranInOrder fails the test unless each run has succeeded, and began after the one before it had ended.
func ranInOrder(t *testing.T, b *bubble.Bubble, ids ...string) {
	t.Helper()
	var before runs.Run
	for _, id := range ids {
		r := b.Ended(id, runs.Succeeded)
		if r.Started.IsZero() || r.Started.Before(before.Ended) {
			t.Errorf("%s started at %s, and %s ended at %s", r.Text, r.Started, before.Text, before.Ended)
		}
		before = r
	}
}

func called(t *testing.T, b *bubble.Bubble, want int, words ...string) {
	t.Helper()
	if calls, err := b.Nodes.Called(words...); err != nil || len(calls) != want {
		t.Errorf("kato %s was called %d times, not %d (%v)", words, len(calls), want, err)
	}
}

func says(t *testing.T, r runs.Run, text string) {
	t.Helper()
	if !strings.Contains(r.Why(), text) {
		t.Errorf("%s is %s: %q lacks %q", r.Text, r.State, r.Why(), text)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// slowly gives every change a duration, so that the order of runs shows in their times.
func slowly(b *bubble.Bubble) {
	b.Nodes.Takes(10*time.Second, "config", "set")
	b.Nodes.Takes(45*time.Minute, "data", "export")
	b.Nodes.Takes(4*time.Minute, "patch", "install")
}

var plannedNight = []string{"maintenance on", "export cluster", "patch install", "maintenance off"}

func TestAPlannedNightRunsInOrder(t *testing.T) {
	sweep.Slow(t)
	for name, late := range map[string]time.Duration{"on time": 0, "after a stop": 9 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
				slowly(b)
				ids := requestAll(t, b, atNight, plannedNight...)
				if late > 0 {
					b.Stop()
					b.SleepUntil(night.Add(late))
					b.Start()
				}
				b.SleepUntil(night.Add(2 * time.Hour))
				ranInOrder(t, b, ids...)
			})
		})
	}
}

func TestEarlierTimesComeFirstAfterAStop(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		slowly(b)
		off, on := request(t, b, `maintenance off --at "tomorrow 02:05"`), request(t, b, "maintenance on"+atNight)
		b.Stop()
		b.SleepUntil(night.Add(6 * time.Minute))
		b.Start()
		ranInOrder(t, b, on, off)
	})
}

func TestAFailedBackupStopsThePatchAndNotTheEndOfMaintenance(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		slowly(b)
		ids := requestAll(t, b, atNight, plannedNight...)
		must(t, b.Nodes.Fault("export", "nofile"))
		b.SleepUntil(night.Add(2 * time.Hour))
		b.Ended(ids[1], runs.Failed)
		says(t, b.Ended(ids[2], runs.Void), "run "+ids[1])
		b.See("patch install.*didn.t start: run " + ids[1] + ".*came before it and failed")
		ranInOrder(t, b, ids[0], ids[3])
		called(t, b, 0, "patch", "install")
	})
}

func TestAPatchWaitsSixHoursForItsBackupAtMost(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		b.Nodes.Takes(390*time.Minute, "data", "export")
		ids := requestAll(t, b, atNight, plannedNight...)
		b.SleepUntil(night.Add(7 * time.Hour))
		says(t, b.Ended(ids[2], runs.Expired), "hadn't ended 6 hours after")
		ranInOrder(t, b, ids[1], ids[3])
	})
}

func TestAPatchWaitsTwoHoursForOtherRunsAtMost(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		b.Nodes.Takes(150*time.Minute, "data", "export")
		ids := requestAll(t, b, atNight, "patch install")
		b.SleepUntil(night.Add(-time.Minute))
		b.Do("export cluster @prod")
		b.SleepUntil(night.Add(3 * time.Hour))
		says(t, b.Ended(ids[0], runs.Expired), "within 2 hours")
	})
}

// The schedules have different cron lines, so that each has a timer of its own.
func TestSchedulesOfOneMomentRunInTheOrderOfTheConfig(t *testing.T) {
	sweep.Slow(t)
	config := bubble.Config{More: `schedules:
  - {name: z, cluster: prod, cron: "0 2 * * *", command: maintenance on, catch_up: 6h}
  - {name: y, cluster: prod, cron: "0 2 * * 2", command: export cluster, catch_up: 6h}
  - {name: x, cluster: prod, cron: "0 2 12 * *", command: patch install, catch_up: 6h}
  - {name: w, cluster: prod, cron: "0 2 * 1 *", command: maintenance off, catch_up: 6h}`}
	for name, late := range map[string]time.Duration{"on time": 0, "caught up on": time.Hour} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
				slowly(b)
				if late > 0 {
					b.Stop()
					b.SleepUntil(night.Add(late))
					b.Start()
				}
				b.SleepUntil(night.Add(3 * time.Hour))
				ranInOrder(t, b, runOf(t, b, "z"), runOf(t, b, "y"), runOf(t, b, "x"), runOf(t, b, "w"))
			})
		})
	}
}

// runOf returns the newest run of a schedule.
func runOf(t *testing.T, b *bubble.Bubble, schedule string) string {
	t.Helper()
	all := b.Runs()
	i := slices.IndexFunc(all, func(r runs.Run) bool { return r.By.ID == schedule })
	if i < 0 {
		t.Fatalf("schedule %s has no run:\n%s", schedule, b.Transcript())
	}
	return all[i].ID
}

func TestAPlannedOutageEnds(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		stop, start := request(t, b, "stop mysql"+atNight), b.Say(scene.Ann, `start mysql --at "tomorrow 04:00"`).Run
		b.See("Start mysql.*Approve")
		b.Press(scene.Bob, "Approve", start)
		b.SleepUntil(night.Add(3 * time.Hour))
		ranInOrder(t, b, stop, start)
		called(t, b, 1, "start", "mysql")
	})
}

func TestNothingToDoIsDecidedWhenARunIsDue(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		ids := requestAll(t, b, atNight, "maintenance on", "restart router")
		b.Ended(request(t, b, "maintenance on"), runs.Succeeded)
		b.SleepUntil(night)
		if r := b.Ended(ids[0], runs.Succeeded); !strings.HasPrefix(r.Verdict.Summary, "Nothing to do") {
			t.Error(r.Verdict.Summary)
		}
		b.Ended(ids[1], runs.Succeeded)
	})
}

// Nobody can approve a patch that doesn't exist yet.
func TestWorkThatAppearsLaterNeedsItsOwnApproval(t *testing.T) {
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		b.Ended(request(t, b, "patch install"), runs.Succeeded)
		id := request(t, b, "patch install"+atNight)
		must(t, b.Nodes.Publish(node.Patch{Name: "late-fix", Severity: "required", Roles: []string{"router"}}))
		b.SleepUntil(night.Add(5 * time.Minute))
		b.See("late-fix.*Approve")
		called(t, b, 1, "patch", "install")
		b.Press(scene.Bob, "Approve", id)
		b.Ended(id, runs.Succeeded)
	})
}

func TestAnUpgradeNeedsTheWayBackThatItsApproverSaw(t *testing.T) {
	sweep.Nightly(t)
	const nightly = `schedules: [{name: nightly, cluster: prod, cron: "0 3 * * *", command: export cluster}]`
	for schedules, want := range map[string]runs.State{"": runs.Void, nightly: runs.Succeeded} {
		bubble.Test(t, bubble.Options{Config: bubble.Config{More: schedules}}, func(t *testing.T, b *bubble.Bubble) {
			b.Ended(request(t, b, "export cluster"), runs.Succeeded)
			id := request(t, b, `upgrade cluster --at "in 6 days"`)
			b.Sleep(6 * 24 * time.Hour)
			if r := b.Ended(id, want); want == runs.Void {
				says(t, r, "more than the limit")
			}
		})
	}
}
