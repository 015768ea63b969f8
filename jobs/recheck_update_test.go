package jobs_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/window"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// An update of alsbot voids no request. If the commands are other ones now, approvers are asked again and
// told why, once.
func TestAnUpdateLosesNoRequest(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	for name, argv := range map[string]string{"the same": "", "other commands": "--old"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := enginetest.New(t, func(c *config.Config) {
				w, err := window.Parse(time.Now().UTC().AddDate(0, 0, 3).Format("Mon") + " 02:00-03:00")
				if err != nil {
					t.Fatal(err)
				}
				c.Clusters[0].Windows = []config.Window{w}
			})
			open, approved := h.Run("U0ANN", "restart router"), h.Run("U0ANN", "restart dea")
			h.Until(open, runs.Awaiting)
			h.Until(approved, runs.Awaiting)
			h.Press("U0BOB", approved, true)
			h.Until(approved, runs.Queued)
			h.Offline(func(tx store.Tx) error { return earlier(tx, argv, open, approved) })
			var reminders []string
			for _, id := range []string{open, approved} {
				h.Eventually("runs", "the present plan", func(tx store.Tx) (bool, error) {
					r, _, err := runs.Get(tx, id)
					return r.Plan.Version == "", err
				})
				r, a, err := h.Ledger.Load(t.Context(), id)
				if err != nil || a.Digest != r.Digest || strings.Contains(r.Changed, "alsbot was updated") != (argv != "") {
					t.Errorf("%s: %v; changed: %q; the approval is for %s, the plan is %s", r.Text, err, r.Changed, a.Digest, r.Digest)
				}
				if other := argv != ""; a.Outdated != other || a.Filed == other {
					t.Errorf("%s: outdated: %t, the plan's file counts: %t", r.Text, a.Outdated, a.Filed)
				}
				if r.State == runs.Awaiting {
					h.Press("U0BOB", id, true)
				}
				h.Until(id, runs.Queued)
			}
			rows, err := h.Ledger.Outbox(t.Context(), 100)
			if err != nil {
				t.Fatal(err)
			}
			for _, row := range rows {
				if row.Kind == runs.PostReminder {
					reminders = append(reminders, row.Run)
				}
			}
			if want := map[string]int{"": 0, "--old": 2}[argv]; len(reminders) != want {
				t.Errorf("approvers are mentioned for %q", reminders)
			}
		})
	}
}

// earlier makes the plans of runs those of an earlier version, with one more argument.
func earlier(tx store.Tx, argv string, ids ...string) error {
	records, approvals := store.Bucket[runs.Run]{Name: "runs"}, store.Bucket[runs.Approval]{Name: "approvals"}
	for _, id := range ids {
		r, _, err := records.Get(tx, id)
		if err != nil {
			return err
		}
		r.Plan.Version = "earlier"
		if argv != "" {
			r.Plan.Steps[0].Argv = append(r.Plan.Steps[0].Argv, argv)
		}
		r.Digest = r.Plan.Digest()
		a, _, err := approvals.Get(tx, id)
		if err != nil {
			return err
		}
		a.Digest, a.Filed = r.Digest, true
		if err := records.Put(tx, id, r); err != nil {
			return err
		}
		if err := approvals.Put(tx, id, a); err != nil {
			return err
		}
	}
	return nil
}
