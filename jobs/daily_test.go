package jobs_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/daily"
	"alsbot/internal/machine"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// dailyReport returns a new daily report, and its run.
func dailyReport(h *enginetest.Rig) (d daily.Report, r runs.Run) {
	h.T.Helper()
	r = h.Until(h.Run("U0DAN", "daily"), runs.Succeeded)
	must(h.T, json.Unmarshal(r.Verdict.Data.Night, &d))
	return d, r
}

// details returns all that a daily report says.
func details(h *enginetest.Rig, r runs.Run) string {
	h.T.Helper()
	var b strings.Builder
	must(h.T, h.Engine.WriteOutput(h.T.Context(), r.ID, &b, false))
	return r.Verdict.Summary + "\n" + b.String()
}

// night returns the only cluster of a new daily report.
func night(h *enginetest.Rig) daily.Day {
	h.T.Helper()
	d, _ := dailyReport(h)
	return d.Clusters[0]
}

// What alsbot ran while its restored store doesn't know that isn't somebody else's.
func TestARestoredStoreDoesNotKnowWhoseCommandsTheyAre(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "maintenance on")
	h.Until(id, runs.Succeeded)
	h.Offline(func(tx store.Tx) error {
		r, _, err := enginetest.Records.Get(tx, id)
		r.Steps = nil
		return errors.Join(err, enginetest.Records.Put(tx, id, r), auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "restored"}))
	})
	if c := night(h); len(c.Others) > 0 || !strings.Contains(strings.Join(c.Unread, "; "), "alsbot's store was restored, so alsbot can't tell") {
		t.Errorf("run by others, not by alsbot: %v; unread: %s", c.Others, c.Unread)
	}
}

// Where the core's clock is wrong, alsbot's own commands are not somebody else's.
func TestAWrongClockMakesNoOthers(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Until(h.Run("U0ANN", "maintenance on"), runs.Succeeded)
	date := filepath.Join(h.Cluster.Home(h.Cluster.Core), "bin", "date")
	err := os.WriteFile(date, []byte("#!/bin/sh\nexec /bin/date -d '1 hour' \"$@\"\n"), 0o755)
	if err = errors.Join(err, h.Cluster.Update(func(s *node.State) {
		for i := range s.History {
			s.History[i].Time = s.History[i].Time.Add(time.Hour)
		}
	})); err != nil {
		t.Fatal(err)
	}
	if c := night(h); len(c.Others) > 0 || !strings.Contains(strings.Join(c.Unread, "; "), "the clock of core is 1 h off") {
		t.Errorf("run by others, not by alsbot: %v; unread: %s", c.Others, c.Unread)
	}
}

// Nor are they where it differs by some minutes, which the report needn't tell.
func TestAClockThatIsSomeMinutesOffMakesNoOthers(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Until(h.Run("U0ANN", "maintenance on"), runs.Succeeded)
	date := filepath.Join(h.Cluster.Home(h.Cluster.Core), "bin", "date")
	err := os.WriteFile(date, []byte("#!/bin/sh\nexec /bin/date -d '5 minutes' \"$@\"\n"), 0o755)
	if err = errors.Join(err, h.Cluster.Update(func(s *node.State) {
		last := &s.History[len(s.History)-1]
		last.Time = last.Time.Add(5 * time.Minute)
	})); err != nil {
		t.Fatal(err)
	}
	if c := night(h); len(c.Others) > 0 || len(c.Unread) > 0 {
		t.Errorf("run by others, not by alsbot: %v; unread: %s", c.Others, c.Unread)
	}
}

// What kato's history dates years ahead hasn't happened in the last day.
func TestTheFutureIsNotTheLastDay(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	now := time.Now().UTC()
	if err := h.Cluster.Update(func(s *node.State) {
		for _, at := range []time.Time{now, now.AddDate(5, 0, 0)} {
			s.History = append(s.History, node.Event{Time: at, Node: h.Cluster.Core, Command: "kato restart dea", Status: "succeeded"})
		}
	}); err != nil {
		t.Fatal(err)
	}
	if c := night(h); len(c.Others) != 1 {
		t.Errorf("run by others: %v; unread: %s", c.Others, c.Unread)
	}
}

// What became of the scheduled times adds up on the day on which a schedule has got other
// times.
func TestScheduledTimesAddUp(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Command: "status", Cron: "0 13-15 * * *", Timezone: "UTC"}}
	}, func(t *testing.T, h *enginetest.Rig) {
		h.Pass(90 * time.Minute)
		h.Away(2 * time.Hour)
		h.Pass(0)
		changed(h, func(c *config.Config) { c.Schedules[0].Cron = "0 13-15 * * *" })
		h.Pass(time.Hour)
		r := h.Until(h.Run("U0DAN", "daily"), runs.Succeeded)
		if !strings.Contains(details(h, r), "3 scheduled runs due: 1 ran, 2 missed (nightly)") {
			t.Error(details(h, r))
		}
	})
}

