package jobs_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs/reply"
	"alsbot/sim/enginetest"
	"alsbot/sim/faraway"
	"alsbot/store"
)

// A schedule that was out of the config for a while has missed nothing; that
// somebody has paused it still holds.
func TestAScheduleThatComesBackHasMissedNothing(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "often", Cluster: "prod", Cron: "0 0 1 1 *", Timezone: "UTC", Command: "version"}}
	}, func(t *testing.T, h *enginetest.Rig) {
		settled(h, "often", time.Now().Add(-time.Hour)) // it has been met
		kept := h.Config.Schedules
		h.Ask("U0ANN", "schedule pause often")
		changed(h, func(c *config.Config) { c.Schedules = nil })
		h.Eventually("schedules", "the note that it is gone", func(tx store.Tx) (bool, error) {
			s, _, err := schedulesOf.Get(tx, "often")
			return s.Gone, err
		})
		h.Stop()
		h.Pass(3 * 366 * 24 * time.Hour)
		h.Config.Schedules = kept
		h.Open()
		if rows := settled(h, "often", time.Now().Add(-time.Hour)); len(rows) != 0 {
			t.Errorf("it has a past: %+v", rows)
		}
		if ans := h.Ask("U0ANN", "schedule pause often"); !strings.Contains(ans.Text, "already paused by") {
			t.Errorf("%+v", ans)
		}
	})
}

// A backup that fails each night is not well again because the schedule of its name now does
// something else.
func TestAnotherCommandIsNoRecovery(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: faraway.Cron(), Timezone: "UTC", Command: "export cluster"}}
	})
	settled(h, "nightly", time.Now().Add(-time.Hour))
	h.Offline(func(tx store.Tx) error {
		s, _, err := schedulesOf.Get(tx, "nightly")
		s.Failing, s.Failures = "abc", 3
		h.Config.Schedules[0].Command, h.Config.Schedules[0].Cron = "version", "* * * * * *"
		return errors.Join(err, schedulesOf.Put(tx, "nightly", s))
	})
	var r runs.Run
	h.Eventually("runs", "a run of it", func(tx store.Tx) (bool, error) {
		return r.State == runs.Succeeded, runs.Latest(tx, "prod", func(one runs.Run) bool { r = one; return r.State != runs.Succeeded })
	})
	rows, err := h.Ledger.Outbox(t.Context(), 1000)
	must(t, err)
	for _, row := range rows {
		if row.Kind == runs.PostNotice {
			t.Errorf("it is said that run %s, of %q, works again; failures in a row: %d", row.Run, r.Text, r.Nth-1)
			break
		}
	}
}

// What passed in years is counted while others write, and in the way of
// nobody who stops alsbot.
func TestALongGapHoldsUpNobody(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "often", Cluster: "prod", Cron: "* * * * * *", Timezone: "UTC", Command: "version"}}
	}, func(t *testing.T, h *enginetest.Rig) {
		settled(h, "often", time.Now().Add(-time.Hour))
		h.Away(50 * 365 * 24 * time.Hour)
		h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded) // To count them all would take longer than a test may.
		h.Restart()
	})
}

// Whoever may not see a cluster learns nothing of its schedules either.
func TestASchedulesNameOfAClusterThatOneMayNotSee(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: faraway.Cron(), Timezone: "UTC", Command: "version"}}
		c.Clusters = append(c.Clusters, c.Clusters[0])
		c.Clusters[1].Name, c.Clusters[1].Channel = "open", "C0OPEN"
		c.Clusters[0].Access = config.Access{Viewer: []string{"U0ANN"}, Operator: []string{"U0ANN"}}
	})
	for _, command := range []string{"run", "pause", "resume"} {
		there := h.Ask("U0DAN", "schedule "+command+" nightly")
		near := h.Ask("U0DAN", "schedule "+command+" nightlx")
		none := h.Ask("U0DAN", "schedule "+command+" nothing")
		if want := strings.ReplaceAll(none.Text, "nothing", "nightly"); !there.Bad || there.Text != want || strings.Contains(near.Text, "nightly") {
			t.Errorf("%s: %q, not %q; %q", command, there.Text, want, near.Text)
		}
	}
	if ans := h.Ask("U0ANN", "schedule pause nightlx"); !strings.Contains(ans.Text, "nightly") {
		t.Errorf("%+v", ans)
	}
}

