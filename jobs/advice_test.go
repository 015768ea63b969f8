package jobs_test

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// What went wrong is said once, and what to do about it is the executor's own
// advice and stands beside it, not in it.
func TestATroubleAndItsAdviceAreSaidOnce(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	const says = "@prod is unreachable: 10.0.0.10 refuses connections"
	h.Fault("down@10.0.0.10", "yes")
	r := h.Until(h.Run("U0ANN", "version"), runs.Failed)
	if r.Trouble != "" || r.Verdict.Summary != says+". Nothing changed." {
		t.Errorf("%s\n%s", r.Verdict.Summary, r.Trouble)
	}
	if r.Next.Text != "Check that sshd is running there, then type `retry "+r.ID+"`." {
		t.Errorf("next: %s", r.Next.Text)
	}
	if s := r.Steps[0]; !strings.HasSuffix(s.Trouble, "connection refused") || s.Fix.Text != "check that sshd is running there" {
		t.Errorf("the step: %q, %q", s.Trouble, s.Fix.Text)
	}
	why := ""
	if err := h.Store.View(t.Context(), func(tx store.Tx) error {
		return store.Bucket[auditlog.Entry]{Name: "audit"}.Scan(tx, store.Range{}, func(_ string, en auditlog.Entry) bool {
			if en.Run == r.ID && en.Action == "failed" {
				why = en.Detail
			}
			return true
		})
	}); err != nil || !strings.Contains(why, says) {
		t.Errorf("the audit log: %q, %v", why, err)
	}
	r = h.Until(h.Run("U0ANN", "patch install"), runs.Failed)
	if r.Trouble != says+". Nothing changed" || r.Next.Text != "Check that sshd is running there, then type `retry "+r.ID+"`." {
		t.Errorf("%s\n%s", r.Trouble, r.Next.Text)
	}
}

// A cancel is nobody's fault: no node is to be looked at.
func TestACancelAdvisesNothingAboutTheNode(t *testing.T) {
	t.Parallel()
	h, id := enginetest.Installing(t)
	h.Ask("U0ANN", "cancel "+id)
	r := h.Until(id, runs.Cancelled)
	if s := r.Steps[0]; s.Trouble != "cancelled" || s.Fix.Text != "" || strings.Contains(r.Next.Text, "heck that the node is up") {
		t.Errorf("%q, %q; next: %s", s.Trouble, s.Fix, r.Next.Text)
	}
}
