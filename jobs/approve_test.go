package jobs_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs/reply"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// alsbot dies between the last press and the start, and is back the next
// day: nobody expects what they approved yesterday to start now.
func TestAnApprovalOfYesterdayStartsNothing(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := h.Run("U0ANN", "patch install")
		h.Until(id, runs.Awaiting)
		h.DiesWhen(id, func(_ runs.Run, a runs.Approval) bool { return len(a.Votes) > 0 })
		h.Press("U0BOB", id, true)
		h.Away(24 * time.Hour)
		r := h.Until(id, runs.Expired)
		if !strings.Contains(r.Trouble, "approved, but alsbot couldn't start it") || // its clock may have jumped
			!strings.Contains(r.Next.Text, "retry "+id) {
			t.Errorf("%s\n%s", r.Trouble, r.Next.Text)
		}
		h.Called(0, "patch", "install")
	})
}

// A reason reaches who asked, everybody who sees the request, and the audit log.
func TestARejectionSaysWhy(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "patch install")
	h.Until(id, runs.Awaiting)
	if ans, err := h.Engine.Decide(t.Context(), id, false, "never", enginetest.Slack("U0DAN")); err != nil || !ans.Bad {
		t.Errorf("a viewer rejected it: %+v, %v", ans, err)
	}
	if ans, err := h.Engine.Decide(t.Context(), id, false, " not on\x1b[31m\n Fridays ", enginetest.Slack("U0BOB")); err != nil || ans.Bad {
		t.Errorf("%+v, %v", ans, err)
	}
	h.Until(id, runs.Rejected)
	r, a, err := h.Ledger.Load(t.Context(), id)
	if err != nil || r.Trouble != "rejected by @U0BOB: not on [31m Fridays" || a.Why != "not on [31m Fridays" {
		t.Errorf("%q, %+v, %v", r.Trouble, a, err)
	}
	kept := false
	if err := h.Store.View(t.Context(), func(tx store.Tx) error {
		return store.Bucket[auditlog.Entry]{Name: "audit"}.Scan(tx, store.Range{}, func(_ string, en auditlog.Entry) bool {
			kept = kept || en.Run == id && en.Action == "rejected" && en.Detail == r.Trouble && en.By == enginetest.Slack("U0BOB")
			return true
		})
	}); err != nil || !kept {
		t.Errorf("it isn't in the audit log: %v", err)
	}
}

