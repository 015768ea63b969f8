package jobs_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// A snapshot is put back that was taken while a run was under way. The node
// has been cleaned since; what it printed is still beside the store, whole,
// and so the run ends as it did.
func TestARestoredRunHasItsOutput(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	h.Fault("slow", "20ms:data export")
	id := h.Run("U0ANN", "export cluster")
	h.Begun(id)
	copied, err := os.Create(h.Config.Store.Path + ".copy")
	if err != nil {
		t.Fatal(err)
	}
	if err := h.Store.Snapshot(t.Context(), copied); err != nil {
		t.Fatal(err)
	}
	if err := copied.Close(); err != nil {
		t.Fatal(err)
	}
	first := h.Until(id, runs.Succeeded)
	h.Eventually("leftovers", "a clean node", func(tx store.Tx) (bool, error) {
		_, there, err := store.Bucket[struct{}]{Name: "leftovers"}.Get(tx, id)
		return !there, err
	})
	h.Stop()
	if err := os.Rename(copied.Name(), h.Config.Store.Path); err != nil {
		t.Fatal(err)
	}
	h.Open()
	again := h.Until(id, runs.Succeeded)
	for i, s := range again.Steps {
		if s.Trouble != "" || s.Size != first.Steps[i].Size || s.Exit == nil || *s.Exit != 0 {
			t.Errorf("step %d: %d of %d bytes: %s", i+1, s.Size, first.Steps[i].Size, s.Trouble)
		}
	}
	h.Called(1, "data", "export")
}

// Where nothing tells how such a run went on, it may have succeeded: it isn't called failed, and
// nobody is told to run it again. Nothing of it begins that hadn't begun.
func TestARestoredRunWhoseEndIsLost(t *testing.T) {
	enginetest.Long(t)
	for _, c := range []struct {
		name, command, slow string
		was                 func(first *runs.StepRecord) // in the snapshot
		want                runs.State
	}{
		{"its output is gone", "export cluster", "20ms:data export", func(*runs.StepRecord) {}, runs.Lost},
		{"before the first change", "restart", "100ms:restart", func(s *runs.StepRecord) { s.Step.Repeatable = true }, runs.Void},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			h := enginetest.New(t, nil)
			h.Fault("slow", c.slow)
			id := h.Run("U0ANN", c.command)
			if c.command == "restart" {
				h.Until(id, runs.Awaiting)
				h.Press("U0BOB", id, true)
			}
			h.Begun(id)
			putBack(h, id, snapshotOf(h), c.was, c.want)
		})
	}
}

// The snapshot is of the moment between two steps, and is put back an hour later.
func TestARunThatIsRestoredBetweenTwoStepsIsLost(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := h.Run("U0ANN", "restart")
		h.Until(id, runs.Awaiting)
		h.DiesWhen(id, func(r runs.Run, _ runs.Approval) bool { return len(r.Steps) > 1 && !r.Steps[0].Ended.IsZero() })
		h.Press("U0BOB", id, true)
		h.Pass(0)
		if r := h.Until(id, runs.Running); r.Steps[0].Ended.IsZero() || r.Steps[1].Sent {
			t.Fatalf("it is not between two steps: %+v", r.Steps)
		}
		snapshot := snapshotOf(h)
		h.Away(0)
		h.Pass(time.Hour)
		putBack(h, id, snapshot, func(*runs.StepRecord) {}, runs.Lost)
	})
}

// snapshotOf takes a snapshot of the store, and returns its file.
func snapshotOf(h *enginetest.Rig) string {
	h.T.Helper()
	copied, err := os.Create(h.Config.Store.Path + ".copy")
	must(h.T, err)
	must(h.T, errors.Join(h.Store.Snapshot(h.T.Context(), copied), copied.Close()))
	return copied.Name()
}

