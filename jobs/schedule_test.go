package jobs_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/config"
	"alsbot/runs"
	"alsbot/store"
	"alsbot/upkeep/enginetest"
)

var (
	schedulesOf = store.Bucket[runs.Schedule]{Name: "schedules"}
	slotsOf     = store.Bucket[runs.Slot]{Name: "slots"}
	outboxOf    = store.Bucket[runs.Outgoing]{Name: "outbox"}
)

// settled waits until a schedule has been looked at after a moment, and
// returns its ledger, oldest first.
func settled(h *enginetest.Rig, name string, after time.Time) []runs.Slot {
	h.T.Helper()
	changed := h.Store.Watch(h.T.Context(), "schedules")
	limit := time.After(enginetest.Safety)
	for {
		var s runs.Schedule
		var rows []runs.Slot
		err := h.Store.View(h.T.Context(), func(tx store.Tx) (err error) {
			if s, _, err = schedulesOf.Get(tx, name); err != nil {
				return err
			}
			return slotsOf.Scan(tx, store.Range{Prefix: name + "/"}, func(_ string, row runs.Slot) bool {
				rows = append(rows, row)
				return true
			})
		})
		if err != nil {
			h.T.Fatal(err)
		}
		if s.Last.After(after) {
			return rows
		}
		select {
		case <-changed:
		case <-limit:
			h.T.Fatalf("schedule %s stays at %s", name, s.Last)
		}
	}
}

// Four yearly slots passed while alsbot was away.
func TestSlotsThatPassedWhileAway(t *testing.T) {
	enginetest.Long(t)
	now := time.Now().UTC()
	yesterday := now.AddDate(0, 0, -1)
	if yesterday.Month() == time.February && yesterday.Day() == 29 {
		yesterday = now.AddDate(0, 0, -2) // that day is not in every year
	}
	line := yesterday.Format("0 0 2 1 *") // 00:00 of one day of the year
	slot := time.Date(yesterday.Year(), yesterday.Month(), yesterday.Day(), 0, 0, 0, 0, time.UTC)
	person := runs.Decision{By: enginetest.Slack("U0ANN"), At: now}
	for name, test := range map[string]struct {
		change func(h *enginetest.Rig, s *runs.Schedule)
		catch  time.Duration
		newest string
		others string
		says   int
	}{
		"missed":    {func(*enginetest.Rig, *runs.Schedule) {}, 0, "missed", "missed", 1},
		"caught up": {func(*enginetest.Rig, *runs.Schedule) {}, 72 * time.Hour, "ran", "missed", 0},
		"paused":    {func(_ *enginetest.Rig, s *runs.Schedule) { s.Paused = &person }, 72 * time.Hour, "skipped", "skipped", 0},
		"busy": {func(h *enginetest.Rig, s *runs.Schedule) {
			s.Run = h.Run("U0ANN", "patch install")
			h.Until(s.Run, runs.Awaiting)
		}, 72 * time.Hour, "skipped", "skipped", 1},
	} {
		t.Run(name, func(t *testing.T) {
			h := enginetest.New(t, func(c *config.Config) {
				c.Schedules = []config.Schedule{{Name: "yearly", Cluster: "prod", Cron: line, Timezone: "UTC", Command: "version"}}
			})
			var st runs.Schedule
			settled(h, "yearly", now.Add(-time.Hour)) // it has been met
			if err := h.Store.View(t.Context(), func(tx store.Tx) (err error) {
				st, _, err = schedulesOf.Get(tx, "yearly")
				return err
			}); err != nil {
				t.Fatal(err)
			}
			st.Last = slot.AddDate(-3, 0, -1)
			test.change(h, &st)
			h.Offline(func(tx store.Tx) error {
				h.Config.Schedules[0].CatchUp = test.catch
				return schedulesOf.Put(tx, "yearly", st)
			})
			rows := settled(h, "yearly", slot.Add(-time.Second))
			h.Restart()
			if again := settled(h, "yearly", slot.Add(-time.Second)); len(again) != len(rows) || len(rows) != 4 {
				t.Fatalf("%d lines, then %d: %+v", len(rows), len(again), rows)
			}
			missed := 0
			for i, row := range rows {
				if row.Outcome == runs.SlotMissed {
					missed++
				}
				want := test.others
				if i == 3 {
					want = test.newest
				}
				if string(row.Outcome) != want || (row.Run != "") != (want == "ran") {
					t.Errorf("slot %s: %+v, not %s", row.At, row, want)
				}
			}
			if err := h.Store.View(t.Context(), func(tx store.Tx) (err error) {
				st, _, err = schedulesOf.Get(tx, "yearly")
				return err
			}); err != nil || st.Missed != missed {
				t.Errorf("%d are counted as missed, not %d; %v", st.Missed, missed, err)
			}
			if run := rows[3].Run; run != "" {
				h.Until(run, runs.Succeeded)
				h.Called(1, "version")
			}
			says := h.Posted()
			if len(says) != test.says {
				t.Errorf("the channel hears %q", says)
			}
			ans := h.Ask("U0ANN", "schedule list")
			next, rest, _ := strings.Cut(ans.Text, "\n")
			if strings.HasPrefix(next, "Next: yearly, ") == (name == "paused") || rest != strings.ReplaceAll(strings.Join(says, ""), " Earlier missed runs: 3.", "") {
				t.Errorf("the list says %q, the channel hears %q", ans.Text, says)
			}
			if name == "missed" && (!strings.Contains(says[0], ": alsbot started later, at ") || !strings.Contains(says[0], "Earlier missed runs: 3.")) {
				t.Errorf("the channel hears %q", says)
			}
		})
	}
}

