package housekeeping_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// fall sets the state of the core's router.
func fall(h *enginetest.Rig, state string) {
	h.T.Helper()
	if err := h.Cluster.SetRole(h.Cluster.Core, "router", state); err != nil {
		h.T.Fatal(err)
	}
}

// restarted returns a run that has restarted the router.
func restarted(h *enginetest.Rig) (id string) {
	h.T.Helper()
	id = h.Run("U0ANN", "restart router")
	h.Until(id, runs.Awaiting)
	h.Press("U0BOB", id, true)
	h.Until(id, runs.Succeeded)
	h.UntilEnded(id)
	return id
}

// lookedAgain lets a time pass in which the second look at a run must come.
func lookedAgain(h *enginetest.Rig, id string, within time.Duration) {
	h.T.Helper()
	planned := func() (is bool) {
		must(h.T, h.Store.View(h.T.Context(), func(tx store.Tx) (err error) {
			_, is, err = store.Bucket[time.Time]{Name: "second.looks"}.Get(tx, id)
			return err
		}))
		return is
	}
	before := planned()
	if h.Pass(within); !before || planned() {
		h.T.Fatalf("the second look was planned: %t; it still is: %t", before, planned())
	}
}

// A role that falls after a restart that had worked is told in the run's
// thread, and kept with the run.
func TestARoleThatFallsAfterARestartIsTold(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := restarted(h)
		fall(h, "FATAL")
		h.Restart()
		lookedAgain(h, id, 35*time.Second)
		r := h.Until(id, runs.Succeeded)
		if r.Rechecked == nil || !strings.Contains(r.Rechecked.Text, "router") || !strings.Contains(r.Rechecked.Text, "FATAL") {
			t.Errorf("kept with the run: %+v", r.Rechecked)
		}
		if says := h.Ask("U0ANN", "run "+id).Pre; !strings.Contains(says, "FATAL") {
			t.Errorf("`run` says nothing of it:\n%s", says)
		}
		if w, err := h.Engine.Watched(t.Context(), "prod"); err != nil || w.Roles == nil || w.Roles.Data.Roles.Down == 0 || !strings.Contains(w.Roles.Summary, "FATAL") {
			t.Errorf("Home and Nagios say %+v, %v", w.Roles, err)
		}
		rows, err := h.Ledger.Outbox(t.Context(), 1000)
		if err != nil {
			t.Fatal(err)
		}
		told := 0
		for _, row := range rows {
			if row.Kind == runs.PostFollowUp && row.Run == id && row.Text == r.Rechecked.Text {
				told++
			}
		}
		if told != 1 {
			t.Errorf("told %d times", told)
		}
	})
}

// A second look says nothing where all is well, and nothing of a cluster that
// another run has begun to change.
func TestASecondLookThatFindsNothingSaysNothing(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		first := restarted(h)
		h.Pass(20 * time.Second)
		last := restarted(h) // changes what the first look would say
		fall(h, "FATAL")
		lookedAgain(h, first, 15*time.Second)
		fall(h, "RUNNING")
		lookedAgain(h, last, 20*time.Second)
		for _, id := range []string{first, last} {
			if r := h.Until(id, runs.Succeeded); r.Rechecked != nil {
				t.Errorf("%+v", r.Rechecked)
			}
		}
	})
}

// The config may lead to another machine since: what it says is no news of the run.
func TestASecondLookAsksTheMachineOfTheRun(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := restarted(h)
		h.Stop()
		h.Config.Clusters[0].Core = h.Config.Clusters[0].Addresses["10.0.0.12"]
		fall(h, "FATAL")
		h.Open()
		lookedAgain(h, id, 35*time.Second)
		if r := h.Until(id, runs.Succeeded); r.Rechecked != nil {
			t.Errorf("%+v", r.Rechecked)
		}
	})
}