// putBack lets a run succeed and its node be cleaned, restores a snapshot without the output, and checks how the run ends then.
func putBack(h *enginetest.Rig, id, snapshot string, was func(first *runs.StepRecord), want runs.State) {
	t, path := h.T, h.Config.Store.Path
	h.Until(id, runs.Succeeded)
	h.Eventually("leftovers", "a clean node", func(tx store.Tx) (bool, error) {
		_, there, err := store.Bucket[struct{}]{Name: "leftovers"}.Get(tx, id)
		return !there, err
	})
	ran, err := h.Cluster.Called("restart")
	must(t, err)
	h.Stop()
	must(t, errors.Join(os.Rename(snapshot, path), os.RemoveAll(path+".output")))
	h.Offline(func(tx store.Tx) error {
		r, _, err := enginetest.Records.Get(tx, id)
		was(&r.Steps[0])
		return errors.Join(err, enginetest.Records.Put(tx, id, r), auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "restored"}))
	})
	r := h.Until(id, runs.Lost, runs.Unconfirmed, runs.Failed, runs.Succeeded, runs.Void)
	if r.State != want || r.State == runs.Void && r.IsSafeToRepeat() || strings.Contains(r.Next.Text, "retry") ||
		!strings.Contains(r.Why(), "store was restored") {
		t.Errorf("%s: %s\nNext: %s", r.State, r.Why(), r.Next)
	}
	if r.State == runs.Void { // the approvers are asked again, for a run that begins anew
		again := h.Until(strings.TrimPrefix(strings.Join(r.Next.Offers, ""), "run "), runs.Awaiting)
		if !again.Started.IsZero() || len(again.Steps) > 0 {
			t.Errorf("the new request has begun: %v, %d steps", again.Started, len(again.Steps))
		}
	}
	h.Called(len(ran), "restart")
}

// A snapshot has no outputs. Where they were lost with the disk, what a
// command has printed so far is fetched again from its node, and the run goes
// on to its end.
func TestARunGoesOnThatHasLostItsOutput(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	h.Fault("slow", "300ms:data export")
	id := h.Run("U0ANN", "export cluster")
	at := 0 // the step that exports
	h.Eventually("runs", "some output", func(tx store.Tx) (bool, error) {
		r, _, err := enginetest.Records.Get(tx, id)
		at = slices.IndexFunc(r.Steps, func(s runs.StepRecord) bool { return s.Step.Key == "export" })
		return at >= 0 && r.Steps[at].Size > 0, err
	})
	h.Stop()
	if err := os.RemoveAll(h.Config.Store.Path + ".output"); err != nil {
		t.Fatal(err)
	}
	h.Open()
	r := h.Until(id, runs.Succeeded)
	for i, s := range r.Steps[at:] { // what ended before has no output any more
		n, err := h.Store.BlobSize(t.Context(), s.Blob)
		if err != nil || n != s.Size || s.Trouble != "" {
			t.Errorf("step %d: %d of %d bytes are here, %v: %s", at+i+1, n, s.Size, err, s.Trouble)
		}
	}
	h.Called(1, "data", "export")
}

// What is open in an earlier store that was put back may have run since: it can't be approved
// again, and no one is told that nothing ran, or to request it again. A new request says so.
func TestARestoredRequestMayHaveRun(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "patch install")
	h.Until(id, runs.Awaiting)
	h.Offline(func(tx store.Tx) error { return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "restored"}) })
	r := h.Until(id, runs.Void)
	if strings.Contains(r.Next.Text, "`retry") || len(r.Next.Offers) != 1 || r.IsSafeToRepeat() || !r.MayHaveRun {
		t.Fatalf("%s\nNext: %s", r.Why(), r.Next)
	}
	if again := h.Until(strings.TrimPrefix(r.Next.Offers[0], "run "), runs.Awaiting); again.Replaces != id || !strings.Contains(again.Changed, "may have run already") {
		t.Errorf("it replaces %q: %s", again.Replaces, again.Changed)
	}
	if ans := h.Press("U0BOB", id, true); !ans.Bad || strings.Contains(ans.Text, "othing ran") {
		t.Error(ans.Text)
	}
}

// What needs no approval may have been cancelled since, or have run: it doesn't begin either,
// whether it was being planned or waited for its turn.
func TestARestoredChangeBeginsNothing(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Fault("silent", "yes:data export")
	busy := h.Run("U0ANN", "export cluster")
	h.Begun(busy)
	queued := h.Run("U0ANN", "maintenance on")
	h.Until(queued, runs.Queued)
	h.Fault("hang", "session")
	planned := h.Run("U0ANN", "patch install --no-restart")
	h.Offline(func(tx store.Tx) error { return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "restored"}) })
	h.Fault("hang", "")
	for _, id := range []string{queued, planned} {
		if r := h.Until(id, runs.Void, runs.Succeeded); r.State != runs.Void || !r.MayHaveRun {
			t.Errorf("%s: %s\nNext: %s", r.State, r.Why(), r.Next)
		}
	}
	h.Ask("U0ANN", "cancel "+busy)
	h.Until(busy, runs.Cancelled)
	h.Called(0, "config", "set")
	h.Called(0, "patch", "install")
}
