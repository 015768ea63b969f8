package jobs_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// A crash in a read leaves output that no record counts. The next try begins
// anew: nothing of the first stands behind a shorter second.
func TestAReadBegunAgainKeepsNothingOfTheFirstTry(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	if err := h.Cluster.Fault("hang", "session"); err != nil {
		t.Fatal(err)
	}
	id := h.Run("U0DAN", "version")
	r := h.Until(id, runs.Running)
	if err := h.Store.WriteBlob(t.Context(), r.Steps[0].Blob, 0, bytes.Repeat([]byte("old line\n"), 1000)); err != nil {
		t.Fatal(err)
	}
	h.Stop()
	if err := h.Cluster.Fault("hang", ""); err != nil {
		t.Fatal(err)
	}
	h.Open()
	r = h.Until(id, runs.Succeeded)
	var all bytes.Buffer
	if err := h.Engine.WriteOutput(t.Context(), id, &all, true); err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(all.Bytes(), []byte("old line")) || int64(all.Len()) != r.Steps[0].Size {
		t.Errorf("%d bytes on record, %d bytes kept:\n%.300s", r.Steps[0].Size, all.Len(), all.Bytes())
	}
}

// unanswered makes it so that alsbot died before it heard that its node has
// begun a run's first step.
func unanswered(h *enginetest.Rig, id string) {
	h.T.Helper()
	h.Offline(func(tx store.Tx) error {
		r, _, err := enginetest.Records.Get(tx, id)
		if err != nil {
			return err
		}
		r.Steps[0].Begun = false
		return enginetest.Records.Put(tx, id, r)
	})
}

// alsbot dies before it hears that the node has begun, and then the node lets
// nobody look: that does not say that nothing was begun. The run stays what it
// is until the node answers.
func TestANodeThatRefusesDoesNotSayThatNothingBegan(t *testing.T) {
	enginetest.Long(t)
	h, id := enginetest.Installing(t)
	dir := filepath.Join(h.Cluster.Home(h.Cluster.Core), ".alsbot/runs")
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	unanswered(h, id)
	h.Eventually("runs", "word of it", func(tx store.Tx) (bool, error) {
		r, _, err := enginetest.Records.Get(tx, id)
		return strings.Contains(r.Remark, "drwxr-xr-x") || r.State.Final(), err
	})
	h.Until(id, runs.Running)
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	h.Begun(id)
	h.Ask("U0ANN", "cancel "+id)
	if r := h.Until(id, runs.Cancelled); r.Steps[0].Exit == nil {
		t.Errorf("the record: %+v", r.Steps[0])
	}
	h.Called(1, "patch", "install")
}

// alsbot dies before it hears that the node has begun, and comes back with a
// config by which the core is another machine: there nothing is begun.
func TestAStartIsNotSentAgainToAnotherPlace(t *testing.T) {
	enginetest.Long(t)
	h, id := enginetest.Installing(t)
	h.Kato("patch", "install") // a claim may be some time before the command
	was := h.Config.Clusters[0].Core
	h.Config.Clusters[0].Core = h.Config.Clusters[0].Addresses["10.0.0.12"]
	unanswered(h, id)
	if r := h.Until(id, runs.Lost); !strings.Contains(r.Trouble, was) || !strings.Contains(r.Trouble, h.Config.Clusters[0].Core) {
		t.Errorf("%s", r.Trouble)
	}
	h.Called(1, "patch", "install")
}

// A run keeps the runs_dir in which it began, whatever the config names now.
func TestARunKeepsItsRunsDir(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	for name, restart := range map[string]func(h *enginetest.Rig, id string){
		"begun":             func(h *enginetest.Rig, id string) { h.Begun(id); h.Restart() },
		"without an answer": unanswered,
	} {
		h, id := enginetest.Installing(t)
		h.Kato("patch", "install")
		h.Config.Clusters[0].RunsDir = ".alsbot/others"
		restart(h, id)
		h.Begun(id)
		h.Ask("U0ANN", "cancel "+id)
		if r := h.Until(id, runs.Cancelled, runs.Lost); r.State != runs.Cancelled || r.Steps[0].Exit == nil {
			t.Errorf("%s: %s %s", name, r.State, r.Trouble)
		}
		h.Called(1, "patch", "install")
	}
}

// An engine that is told to stop does, also when a node does not answer, and
// says so to who asks then.
func TestStopsBesideAHangingNode(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	if err := h.Cluster.Fault("hang", "session"); err != nil {
		t.Fatal(err)
	}
	h.Until(h.Run("U0DAN", "version"), runs.Running)
	h.Run("U0ANN", "patch install")
	stopped := make(chan struct{})
	first := h.Engine
	go func() { h.Stop(); close(stopped) }()
	select {
	case <-stopped:
	case <-time.After(enginetest.Safety):
		t.Fatal("it does not stop")
	}
	ans, err := first.Ask(t.Context(), reply.Ask{Key: "late", By: enginetest.Slack("U0DAN"), Text: "version"})
	if err != nil || !ans.Bad || ans.Run != "" {
		t.Errorf("asked after the end: %+v, %v", ans, err)
	}
	h.Open()
}

// A step that prints nothing is shown all the same: else the message names the one before it.
func TestASilentStepIsNews(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Fault("silent", "yes:config set")
	h.Begun(h.Run("U0ANN", "maintenance on"))
	select {
	case <-h.Engine.Progress():
	case <-time.After(enginetest.Safety):
		t.Error("no one hears that it has begun")
	}
}

// The steps of a read are recorded at its end: until then, nothing says that they haven't run.
func TestTheStepsOfARunningReadMayRun(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Fault("hang", "session")
	id := h.Run("U0DAN", "version")
	h.Until(id, runs.Running)
	if ans := h.Ask("U0DAN", "run "+id); strings.Contains(ans.Pre, "not run") || !strings.Contains(ans.Pre, "no result yet") {
		t.Error(ans.Pre)
	}
	if ans := h.Ask("U0ANN", "acknowledge "+id); strings.Contains(ans.Text, "answers") { // its node hangs
		t.Error(ans.Text)
	}
}

// Where nothing was read, nobody is told that 0 roles are running.
func TestNothingReadIsNoPartialResult(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Fault("down@"+h.Cluster.Core, "yes")
	for _, command := range []string{"status", "nodes", "processes", "history"} {
		if r := h.Until(h.Run("U0DAN", command), runs.Failed); strings.Contains(r.Verdict.Summary, "Partial result") {
			t.Errorf("%s: %s", command, r.Verdict.Summary)
		}
	}
}

// A command that was cancelled before it answered has no exit status.
func TestACancelledReadHasNoExitStatus(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Fault("hang", "session")
	id := h.Run("U0DAN", "version")
	h.Until(id, runs.Running)
	h.Ask("U0DAN", "cancel "+id)
	if r := h.Until(id, runs.Cancelled); r.Steps[0].Exit != nil {
		t.Errorf("exit status %d", *r.Steps[0].Exit)
	} else if strings.Contains(r.Trouble, "undone") { // it has done nothing
		t.Error(r.Trouble)
	}
}