// A scheduled run that waits for its turn hasn't run.
func TestAScheduledRunThatWaitsHasNotRun(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Command: "export cluster", Cron: "0 13,14 * * *", Timezone: "UTC"}}
	}, func(t *testing.T, h *enginetest.Rig) {
		h.Pass(90 * time.Minute)
		h.Install()
		h.Pass(time.Hour)
		r := h.Until(h.Run("U0DAN", "daily"), runs.Succeeded)
		if !strings.Contains(details(h, r), "2 scheduled runs due: 1 ran, 1 not started") {
			t.Error(details(h, r))
		}
	})
}

// A backup that has vanished overnight is told, also if there is an older one.
func TestAVanishedBackupIsNotFine(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	v.Export("export cluster")
	last := v.Export("export cluster")
	if err := os.Remove(last.Path); err != nil {
		t.Fatal(err)
	}
	for range 2 { // who asks first doesn't keep it from others
		r := v.Until(v.Run("U0DAN", "daily"), runs.Succeeded)
		if want := "backup " + last.Run + " is missing on 10.0.0.11"; !strings.Contains(details(v.Rig, r), want) {
			t.Error(details(v.Rig, r))
		}
	}
}

// A run that ended after the report's time is for the next report, which would count it again.
func TestALateDailyReportLeavesLaterRunsToTheNext(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	enginetest.BubbleAt(t, enginetest.Monday.Add(-time.Minute), dir, nil, func(_ *testing.T, h *enginetest.Rig) {
		h.Direct.Takes(90*time.Second, "config", "set")
		id := h.Run("U0ANN", "maintenance on")
		h.Pass(2 * time.Minute)
		h.Until(id, runs.Succeeded)
	})
	enginetest.BubbleAt(t, enginetest.Monday, dir, nil, func(t *testing.T, h *enginetest.Rig) {
		if n, _ := dailyReport(h); len(n.Runs) > 0 {
			t.Errorf("up to %s, it counts %+v", n.To, n.Runs)
		}
	})
}

// An approved request waits for Slack, not for an approver.
func TestTheDailyReportWantsNoApprovalTwice(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "restart dea")
	approvedWithoutSlack(h, id)
	h.Remarked(id, "couldn't look up")
	if n, _ := dailyReport(h); len(n.Waiting) > 0 {
		t.Errorf("it wants approval for %+v", n.Waiting)
	}
}

// A cluster that a change may have left half changed isn't fine until the same has succeeded.
func TestAHalfChangedClusterIsNotFine(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "maintenance on")
	h.Until(id, runs.Succeeded)
	became := func(state runs.State) {
		h.Offline(func(tx store.Tx) error {
			r, _, err := enginetest.Records.Get(tx, id)
			r.State = state
			item := machine.ClusterItem{Run: id, Operation: "maintenance on", Expires: time.Now().Add(time.Hour)}
			return errors.Join(err, enginetest.Records.Put(tx, id, r), machinestore.ClusterItems.Put(tx, "prod", []machine.ClusterItem{item}))
		})
	}
	named := func() (report string, named bool) {
		t.Helper()
		r := h.Until(h.Run("U0DAN", "daily"), runs.Succeeded)
		report = fmt.Sprint(r.Verdict.Lines) + details(h, r)
		return report, strings.Contains(report, " run "+id+" (")
	}
	for state, want := range map[runs.State]string{
		runs.Failed: "failed", runs.Cancelled: "was cancelled after it had begun", runs.Unconfirmed: "isn't confirmed", runs.Succeeded: "",
	} {
		became(state)
		if said, _ := named(); strings.Contains(said, " run "+id+" (maintenance on @prod) "+want) != (want != "") {
			t.Errorf("%s: %s", state, said)
		}
	}
	became(runs.Failed)
	h.Until(h.Run("U0ANN", "maintenance on"), runs.Succeeded)
	if said, named := named(); named {
		t.Errorf("after a success: %s", said)
	}
	became(runs.Failed)
	h.Ask("U0ANN", "acknowledge "+id)
	if said, named := named(); named {
		t.Errorf("after it was acknowledged: %s", said)
	}
}

// Only the same command, or one for the whole cluster, finishes what another one has left.
func TestWhatFinishesAChange(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	h := enginetest.New(t, nil)
	half := func(tx store.Tx, about string) error {
		return machinestore.ClusterItems.Put(tx, "prod", []machine.ClusterItem{{Run: "x", Operation: "restart", Target: about}})
	}
	for command, left := range map[string]int{"restart router": 1, "restart dea": 0, "restart": 0} {
		h.Offline(func(tx store.Tx) error { return half(tx, "dea") })
		id := h.Run("U0ANN", command)
		h.Until(id, runs.Awaiting)
		h.Press("U0BOB", id, true)
		h.Until(id, runs.Succeeded)
		found := 0
		if err := h.Store.View(t.Context(), func(tx store.Tx) error {
			items, _, err := machinestore.ClusterItems.Get(tx, "prod")
			found = len(items)
			return err
		}); err != nil || found != left {
			t.Errorf("%s: %d left, %v", command, found, err)
		}
	}
}
