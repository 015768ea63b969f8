package housekeeping_test

import (
	"fmt"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/sim/enginetest"
	"alsbot/sim/faraway"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// What ended longer ago than keep_runs goes, with its output and its indexes.
// What is open, lost without an acknowledgement, or has only just ended
// stays, however long ago it was asked for.
func TestRetention(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) { c.Store.KeepRuns, c.Approval.ExpiresAfter = 24*time.Hour, 100*time.Hour }, func(t *testing.T, h *enginetest.Rig) {
		old := h.Until(h.Run("U0DAN", "version"), runs.Succeeded)
		justEnded := h.Until(h.Run("U0ANN", "restart router"), runs.Awaiting).ID
		h.Until(h.Run("U0ANN", "restart dea"), runs.Awaiting)
		h.Lose()
		h.Pass(23 * time.Hour)
		h.Ask("U0ANN", "cancel "+justEnded)
		h.Pass(3 * time.Hour)
		h.Eventually("runs", "the end of the old run", func(tx store.Tx) (bool, error) {
			_, there, err := enginetest.Records.Get(tx, old.ID)
			return !there, err
		})
		if n, err := h.Store.BlobSize(t.Context(), old.Steps[0].Blob); n != 0 || err != nil {
			t.Errorf("its output is still there: %d bytes, %v", n, err)
		}
		for _, cluster := range []string{"", "prod"} {
			list, err := h.Ledger.Recent(t.Context(), cluster, 10)
			if err != nil || len(list) != 3 {
				t.Errorf("of %q are left: %d runs, %v", cluster, len(list), err)
			}
		}
	})
}

// The audit log says what retention has removed, and misses nothing of it.
func TestRetentionIsInTheAuditLog(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	old := h.Run("U0DAN", "version")
	h.Until(old, runs.Succeeded)
	h.UntilEnded(old)
	h.Config.Store.KeepRuns = -time.Hour // it is old already
	h.Restart()
	h.Eventually("runs", "the end of the old run", func(tx store.Tx) (bool, error) {
		_, there, err := runs.Get(tx, old)
		return !there, err
	})
	v, err := runs.VerifyAudit(t.Context(), h.Store, auditlog.AuditHead{})
	if err != nil || v.Runs != 0 {
		t.Errorf("%+v, %v", v, err)
	}
	if err := h.Store.View(t.Context(), func(tx store.Tx) error {
		list, _, err := auditlog.EntriesOf(tx, old, 10)
		if n := len(list); n != 4 || list[0].Action != "asked" || list[n-1].Action != "removed" || list[n-1].Cluster != "prod" {
			t.Errorf("the entries of the removed run: %+v", list)
		}
		return err
	}); err != nil {
		t.Error(err)
	}
}

// A schedule's ledger does not grow for ever; its newest lines stay.
func TestTheLedgerIsBounded(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "often", Cluster: "prod", Cron: faraway.Cron(), Timezone: "UTC", Command: "version"}}
	})
	const kept = 20_000
	key := func(i int) string { return fmt.Sprintf("often/2020%010d", i) }
	h.Offline(func(tx store.Tx) error {
		for i := range kept + 50 {
			if err := tx.Put("slots", key(i), []byte(`{"outcome":"ran"}`)); err != nil {
				return err
			}
		}
		return nil
	})
	h.Eventually("slots", "the end of the oldest line", func(tx store.Tx) (bool, error) {
		v, err := tx.Get("slots", key(49))
		return v == nil, err
	})
	if err := h.Store.View(t.Context(), func(tx store.Tx) error {
		v, err := tx.Get("slots", key(50))
		if v == nil {
			t.Error("more went than had to")
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
}
