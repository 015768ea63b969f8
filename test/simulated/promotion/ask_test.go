package promotion

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/store"
)

const day = 24 * time.Hour

// tonight is the first time of the schedules in this file. They ask two hours before.
var tonight = bubble.Monday.Truncate(day).Add(12 * time.Hour)

// asking returns a schedule on @prod that asks for approval.
func asking(name, command string) string {
	return fmt.Sprintf("  - {name: %s, cluster: prod, cron: \"0 12 * * *\", command: %s, ask: 2h}\n", name, command)
}

var patching = asking("patches", "patch install")

func scheduled(lines string) bubble.Config {
	return bubble.Config{More: "watch: {every: 0}\nschedules:\n" + lines}
}

func withSchedules(t *testing.T, lines string, test func(team)) {
	t.Helper()
	withTeam(t, bubble.Options{Config: scheduled(lines)}, test)
}

// runsOf returns the runs of a schedule, the oldest first.
func (m team) runsOf(schedule string) []runs.Run {
	all := slices.DeleteFunc(m.Runs(), func(r runs.Run) bool { return r.By.ID != schedule })
	slices.SortFunc(all, func(a, b runs.Run) int { return a.Slot.Compare(b.Slot) })
	return all
}

// at waits for a time, and checks the states of all runs of a schedule. It returns the ID of the last.
func (m team) at(when time.Time, schedule string, want ...runs.State) (id string) {
	m.t.Helper()
	m.SleepUntil(when)
	var got []runs.State
	for _, r := range m.runsOf(schedule) {
		got, id = append(got, r.State), r.ID
	}
	if !slices.Equal(got, want) {
		m.t.Fatalf("at %s, the runs of %s are %q, and should be %q:\n%s", time.Now(), schedule, got, want, m.Transcript())
	}
	return id
}

var afterAsking, afterRunning = tonight.Add(-110 * time.Minute), tonight.Add(30 * time.Minute)

func (m team) approveRequestOf(schedule string) {
	m.t.Helper()
	m.Press(scene.Bob, "Approve", "run "+m.at(afterAsking, schedule, runs.Awaiting))
	m.Sleep(time.Minute)
}

func TestATimeIsAskedOnceAndRunsOnce(t *testing.T) {
	const lines = "approval: {quorum: 2}\n"
	withSchedules(t, patching+lines, func(m team) {
		m.at(tonight.Add(-121*time.Minute), "patches")
		m.approveRequestOf("patches")
		m.Stop()
		m.Start()
		m.Reload(scheduled(patching + lines))
		id := m.at(tonight.Add(-time.Minute), "patches", runs.Awaiting)
		if n := strings.Count(m.Transcript(), "Still waiting for approval"); n != 1 {
			t.Errorf("the approvers were reminded %d times:\n%s", n, m.Transcript())
		}
		m.Press(scene.Cat, "Approve", "run "+id)
		m.at(tonight.Add(-time.Second), "patches", runs.Queued)
		m.has("")
		m.Stop()
		m.Sleep(5 * time.Minute)
		m.Start()
		m.at(afterRunning, "patches", runs.Succeeded)
		m.has("one two")

		id = m.at(afterAsking.Add(day), "patches", runs.Succeeded, runs.Succeeded)
		m.says(m.Run(id).Verdict.Summary, "Nothing to do")
		m.offer(m.Nodes, "one", "two", "three")
		m.at(afterRunning.Add(day), "patches", runs.Succeeded, runs.Succeeded)
		m.has("one two")
		m.VerifyAudit()
	})
}

func TestWithoutApprovalTheTimeIsMissed(t *testing.T) {
	withSchedules(t, patching+"approval: {effects: [destroy]}", func(m team) {
		m.Stop()
		m.SleepUntil(tonight.Add(-time.Hour))
		m.Start()
		m.at(tonight.Add(-59*time.Minute), "patches", runs.Awaiting)
		m.at(tonight.Add(time.Minute), "patches", runs.Expired)
		m.See("patches missed its run.*wasn't approved in time")

		m.Stop()
		m.SleepUntil(tonight.Add(day + time.Second))
		m.Start()
		m.at(afterRunning.Add(day), "patches", runs.Expired)
		m.See("patches missed its run.*couldn't request approval")
		m.has("")
	})
}

func TestAnApprovedRequestIsWithdrawnWithItsSchedule(t *testing.T) {
	sweep.Slow(t)
	edit := func(old, now string) func(team) {
		return func(m team) { m.Reload(scheduled(strings.Replace(patching, old, now, 1))) }
	}
	for name, withdraw := range map[string]func(team){
		"pause": func(m team) {
			m.Say(scene.Ann, "schedule pause patches")
			m.Say(scene.Ann, "schedule resume patches")
		},
		"removal":         edit(patching, ""),
		"another command": edit("install", "install one"),
		"another time":    edit("0 12", "0 20"),
		"no ask":          edit(", ask: 2h", ""),
	} {
		t.Run(name, func(t *testing.T) {
			withSchedules(t, patching, func(m team) {
				m.approveRequestOf("patches")
				withdraw(m)
				m.at(time.Now().Add(time.Second), "patches", runs.Cancelled)
				m.at(afterRunning, "patches", runs.Cancelled)
				m.has("")
				m.VerifyAudit()
			})
		})
	}
}

func TestNobodyIsAskedForATimeInAFreeze(t *testing.T) {
	withSchedules(t, patching, func(m team) {
		const freeze = `freeze --until Sunday --reason audit @prod`
		m.Say(scene.Ann, freeze)
		m.at(afterAsking, "patches")
		m.Say(scene.Ann, "unfreeze @prod")
		m.Sleep(time.Minute)
		m.approveRequestOf("patches")
		m.Say(scene.Ann, freeze)
		m.at(afterRunning, "patches", runs.Void)
		m.has("")
	})
}

