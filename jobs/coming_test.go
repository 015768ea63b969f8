package jobs_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/enginetest"
	"alsbot/sim/faraway"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

const nightSchedules = `watch: {every: 1h}
schedules:
  - {name: nightly, cluster: prod, cron: "0 2 * * *", command: export cluster}
  - {name: routers, cluster: prod, cron: "30 0 * * *", command: restart router}`

// planNight requests a restart for 01:00 and four changes for 02:00, and then freezes the cluster until 01:30. It returns
// the IDs of the runs in the order of their requests.
func planNight(b *bubble.Bubble) (ids []string) {
	for _, command := range []string{`maintenance on --at "Tue 02:00"`, `export cluster --at "Tue 02:00"`, `patch install --at "Tue 02:00"`,
		`maintenance off --at "Tue 02:00"`, `restart dea --at "Tue 01:00"`} {
		id := b.Say(scene.Ann, command).Run
		b.Sleep(time.Minute)
		if b.Run(id).State == runs.Awaiting {
			b.Press(scene.Bob, "Approve", id)
			b.Sleep(time.Minute)
		}
		ids = append(ids, id)
	}
	b.Say(scene.Ann, `freeze --until "Tue 01:30" --stop-backups --reason audit`)
	return ids
}

func comingFor(t *testing.T, b *bubble.Bubble, person string) []report.Event {
	t.Helper()
	events, err := b.Engine().Coming(t.Context(), runs.Principal{Source: runs.FromSlack, ID: person})
	if err != nil {
		t.Fatal(err)
	}
	return events
}

// hasLines fails the test unless a screen has these lines, one right after the other.
func hasLines(t *testing.T, screen, text string, lines ...string) {
	t.Helper()
	if want := strings.Join(lines, "\n"); !strings.Contains(text, want) {
		t.Errorf("%s has\n%s\n\nand lacks\n%s", screen, text, want)
	}
}

func TestAllScreensShowThePlannedNight(t *testing.T) {
	t.Parallel()
	bubble.Test(t, bubble.Options{Config: bubble.Config{More: nightSchedules}}, func(t *testing.T, b *bubble.Bubble) {
		ids := planNight(b)
		by := func(i int) string { return "(@ann, run " + ids[i] + ")" }
		const frozen = "@prod is frozen until Tue 2027-01-12 01:30 UTC by @ann: "
		hasLines(t, "Home", b.Home(scene.Ann), "Coming up",
			"routers: restart router @prod, planned for 2027-01-12 00:30 UTC", "⛔ Won't start: "+frozen+"audit", "Next run: 2027-01-13 00:30 UTC",
			"[Pause]", // The freeze would refuse "Run now".
			"restart dea @prod, planned for 2027-01-12 01:00 UTC", "⛔ Won't start: @prod is frozen", "[Cancel]",
			"maintenance on @prod, starts 2027-01-12 02:00 UTC", "[Cancel]", "export cluster @prod, starts 2027-01-12 02:00 UTC", "[Cancel]",
			"patch install @prod, starts 2027-01-12 02:00 UTC", "[Cancel]", "maintenance off @prod, starts 2027-01-12 02:00 UTC", "[Cancel]",
			"nightly: export cluster @prod, next run 2027-01-12 02:00 UTC", "[Pause]")
		hasLines(t, "approvals", b.Do("approvals").Text,
			"Won't start: `restart dea @prod`, Tue 2027-01-12 01:00 UTC "+by(4)+": "+frozen+"`audit`",
			"Will start: `maintenance on @prod`, Tue 2027-01-12 02:00 UTC "+by(0),
			"Will start: `export cluster @prod`, Tue 2027-01-12 02:00 UTC "+by(1),
			"Will start: `patch install @prod`, Tue 2027-01-12 02:00 UTC "+by(2),
			"Will start: `maintenance off @prod`, Tue 2027-01-12 02:00 UTC "+by(3))
		list := b.Do("schedule list")
		hasLines(t, "schedule list", fmt.Sprintln(list.Text, list.Table[1][:3], list.Table[2][:3]), "Next: nightly, Tue 2027-01-12 02:00 UTC.",
			"Won't start: routers, Tue 2027-01-12 00:30 UTC: "+frozen+"`audit` "+
				"[routers 30 0 * * * UTC Wed 2027-01-13 00:30 UTC] [nightly 0 2 * * * UTC Tue 2027-01-12 02:00 UTC]")
		daily := b.Ended(b.Do("daily").Run, runs.Succeeded)
		hasLines(t, "the daily report's details", daily.Verdict.Report, "Coming up",
			"  Tue 00:30 UTC  routers: restart router won't start: "+frozen+"`audit`. Next run: Wed 2027-01-13 00:30 UTC",
			"  Tue 01:00 UTC  restart dea @prod "+by(4)+" won't start: @prod is frozen",
			"  Tue 02:00 UTC  maintenance on @prod "+by(0), "  Tue 02:00 UTC  export cluster @prod "+by(1),
			"  Tue 02:00 UTC  patch install @prod "+by(2), "  Tue 02:00 UTC  maintenance off @prod "+by(3),
			"  Tue 02:00 UTC  nightly: export cluster")
		b.Say(scene.Ann, "daily")
		hasLines(t, "the daily report", b.See("Next: ").Text(),
			"Next: maintenance on @prod, Tue 02:00", "Then: export cluster @prod, Tue 02:00",
			"Won't start: routers, restart dea @prod (@prod is frozen)")
		var day struct{ Coming json.RawMessage }
		want, err := json.Marshal(comingFor(t, b, scene.Ann))
		if bad := json.Unmarshal(daily.Verdict.Data.Night, &day); err != nil || bad != nil || string(day.Coming) != string(want) {
			t.Errorf("the daily report's JSON has %s, not %s (%v, %v)", day.Coming, want, err, bad)
		}
		b.See(`Approved: Restart dea on @prod, Tue 12 Jan 01:00 UTC`)
	})
}