// A clock that was years ahead for a while does not silence a schedule until then.
func TestAScheduleLooksAgainAfterAClockFarAhead(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "often", Cluster: "prod", Cron: "* * * * * *", Timezone: "UTC", Command: "version"}}
	})
	settled(h, "often", time.Now().Add(-time.Hour)) // it has been met
	h.Offline(func(tx store.Tx) error {
		s, _, err := schedulesOf.Get(tx, "often")
		s.Last = time.Now().AddDate(5, 0, 0)
		return errors.Join(err, schedulesOf.Put(tx, "often", s))
	})
	from := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), enginetest.Safety)
	defer cancel()
	changed := h.Store.Watch(ctx, "slots")
	for {
		rows := settled(h, "often", from.Add(-time.Minute))
		if len(rows) > 0 && rows[len(rows)-1].At.After(from) {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			t.Fatalf("no slot comes any more: %+v", rows)
		}
	}
}

// Nor do the times that such a clock has missed: they come after all.
func TestWhatAClockThatWasAheadHasMissedRuns(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "often", Cluster: "prod", Cron: "* * * * * *", Timezone: "UTC", Command: "version"}}
	})
	settled(h, "often", time.Now().Add(-time.Hour)) // it has been met
	until := time.Now().Truncate(time.Second).Add(10 * time.Minute)
	h.Offline(func(tx store.Tx) error {
		s, _, err := schedulesOf.Get(tx, "often")
		s.Last = time.Now().AddDate(0, 0, 7)
		for at := until; at.After(time.Now()); at = at.Add(-time.Second) {
			err = errors.Join(err, runs.PutSlot(tx, "often", runs.Slot{At: at.UTC(), Outcome: runs.SlotMissed}))
		}
		return errors.Join(err, schedulesOf.Put(tx, "often", s))
	})
	from := time.Now()
	h.Eventually("slots", "a run at a time that was missed", func(tx store.Tx) (ran bool, err error) {
		rows, err := runs.SlotsBetween(tx, "often", from, until)
		return slices.ContainsFunc(rows, func(row runs.Slot) bool { return row.Outcome == runs.SlotRan }), err
	})
}

// Two alsbots whose configs have the same names export at the same time to one server. What a run
// makes there is named after it, and it removes that in the end: not the other's.
func TestRunsOfTwoAlsbotsHaveTheirOwnIDs(t *testing.T) {
	at, ids := time.Now(), map[string]bool{}
	for range 2 {
		h := enginetest.New(t, nil)
		if _, err := runs.Installation(t.Context(), h.Store); err != nil {
			t.Fatal(err)
		}
		for range 2 { // replicas, or once more after a restore
			if err := h.Store.View(t.Context(), func(tx store.Tx) error {
				id, err := runs.SlotID(tx, "nightly", at)
				ids[id] = true
				return err
			}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if len(ids) != 2 {
		t.Errorf("they have %v", ids)
	}
}