// The clock is far ahead for a moment, and right again while alsbot runs: the
// schedule does not fall silent until it is that late. Simulated time can't go back under a
// running alsbot, so the test writes the record that such a moment leaves.
func TestAScheduleOutlivesAWrongClock(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "often", Cluster: "prod", Cron: "* * * * * *", Timezone: "UTC", Command: "version"}}
	})
	settled(h, "often", time.Now().Add(-time.Hour))
	if err := h.Store.Update(t.Context(), func(tx store.Tx) error {
		s, _, err := schedulesOf.Get(tx, "often")
		s.Last = time.Now().AddDate(1, 0, 0)
		return errors.Join(err, schedulesOf.Put(tx, "often", s))
	}); err != nil {
		t.Fatal(err)
	}
	back := time.Now()
	h.Eventually("slots", "a slot after that", func(tx store.Tx) (found bool, err error) {
		err = slotsOf.Scan(tx, store.Range{Prefix: "often/", Reverse: true}, func(_ string, row runs.Slot) bool {
			found = row.At.After(back)
			return false
		})
		return found, err
	})
}

// What kept a schedule from its run may be over when people read of it.
func TestWhatASkippedRunWaitedForMayHaveEnded(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "yearly", Cluster: "prod", Cron: "0 13,14 3 1 *", Timezone: "UTC", Command: "export cluster"}}
	}, func(t *testing.T, h *enginetest.Rig) {
		h.Fault("silent", "yes:data export")
		h.Pass(150 * time.Minute)
		before := settled(h, "yearly", enginetest.Monday)[0].Run
		h.Ask("U0ANN", "cancel "+before)
		h.Until(before, runs.Cancelled)
		if ans := h.Ask("U0ANN", "schedule list"); !strings.Contains(ans.Text, before) || strings.Contains(ans.Text, "is still") {
			t.Errorf("run %s has ended: %s", before, ans.Text)
		}
	})
}

// The schedule of that name does something else now: what it did before has failed.
func TestTheEndOfAnEarlierCommandIsNoFailure(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: "* * * * * *", Timezone: "UTC", Command: "export cluster"}}
	})
	h.Fault("silent", "yes:data export")
	var s runs.Schedule
	known := func(tx store.Tx) (err error) { s, _, err = schedulesOf.Get(tx, "nightly"); return err }
	h.Eventually("schedules", "a run of it", func(tx store.Tx) (bool, error) { err := known(tx); return s.Run != "", err })
	h.Begun(s.Run)
	h.Stop()
	h.Config.Schedules[0].Command, h.Config.Schedules[0].Cron = "version", faraway.Cron()
	h.Open()
	settled(h, "nightly", time.Now().Add(-time.Hour))
	h.Eventually("schedules", "the new command", func(tx store.Tx) (bool, error) { err := known(tx); return s.Command == "version @prod", err })
	must(t, h.Ledger.Fail(t.Context(), s.Run, "the node was rebooted", model.Advice{}))
	if must(t, h.Store.View(t.Context(), known)); s.Failures > 0 || s.Failing != "" {
		t.Errorf("`version` has failed %d times, first as run %s", s.Failures, s.Failing)
	}
}

// A run that failed is no run that went well.
func TestTheLastRunOfAScheduleIsListedAsItEnded(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "often", Cluster: "prod", Cron: "* * * * * *", Timezone: "UTC", Command: "patch status"}}
	})
	h.Fault("down@10.0.0.10", "yes")
	h.Eventually("runs", "a run that failed", func(tx store.Tx) (failed bool, err error) {
		err = runs.Latest(tx, "prod", func(r runs.Run) bool { failed = r.State == runs.Failed; return !failed })
		return failed, err
	})
	if ans := h.Ask("U0ANN", "schedule list"); strings.Contains(ans.Pre, " ran ") {
		t.Errorf("its runs fail:\n%s", ans.Pre)
	}
}