// Nobody approves what can't be read in full: the request waits, and can be
// rejected.
func TestUnshownRequestIsNotApproved(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "patch install")
	h.Until(id, runs.Awaiting)
	show := func(unshown string, filed bool) {
		t.Helper()
		if err := h.Store.Update(t.Context(), func(tx store.Tx) error {
			changed, err := runs.SetShown(tx, id, unshown, filed)
			if err == nil && !changed {
				t.Error("nothing was recorded")
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	show("its file isn't there yet", false)
	ans, err := h.Engine.Decide(t.Context(), id, true, "", enginetest.Slack("U0BOB"))
	if err != nil || !ans.Bad || !strings.Contains(ans.Text, "Your approval didn't count: its file isn't there yet") || !strings.Contains(ans.Text, "`run "+id+"`") {
		t.Errorf("%+v, %v", ans, err)
	}
	if r, a, err := h.Ledger.Load(t.Context(), id); err != nil || r.State != runs.Awaiting || len(a.Votes) > 0 {
		t.Errorf("it is %s with %+v, %v", r.State, a, err)
	}
	shown, err := h.Engine.Ask(t.Context(), reply.Ask{Key: "look", By: enginetest.Slack("U0BOB"), Text: "run " + id})
	if err != nil || !strings.Contains(shown.Pre, "no Approve button: its file") || !strings.Contains(shown.Pre, "kato patch install") {
		t.Errorf("run shows\n%s\n%v", shown.Pre, err)
	}
	show("", true)
	if ans, err := h.Engine.Decide(t.Context(), id, true, "", enginetest.Slack("U0BOB")); err != nil || ans.Bad {
		t.Errorf("%+v, %v", ans, err)
	}
	h.Until(id, runs.Succeeded)
	h.Called(1, "patch", "install")
}

func TestUnshownRequestIsRejected(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "patch install")
	h.Until(id, runs.Awaiting)
	if err := h.Store.Update(t.Context(), func(tx store.Tx) error {
		_, err := runs.SetShown(tx, id, "the file is not there yet", false)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if ans, err := h.Engine.Decide(t.Context(), id, false, "", enginetest.Slack("U0BOB")); err != nil || ans.Bad {
		t.Errorf("%+v, %v", ans, err)
	}
	h.Until(id, runs.Rejected)
	h.Called(0, "patch", "install")
}

// approvedWithoutSlack approves a run, and keeps alsbot from looking people up before it starts.
func approvedWithoutSlack(h *enginetest.Rig, id string) {
	h.T.Helper()
	h.Until(id, runs.Awaiting)
	h.Groups.Silent(true)
	h.Offline(func(tx store.Tx) error {
		a, _, err := runs.GetApproval(tx, id)
		a.State, a.Votes = runs.ApprovalChecking, []runs.Vote{{By: enginetest.Slack("U0BOB"), At: time.Now()}}
		return errors.Join(err, runs.PutApproval(tx, a))
	})
}

// What is approved waits for nobody's approval, even if Slack keeps alsbot from starting it.
func TestWhatIsApprovedWaitsForNoApproval(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "patch install")
	approvedWithoutSlack(h, id)
	if ans := h.Ask("U0ANN", "approvals"); strings.Contains(ans.Pre, id) {
		t.Errorf("%s\n%s", ans.Text, ans.Pre)
	}
}

// People find a request where it is: the approvers' channel may have refused it.
func TestARequestIsNamedWhereItIs(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "patch install")
	h.Until(id, runs.Awaiting)
	h.Offline(func(tx store.Tx) error { return runs.SetPosted(tx, id, "C0OTHER") })
	for _, ans := range []reply.Answer{h.Ask("U0ANN", "approvals"), h.Ask("U0BOB", "approve "+id)} {
		if len(ans.Channels) != 1 || ans.Channels[0] != "C0OTHER" {
			t.Errorf("%s %q", ans.Text, ans.Channels)
		}
	}
}

// Whoever approves hears that it can't start yet, and because of what.
func TestWhatIsApprovedWaitsForTheRunBeforeIt(t *testing.T) {
	t.Parallel()
	h, first := enginetest.Installing(t)
	id := h.Run("U0ANN", "restart dea")
	h.Until(id, runs.Awaiting)
	if ans := h.Press("U0BOB", id, true); ans.Bad || !strings.Contains(ans.Text, "`run "+first+"`") {
		t.Errorf("%+v", ans)
	}
}

// A run that was approved and then cancelled may have done much: a late press isn't told that it never began.
func TestALatePressOnACancelledRun(t *testing.T) {
	t.Parallel()
	h, id := enginetest.Installing(t)
	h.Ask("U0ANN", "cancel "+id)
	h.Until(id, runs.Cancelled)
	if ans := h.Press("U0BOB", id, true); !ans.Bad || strings.Contains(ans.Text, "before") {
		t.Errorf("%+v", ans)
	}
}

// The run's own message hears of the last approval at once: the check of the cluster may take minutes.
func TestTheRunHearsOfItsApproval(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "restart dea")
	h.Until(id, runs.Awaiting)
	h.Fault("hang", "session")
	told := func() (n int) {
		rows, err := h.Ledger.Outbox(t.Context(), 100)
		if err != nil {
			t.Fatal(err)
		}
		for _, row := range rows {
			if row.Kind == runs.PostRun {
				n++
			}
		}
		return n
	}
	before := told()
	if h.Press("U0BOB", id, true); told() != before+1 {
		t.Error("its message still says that it waits for approval")
	}
}

// Two requests for the same are one wish: what the first has done doesn't happen again by an approval that was asked for before.
func TestAnApprovalStartsNothingTwice(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	h := enginetest.New(t, nil)
	first, second, other := h.Run("U0ANN", "restart controller"), h.Run("U0ANN", "restart controller --node 10.0.0.10 --reason again"), h.Run("U0ANN", "restart dea")
	for _, id := range []string{first, second, other} {
		h.Until(id, runs.Awaiting)
	}
	h.Press("U0BOB", first, true)
	h.Until(first, runs.Succeeded)
	h.Press("U0CAT", other, true)
	h.Until(other, runs.Succeeded)
	h.Press("U0CAT", second, true)
	r := h.Until(second, runs.Void)
	if !strings.Contains(r.Trouble, "run "+first+" (`restart controller") {
		t.Error(r.Trouble)
	}
	h.Called(1, "restart", "controller")
	renewed := h.Run("U0ANN", r.Next.Commands[0]) // who approves this one has read of the first
	h.Until(renewed, runs.Awaiting)
	h.Press("U0CAT", renewed, true)
	h.Until(renewed, runs.Succeeded)
	h.Called(2, "restart", "controller")
}
