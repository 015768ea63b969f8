package housekeeping_test

import (
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// A clock that is a year ahead when alsbot starts makes no record old.
func TestAWrongClockForgetsNothing(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := h.Run("U0DAN", "version")
		h.Until(id, runs.Succeeded)
		h.Away(365 * 24 * time.Hour)
		h.Pass(0)
		if r, _, err := h.Ledger.Load(t.Context(), id); err != nil || len(r.Steps) != 1 {
			t.Errorf("its record: %v", err)
		}
		if out, _, err := h.Engine.Output(t.Context(), id, 100); len(out) == 0 || err != nil {
			t.Errorf("its output: %q, %v", out, err)
		}
	})
}

// After alsbot was down for long, what is old goes all the same, in time.
func TestWhatIsOldGoesAfterALongStop(t *testing.T) {
	enginetest.Long(t)
	cfg := &config.Config{Store: config.Store{KeepRuns: 9 * 24 * time.Hour}}
	enginetest.Simulated(t, cfg, slog.New(slog.DiscardHandler), func(tx store.Tx) error {
		long := time.Now().UTC().AddDate(0, 0, -10)
		at := store.Bucket[string]{Name: "runs.time"}
		return errors.Join(
			at.Put(tx, long.Format("20060102T150405.000000000Z")+"/old", "old"),
			enginetest.Records.Put(tx, "old", runs.Run{ID: "old", State: runs.Succeeded, Asked: long, Ended: long}))
	}, func(h *enginetest.Rig) {
		for _, step := range []struct {
			wait time.Duration
			left int
		}{{90 * time.Hour, 1}, {30 * time.Hour, 0}} {
			time.Sleep(step.wait)
			synctest.Wait()
			if list, err := h.Ledger.Recent(t.Context(), "", 10); err != nil || len(list) != step.left {
				t.Errorf("%s later: %d runs, %v", step.wait, len(list), err)
			}
		}
	})
}