// A store that was put back to an earlier snapshot doesn't know what ran since.
func TestARestoredStoreDoesNotKnowWhatRan(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: "0 3 * * *", Timezone: "UTC", Command: "version"}}
	}, func(t *testing.T, h *enginetest.Rig) {
		settled(h, "nightly", time.Now().Add(-time.Hour))
		h.Stop()
		h.Pass(3 * 24 * time.Hour)
		h.Offline(func(tx store.Tx) error { return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "restored"}) })
		settled(h, "nightly", time.Now().AddDate(0, 0, -2))
		if says := strings.Join(h.Posted(), "\n"); !strings.Contains(says, "alsbot's store was restored since, so it may have run all the same") {
			t.Errorf("the channel hears %q", says)
		}
	})
}

// Who pauses a schedule on the Home tab, in a form, or in a direct message, has its channel know: nobody
// would miss the backups there.
func TestAPauseIsToldWhereTheScheduleReports(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: faraway.Cron(), Timezone: "UTC", Command: "export cluster"}}
	})
	h.Eventually("schedules", "the schedule", func(tx store.Tx) (bool, error) {
		_, met, err := runs.Schedules.Get(tx, "nightly")
		return met, err
	})
	for _, tt := range []struct {
		command, channel string
		told             int
	}{{"pause", "", 1}, {"pause", "", 1}, {"resume", "D0ANN", 2}, {"pause", "C0PROD", 3}} { // a form there answers only the person
		ans, err := h.Engine.Ask(t.Context(), reply.Ask{
			Key: fmt.Sprint(tt), By: enginetest.Slack("U0ANN"), Text: "schedule " + tt.command + " nightly",
			Origin: runs.Origin{Channel: tt.channel},
		})
		if told := strings.Count(strings.Join(h.Posted(), "\n"), "Schedule nightly"); err != nil || ans.Bad || told != tt.told {
			t.Errorf("%s in %q: %+v, %v; the channel was told %d times", tt.command, tt.channel, ans, err, told)
		}
	}
}

// A run that the schedule has begun already isn't paused with it: who wants to keep a restart from
// happening tonight has to know.
func TestAPauseNamesTheRunThatContinues(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: faraway.Cron(), Timezone: "UTC", Command: "restart router"}}
	})
	id := h.Run("U0ANN", "restart router")
	h.Until(id, runs.Awaiting)
	h.Offline(func(tx store.Tx) error { // as if the schedule had requested it
		s, _, err := runs.Schedules.Get(tx, "nightly")
		s.Run = id
		return errors.Join(err, runs.Schedules.Put(tx, "nightly", s))
	})
	if ans := h.Ask("U0ANN", "schedule pause nightly"); !strings.Contains(ans.Text, "`cancel "+id+"`") {
		t.Errorf("the answer is %q", ans.Text)
	}
}

// A run that alsbot left running may have ended when the next was due: until its node has said so,
// nobody knows if that one has to wait.
func TestARunThatEndedMeanwhileHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "yearly", Cluster: "prod", Cron: "0 13,15 3 1 *", Timezone: "UTC", Command: "export cluster", CatchUp: 24 * time.Hour}}
	}, func(t *testing.T, h *enginetest.Rig) {
		h.Direct.Takes(time.Hour, "data", "export")
		h.Pass(90 * time.Minute)
		run := settled(h, "yearly", enginetest.Monday)[0].Run
		h.Until(run, runs.Running)
		h.Away(3 * time.Hour)
		h.Until(run, runs.Succeeded)
		h.Pass(time.Minute)
		if rows := settled(h, "yearly", enginetest.Monday); len(rows) != 2 || rows[1].Outcome != runs.SlotRan {
			t.Errorf("it was caught up on as %+v", rows)
		}
	})
}
