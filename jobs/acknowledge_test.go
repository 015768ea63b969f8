package jobs_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// Somebody has tried to cancel it first: it can be given up all the same, and
// nothing of it runs any more, clean-up and the steps after it included.
func TestACancelledRunOnANodeThatIsGoneIsGivenUp(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		if err := h.Cluster.Fault("silent", "yes:data export"); err != nil {
			t.Fatal(err)
		}
		id := h.Run("U0ANN", "export cluster")
		h.Begun(id)
		if ans := h.Ask("U0ANN", "acknowledge "+id); !ans.Bad || !strings.Contains(ans.Text, "cancel "+id) {
			t.Errorf("a run whose node answers was given up: %s", ans.Text)
		}
		h.Fault("down@10.0.0.11", "yes")
		h.Ask("U0ANN", "cancel "+id)
		h.Remarked(id, "10.0.0.11")
		h.Away(time.Hour)
		h.Remarked(id, "acknowledge "+id)
		if ans := h.Ask("U0DAN", "run "+id); !strings.Contains(ans.Pre, "acknowledge "+id) { // Slack may be down
			t.Errorf("the record:\n%s", ans.Pre)
		}
		next := h.Run("U0ANN", "maintenance on")
		h.Until(next, runs.Queued)
		gone, _, err := h.Ledger.Load(t.Context(), id)
		must(t, err)
		if says, err := h.Engine.Waiting(t.Context(), next); err != nil || !strings.Contains(says, "`run "+id+"`") || !strings.Contains(says, gone.Unresponsive.Format("since 2006-01-02 ")) {
			t.Errorf("it waits in these words: %q, %v", says, err)
		}
		ans := h.Ask("U0ANN", "acknowledge "+id)
		if ans.Bad || !strings.Contains(ans.Text, "Gave up on run "+id) {
			t.Errorf("%+v", ans)
		}
		r := h.Until(id, runs.Lost)
		if r.Settled == nil || len(r.Steps) < 3 || r.Steps[1].Exit != nil || r.Steps[2].Sent {
			t.Errorf("the record: %+v", r)
		}
		h.Until(next, runs.Succeeded)
		h.Called(1, "data", "export")
		if _, err := runs.VerifyAudit(t.Context(), h.Store, auditlog.AuditHead{}); err != nil {
			t.Error(err)
		}
	})
}

// Whoever acknowledges the wrong one of two lost runs, or one twice, isn't told that others can start.
func TestAcknowledgingOneOfTwoUnblocksNothing(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	first, second := h.Run("U0ANN", "maintenance on"), ""
	h.Until(first, runs.Succeeded)
	second = h.Run("U0ANN", "maintenance off")
	h.Until(second, runs.Succeeded)
	h.Offline(func(tx store.Tx) (err error) {
		for _, id := range []string{first, second} {
			r, _, bad := enginetest.Records.Get(tx, id)
			r.State = runs.Lost
			err = errors.Join(err, bad, runs.Enqueue(tx, &r), enginetest.Records.Put(tx, id, r))
		}
		return err
	})
	if ans := h.Ask("U0ANN", "cancel "+first); !ans.Bad || strings.Contains(ans.Text, "ended") { // it may still run
		t.Error(ans.Text)
	}
	for range 2 {
		if ans := h.Ask("U0ANN", "acknowledge "+first); !strings.Contains(ans.Text, "queue is still blocked: the outcome of run "+second) {
			t.Error(ans.Text)
		}
	}
	if ans := h.Ask("U0ANN", "acknowledge "+second); !strings.Contains(ans.Text, "queue is unblocked") {
		t.Error(ans.Text)
	}
	if ans := h.Ask("U0ANN", "run "+first); strings.Contains(ans.Pre, "\nended") { // no one knows when
		t.Error(ans.Pre)
	}
}

// A lost import may still read its archive: until somebody has acknowledged it, no
// cluster's retention removes that.
func TestALostRunKeepsItsBackup(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	backup, lost := h.Run("U0ANN", "export cluster"), h.Run("U0ANN", "maintenance off")
	h.Until(backup, runs.Succeeded)
	h.Until(lost, runs.Succeeded)
	h.Offline(func(tx store.Tx) error {
		r, _, err := enginetest.Records.Get(tx, lost)
		r.State, r.Request.Operation, r.Request.Args = runs.Lost, "import cluster", []string{backup}
		return errors.Join(err, runs.Enqueue(tx, &r), enginetest.Records.Put(tx, lost, r))
	})
	for _, held := range []bool{true, false} {
		if err := h.Store.View(t.Context(), func(tx store.Tx) error {
			list, err := runs.Backups(tx, "prod")
			if len(list) != 1 || list[0].Held != held {
				t.Errorf("held: %t: %+v", held, list)
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
		h.Ask("U0ANN", "acknowledge "+lost)
	}
}

// A lost copy blocks only the copies behind it, and whoever looks for what blocks them finds it.
func TestClustersNamesALostCopy(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id, other := h.Run("U0ANN", "maintenance on"), h.Run("U0ANN", "maintenance off")
	h.Until(id, runs.Succeeded)
	h.Until(other, runs.Succeeded)
	h.Offline(func(tx store.Tx) error {
		r, _, err := enginetest.Records.Get(tx, id)
		r.State, r.Request.Operation, r.Request.Args = runs.Lost, "backups fetch", []string{"aaaaaaaaaa"}
		o, _, bad := enginetest.Records.Get(tx, other)
		o.State = runs.Lost
		return errors.Join(err, bad, runs.Enqueue(tx, &r), enginetest.Records.Put(tx, id, r), enginetest.Records.Put(tx, other, o))
	})
	if ans := h.Ask("U0ANN", "acknowledge "+other); !strings.Contains(ans.Text, "queue is unblocked") {
		t.Error(ans.Text)
	}
	if ans := h.Ask("U0ANN", "clusters"); !strings.Contains(ans.Text, "`acknowledge "+id+"`") || !strings.Contains(ans.Pre, "free") {
		t.Errorf("%s\n%s", ans.Text, ans.Pre)
	}
}
