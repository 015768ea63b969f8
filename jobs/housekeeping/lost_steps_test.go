package housekeeping_test

import (
	"errors"
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

var (
	leftoversOf = store.Bucket[struct{}]{Name: "leftovers"}
)

// givenUp returns an export that was given up, as its node is gone.
func givenUp(h *enginetest.Rig, export string) (id string) {
	h.T.Helper()
	h.Fault("silent", "yes:data export")
	id = h.Run("U0ANN", export)
	h.Pass(time.Second)
	h.Fault("down@10.0.0.11", "yes")
	h.Remarked(id, "10.0.0.11")
	h.Away(time.Hour)
	h.Pass(0) // The first watch after the start finds the run still running.
	h.Remarked(id, "acknowledge "+id)
	h.Ask("U0ANN", "acknowledge "+id)
	h.Until(id, runs.Lost)
	return id
}

// back brings a given-up run's node back, until nothing of the run is left to be done there.
func back(h *enginetest.Rig, id string) {
	h.T.Helper()
	h.Fault("down@10.0.0.11", "")
	h.Restart()
	h.Eventually("leftovers", "the end of what it has left", func(tx store.Tx) (bool, error) {
		_, there, err := leftoversOf.Get(tx, id)
		return !there, err
	})
}

// The node comes back and knows nothing of the run.
func TestANodeThatWasSetUpAnewIsSaid(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := givenUp(h, "export cluster")
		h.Direct.Forget("10.0.0.11")
		back(h, id)
		if says := strings.Join(h.Posted(), "\n"); !strings.Contains(says, "which can't say how it ended") {
			t.Errorf("the channel hears %s", says)
		}
		if r := h.Until(id, runs.Lost); !strings.Contains(r.Trouble, "set up again") || !strings.Contains(r.Next.Text, "output "+id) {
			t.Errorf("the record: %s %s", r.Trouble, r.Next.Text)
		}
		h.Called(1, "data", "export")
	})
}

// The node comes back after a power cut: nothing of the run is left there, and
// people who wait for word of it hear that.
func TestANodeThatLostItsPowerIsSaid(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := givenUp(h, "export cluster")
		must(t, h.Direct.Die("10.0.0.11"))
		private := h.Cluster.Path("10.0.0.11", "/home/"+h.Cluster.User+"/.alsbot-"+id)
		if _, err := os.Stat(private); err != nil {
			t.Error(err)
		}
		back(h, id)
		if _, err := os.Stat(private); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the private directory of the export: %v", err)
		}
		if says := strings.Join(h.Posted(), "\n"); !strings.Contains(says, "Run "+id+" (export cluster @prod) no longer runs on") {
			t.Errorf("the channel hears %s", says)
		}
		h.Called(1, "data", "export")
	})
}

// That somebody gave up on a run doesn't bring its node back.
func TestGivingUpBringsNoNodeBack(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := givenUp(h, "export cluster")
		if says := strings.Join(h.Posted(), "\n"); !strings.Contains(says, "the node of run "+id+" doesn't answer") {
			t.Errorf("before anybody gave up, the channel heard %q", says)
		}
		h.Restart()
		h.Eventually(clusterkeys.Watches, "another look", func(tx store.Tx) (bool, error) {
			found, err := problemstore.FindingOf(tx, "prod", problemstore.AbandonedNode)
			return strings.Contains(found.Text, "gave up"), err
		})
		if says := strings.Join(h.Posted(), "\n"); strings.Contains(says, "✅") || !strings.Contains(says, id) {
			t.Errorf("the channel hears %s", says)
		}
		h.Direct.Forget("10.0.0.11")
		back(h, id)
		h.Restart()
		h.Eventually("outbox", "the end of it", func(store.Tx) (bool, error) {
			return strings.Contains(strings.Join(h.Posted(), "\n"), "✅ Solved on @prod: no run waits for a silent node"), nil
		})
	})
}

// While another of the run's nodes is still down, what became of it is said once, not every
// ten minutes.
func TestWhatBecameOfALostRunIsSaidOnce(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := givenUp(h, "export cluster --maintenance")
		h.Direct.Forget("10.0.0.11")
		h.Fault("down@10.0.0.10", "yes")
		h.Fault("down@10.0.0.11", "")
		h.Restart()
		said := func() int { return strings.Count(strings.Join(h.Posted(), "\n"), "which can't say how it ended") }
		h.Eventually("outbox", "the word of it", func(store.Tx) (bool, error) { return said() > 0, nil })
		h.Fault("down@10.0.0.10", "")
		back(h, id)
		if r := h.Until(id, runs.Lost); said() != 1 || strings.Count(r.Trouble, "Later, alsbot found") != 1 {
			t.Errorf("said %d times; the record: %s", said(), r.Trouble)
		}
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// What became of a run that is lost is looked for on its node; its files go
// when that is on record.
func TestWhatBecameOfALostRunIsFound(t *testing.T) {
	t.Parallel()
	h, id := enginetest.Lost(t)
	name := h.Config.Clusters[0].Name
	if w, err := h.Engine.Watched(t.Context(), name); err != nil || len(w.Lost) != 1 || w.Lost[0].ID != id {
		t.Errorf("monitoring sees as lost: %v, %v", w.Lost, err)
	}
	h.Ask("U0ANN", "acknowledge "+id)
	if w, err := h.Engine.Watched(t.Context(), name); err != nil || len(w.Lost) != 0 {
		t.Errorf("monitoring still sees as lost: %v, %v", w.Lost, err)
	}
	h.Restart()
	h.Eventually("outbox", "the word that it still runs", func(store.Tx) (bool, error) {
		return strings.Contains(strings.Join(h.Posted(), "\n"), "run "+id+" (patch install @prod) still runs there"), nil
	})
	if err := syscall.Kill(h.Kato("patch", "install"), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	ended := h.Cluster.Path("10.0.0.10", "/home/"+h.Cluster.User+"/.alsbot/runs/"+id+"-1/exit")
	for limit := time.Now().Add(enginetest.Safety); ; runtime.Gosched() {
		if status, err := os.ReadFile(ended); err == nil && strings.HasPrefix(string(status), "exit ") {
			break
		} else if time.Now().After(limit) {
			t.Fatalf("the node does not see the end: %q, %v", status, err)
		}
	}
	h.Restart()
	h.Eventually("leftovers", "the end of what it has left", func(tx store.Tx) (bool, error) {
		_, there, err := leftoversOf.Get(tx, id)
		return !there, err
	})
	r := h.Until(id, runs.Lost)
	if s := r.Steps[0]; s.Exit == nil || *s.Exit != 137 || !strings.Contains(s.Trouble, "exit status 137") {
		t.Errorf("the record: %+v", s)
	}
	if says := strings.Join(h.Posted(), "\n"); !strings.Contains(says, "Run "+id+" (patch install @prod) ended on core (@prod) with exit status 137") {
		t.Errorf("the channel hears %s", says)
	} else if all := says + r.Trouble + r.Steps[0].Trouble; strings.Contains(all, "reachable again") || strings.Contains(all, "gave up") {
		t.Errorf("the node answered all the time, and nobody has given up: %s", all)
	}
	h.Called(1, "patch", "install")
}