func TestThePlannedNightRunsAsAnnounced(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	evening := bubble.Options{Now: bubble.Monday.Add(14 * time.Hour), Config: bubble.Config{More: nightSchedules}}
	bubble.Test(t, evening, func(t *testing.T, b *bubble.Bubble) {
		planNight(b)
		var announced, started []string
		for _, e := range comingFor(t, b, scene.Ann) {
			if e.Skipped == "" {
				announced = append(announced, e.Run+e.Schedule)
			}
		}
		b.Sleep(4 * time.Hour)
		all := slices.DeleteFunc(b.Runs(), func(r runs.Run) bool { return r.Started.IsZero() || r.By == runs.System })
		// Simulated commands take no time, so several runs start at one moment, in the order in which they joined the queue.
		slices.SortFunc(all, func(a, b runs.Run) int { return cmp.Or(a.Started.Compare(b.Started), a.Queued.Compare(b.Queued)) })
		for _, r := range all {
			if r.By.Source == runs.FromSchedule {
				r.ID = r.By.ID
			}
			started = append(started, r.ID)
		}
		if len(announced) != 5 || !slices.Equal(started, announced) {
			t.Errorf("%q were announced, and %q started:\n%s", announced, started, b.Transcript())
		}
	})
}

// A start is approved now. A stop can't be, because its plan has no steps yet, and the screens say so.
func TestRequestsForLaterWithNothingToDoNow(t *testing.T) {
	t.Parallel()
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		start := b.Say(scene.Ann, `start mysql --at "Tue 02:00"`).Run
		b.See(`Start mysql on @prod, Tue 12 Jan 02:00 UTC\?\s+mysql is running now. alsbot checks again at that time, and starts it if`)
		b.Press(scene.Bob, "Approve", start)
		b.See(`Queued  start mysql @prod, 2027-01-12 02:00 UTC.*Starts on time. mysql is running now`)

		stop := b.Say(scene.Ann, "stop mysql").Run
		b.See("Stop mysql on @prod")
		b.Press(scene.Bob, "Approve", stop)
		b.Ended(stop, runs.Succeeded)
		again := b.Say(scene.Ann, `stop mysql --at "Tue 03:00"`).Run
		b.See(`Queued  stop mysql @prod.*mysql is stopped now.*If that needs approval, alsbot asks for it then`)
		hasLines(t, "approvals", b.Do("approvals").Text, "Will start: `start mysql @prod`, Tue 2027-01-12 02:00 UTC (@ann, run "+start+")",
			"Will need approval: `stop mysql @prod`, Tue 2027-01-12 03:00 UTC (@ann, run "+again+")")
		hasLines(t, "Home", b.Home(scene.Ann), "stop mysql @prod, will need approval 2027-01-12 03:00 UTC")
		daily := b.Ended(b.Do("daily").Run, runs.Succeeded).Verdict
		hasLines(t, "the daily report", fmt.Sprint(daily.Lines), "Then: stop mysql @prod, Tue 03:00 (will need approval)")
		hasLines(t, "the daily report's details", daily.Report, again+") will need approval")
	})
}

// Who may not see a cluster learns nothing of its runs and schedules.
func TestComingIsOnlyForThoseWhoSeeTheCluster(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		other := c.Clusters[0]
		other.Name, other.Access = "secret", config.Access{Viewer: []string{"U0ANN"}, Operator: []string{"U0ANN"}}
		c.Clusters = append(c.Clusters, other)
		c.Schedules = []config.Schedule{{Name: "hidden", Cluster: "secret", Cron: faraway.Cron(), Timezone: "UTC", Command: "version"},
			{Name: "open", Cluster: "prod", Cron: faraway.Cron(), Timezone: "UTC", Command: "version"}}
	})
	h.Until(h.Run("U0ANN", `maintenance on --at "in 2h" @secret`), runs.Queued)
	for person, want := range map[string]int{"U0ANN": 3, "U0DAN": 1} {
		events, err := h.Engine.Coming(t.Context(), runs.Principal{Source: runs.FromSlack, ID: person})
		if err != nil || len(events) != want || want == 1 && events[0].Schedule != "open" {
			t.Errorf("%s sees %+v (%v)", person, events, err)
		}
	}
}

// A schedule whose run waits for a window skips its times until that run has ended.
func TestComingKnowsWindowsAndPauses(t *testing.T) {
	t.Parallel()
	weekly := bubble.Config{Cluster: `windows: ["Wed 02:00-04:00 UTC"]`, More: nightSchedules}
	bubble.Test(t, bubble.Options{Config: weekly}, func(t *testing.T, b *bubble.Bubble) {
		b.Say(scene.Ann, "schedule pause nightly")
		b.Sleep(16 * time.Hour)
		var got []string
		for _, e := range comingFor(t, b, scene.Ann) {
			got = append(got, fmt.Sprintf("%s %s: %s", e.At.Format("Mon 15:04"), e.What, e.Skipped))
		}
		hasLines(t, "the list", strings.Join(got, "\n"), "Tue 02:00 nightly: export cluster: paused by @ann", "Wed 02:00 restart router @prod: ",
			"Wed 02:00 routers: restart router: its last run, ")
	})
}
