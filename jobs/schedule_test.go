package jobs_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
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
	sweep.Slow(t)
	t.Parallel()
	slot := enginetest.Monday.AddDate(4, 0, 0).Add(-time.Hour) // the last of them
	for name, test := range map[string]struct {
		change func(h *enginetest.Rig)
		catch  time.Duration
		newest string
		others string
		says   int
	}{
		"missed":    {func(*enginetest.Rig) {}, 0, "missed", "missed", 1},
		"caught up": {func(*enginetest.Rig) {}, 72 * time.Hour, "ran", "missed", 0},
		"paused":    {func(h *enginetest.Rig) { h.Ask("U0ANN", "schedule pause yearly") }, 72 * time.Hour, "skipped", "skipped", 0},
		"busy": {func(h *enginetest.Rig) {
			id := h.Until(h.Run("U0ANN", "patch install"), runs.Awaiting).ID
			h.Offline(func(tx store.Tx) error { // as if the schedule had requested it
				s, _, err := schedulesOf.Get(tx, "yearly")
				s.Run = id
				return errors.Join(err, schedulesOf.Put(tx, "yearly", s))
			})
		}, 72 * time.Hour, "skipped", "skipped", 1},
	} {
		t.Run(name, func(t *testing.T) {
			enginetest.Bubble(t, func(c *config.Config) {
				c.Schedules = []config.Schedule{{Name: "yearly", Cluster: "prod", Cron: "0 11 3 1 *", Timezone: "UTC", Command: "version", CatchUp: test.catch}}
				c.Approval.ExpiresAfter = 10 * 365 * 24 * time.Hour
			}, func(t *testing.T, h *enginetest.Rig) {
				var st runs.Schedule
				settled(h, "yearly", time.Now().Add(-time.Hour)) // it has been met
				test.change(h)
				h.Away(time.Until(slot.Add(24 * time.Hour)))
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
				says := slices.DeleteFunc(h.Posted(), func(s string) bool { // After years, the cluster also lacks a backup and patches.
					return strings.HasPrefix(s, "Schedule yearly paused by") || strings.HasPrefix(s, "⚠️ @prod: ")
				})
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
		})
	}
}

// A clock that was years ahead for a while does not silence a schedule until then.
func TestAScheduleLooksAgainAfterAClockFarAhead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	enginetest.BubbleAt(t, enginetest.Monday.AddDate(5, 0, 0), dir, hourly, func(_ *testing.T, h *enginetest.Rig) { h.Pass(0) })
	enginetest.BubbleAt(t, enginetest.Monday, dir, hourly, ranWithinAnHour)
}

func hourly(c *config.Config) {
	c.Schedules = []config.Schedule{{Name: "often", Cluster: "prod", Cron: "30 * * * *", Timezone: "UTC", Command: "version"}}
}

func ranWithinAnHour(t *testing.T, h *enginetest.Rig) {
	from := time.Now()
	h.Pass(time.Hour)
	rows := settled(h, "often", from)
	if !slices.ContainsFunc(rows, func(row runs.Slot) bool { return row.At.Equal(from.Add(30*time.Minute)) && row.Outcome == runs.SlotRan }) {
		t.Errorf("its time has passed without a run: %+v", rows)
	}
}

// Nor do the times that such a clock has missed: they come after all.
func TestWhatAClockThatWasAheadHasMissedRuns(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	enginetest.BubbleAt(t, enginetest.Monday, dir, hourly, func(t *testing.T, h *enginetest.Rig) {
		h.Away(2 * 24 * time.Hour)
		if rows := settled(h, "often", enginetest.Monday); rows[0].Outcome != runs.SlotMissed {
			t.Fatalf("the first time is not missed: %+v", rows[0])
		}
	})
	enginetest.BubbleAt(t, enginetest.Monday, dir, hourly, ranWithinAnHour)
}

func TestTheLastTimeOfAScheduleIsNotOneOfAClockThatWasAhead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	enginetest.BubbleAt(t, enginetest.Monday.AddDate(1, 0, 0), dir, hourly, ranWithinAnHour)
	enginetest.BubbleAt(t, enginetest.Monday, dir, hourly, func(t *testing.T, h *enginetest.Rig) {
		ranWithinAnHour(t, h)
		if err := h.Store.Update(t.Context(), func(tx store.Tx) error {
			forgotten := runs.ForgetSlots(tx, "often", 1, 100)
			last, _, err := runs.LastSlot(tx, "often")
			if !last.At.Equal(enginetest.Monday.Add(30 * time.Minute)) {
				t.Errorf("its last time is %v", last.At)
			}
			return errors.Join(forgotten, err)
		}); err != nil {
			t.Fatal(err)
		}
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