func TestAnApprovedRequestFollowsTheBackupOfItsNight(t *testing.T) {
	sweep.Slow(t)
	withSchedules(t, "  - {name: backup, cluster: prod, cron: \"0 12 * * *\", command: export cluster}\n"+patching, func(m team) {
		m.approveRequestOf("patches")
		m.must(m.Nodes.Fault("exit", "1:data export"))
		m.at(afterRunning, "patches", runs.Void)

		// On the second day the request is retried, and alsbot is down at its time.
		first := m.at(afterAsking.Add(day), "patches", runs.Void, runs.Awaiting)
		m.Say(scene.Ann, "cancel "+first)
		again, _ := m.request("retry " + first)
		m.refused("retry "+first, "has already asked again")
		m.SleepUntil(tonight.Add(day - 5*time.Minute))
		m.Press(scene.Bob, "Approve", "run "+again)
		m.Sleep(time.Minute)
		m.Stop()
		m.Sleep(7 * time.Minute)
		m.Start()
		m.at(afterRunning.Add(day), "backup", runs.Failed, runs.Failed)
		m.says(m.Ended(again, runs.Void).Why(), "export cluster.*came before it and failed")
		m.VerifyAudit()
		m.has("")
	})
}

func TestANightDoesNotBeginWhatNobodyLetsItEnd(t *testing.T) {
	withSchedules(t, asking("begin", "maintenance on")+asking("end", "maintenance off"), func(m team) {
		m.approveRequestOf("begin")
		m.at(afterRunning, "end", runs.Expired)
		m.at(afterRunning, "begin", runs.Void)

		m.SleepUntil(afterAsking.Add(day))
		m.Press(scene.Bob, "Approve", "schedule begin")
		m.Press(scene.Bob, "Approve", "schedule end")
		m.Say(scene.Ann, "schedule pause end")
		m.at(afterRunning.Add(day), "begin", runs.Void, runs.Void)
	})
}

func TestAClusterFollowsOneThatHadNothingToDo(t *testing.T) {
	withSchedules(t, strings.Replace(patching, "prod", "both, one_at_a_time: true", 1)+"groups: {both: [fresh, prod]}", func(m team) {
		m.do("patch install @fresh")
		m.SleepUntil(afterAsking)
		m.Press(scene.Bob, "Approve", "schedule patches")
		m.at(afterRunning, "patches", runs.Succeeded, runs.Succeeded)
		m.has("one two")
	})
}

func TestARetriedBackupLetsItsNightGoOn(t *testing.T) {
	withSchedules(t, asking("backup", "export cluster")+patching, func(m team) {
		m.approveRequestOf("patches")
		first := m.runsOf("backup")[0].ID
		m.Say(scene.Ann, "cancel "+first)
		again, _ := m.request("retry " + first)
		m.Press(scene.Bob, "Approve", "run "+again)
		m.at(afterRunning, "patches", runs.Succeeded)
	})
}

func TestAChangeOfTheClocksNeitherDropsNorDoublesARequest(t *testing.T) {
	sweep.Nightly(t)
	const nightly = `  - {name: nightly, cluster: prod, cron: "30 2 * * *", timezone: Europe/Berlin, command: patch update, ask: 24h}`
	for _, friday := range []time.Time{time.Date(2027, 3, 26, 12, 0, 0, 0, time.UTC), time.Date(2027, 10, 29, 12, 0, 0, 0, time.UTC)} {
		t.Run(friday.Month().String(), func(t *testing.T) {
			withTeam(t, bubble.Options{Now: friday, Config: scheduled(nightly)}, func(m team) {
				var done []runs.State
				for days := range 4 {
					m.Press(scene.Bob, "Approve", "run "+m.at(friday.AddDate(0, 0, days).Add(time.Hour), "nightly", append(done, runs.Awaiting)...))
					done = append(done, runs.Succeeded)
				}
			})
		})
	}
}

func TestAScheduleThatCannotAskIsAMistake(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		outside := scheduled(patching)
		outside.Cluster = `windows: ["02:00-05:00"]`
		for want, c := range map[string]bubble.Config{
			"changes nothing":                       scheduled(asking("read", "patch status")),
			"longer than the time between two runs": scheduled(strings.Replace(patching, "0 12", "0 12,13", 1)),
			"outside the windows":                   outside,
			"names @prod itself":                    scheduled(asking("own", "patch install --tested-on prod")),
		} {
			m.says(fmt.Sprint(m.TryReload(c)), want)
		}
	})
}

func TestAWeekWithoutWorkPingsItsMonitorOnceAtItsTime(t *testing.T) {
	// Nothing listens at that address, so each ping stays in the store.
	const keys = `both, ping: "https://127.0.0.1:1/ping", ping_private: true`
	withSchedules(t, strings.Replace(patching, "prod", keys, 1)+"groups: {both: [fresh, prod]}", func(m team) {
		m.offer(m.Nodes)
		m.offer(m.Fresh)
		for want, when := range []time.Time{tonight.Add(-119 * time.Minute), tonight.Add(time.Second)} {
			m.at(when, "patches", runs.Succeeded, runs.Succeeded)
			var got []runs.Signal
			m.ViewStore(func(tx store.Tx) error {
				return runs.EachNotification(tx, runs.PingOf("patches"), func(n runs.Notification) bool { got = append(got, n.Signal); return true })
			})
			if !slices.Equal(got, slices.Repeat([]runs.Signal{runs.SignalSuccess}, want)) {
				t.Errorf("at %s, the pings are %q", when, got)
			}
			m.Start()
		}
	})
}
