package jobs_test

import (
	"os"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// katoTakes is the simulated time of each call of kato. Nothing else takes time, so a wait counts the calls in a row.
const katoTakes = 2 * time.Second

func withSlowKato(t *testing.T, test func(t *testing.T, h *enginetest.Rig)) {
	t.Helper()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		for _, word := range []string{"version", "node", "status", "patch", "history", "config", "process", "restart", "info"} {
			h.Direct.Takes(katoTakes, word)
		}
		test(t, h)
	})
}

func wantInARow(t *testing.T, what string, waited time.Duration, calls int) {
	t.Helper()
	if waited != time.Duration(calls)*katoTakes {
		t.Errorf("%s: %.1f calls of kato in a row, not %d", what, float64(waited)/float64(katoTakes), calls)
	}
}

// reaches requests a command, and fails the test unless its run is in a state after so many calls in a row.
func reaches(h *enginetest.Rig, text string, state runs.State, calls int) runs.Run {
	h.T.Helper()
	began := time.Now()
	r := h.Until(h.Run("U0ANN", text), state)
	wantInARow(h.T, text, time.Since(began), calls)
	return r
}

func TestAReadIsOneRound(t *testing.T) {
	t.Parallel()
	withSlowKato(t, func(_ *testing.T, h *enginetest.Rig) {
		for _, text := range []string{"status", "patch status", "daily"} {
			reaches(h, text, runs.Succeeded, 1)
		}
	})
}

func TestAChangeHasOneRoundAtEachStage(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	for _, text := range []string{"patch install", "restart router"} {
		withSlowKato(t, func(t *testing.T, h *enginetest.Rig) {
			reaches(h, "plan "+text, runs.Succeeded, 2) // alsbot doesn't know the cluster yet.
			h.Away(time.Minute)
			r := reaches(h, text, runs.Awaiting, 1)
			h.Away(time.Minute)
			approved := time.Now()
			h.Press("U0BOB", r.ID, true)
			r = h.Until(r.ID, runs.Succeeded)
			wantInARow(t, text+", from the approval to the first change", r.Steps[0].Started.Sub(approved), 1)
			wantInARow(t, text+", from kato's end to the result", r.Ended.Sub(r.Steps[len(r.Steps)-1].Ended), 1)
		})
	}
}

func TestThePlanFollowsTheNewSurvey(t *testing.T) {
	t.Parallel()
	withSlowKato(t, func(t *testing.T, h *enginetest.Rig) {
		const gone, onIt = "10.0.0.13", "plan patch install --only-this-node --node 10.0.0.13"
		h.Until(h.Run("U0ANN", onIt), runs.Succeeded)
		if err := h.Cluster.Update(func(s *node.State) { delete(s.Nodes, gone) }); err != nil {
			t.Fatal(err)
		}
		before, err := h.Cluster.Called("patch", "status")
		if err != nil {
			t.Fatal(err)
		}
		reaches(h, onIt, runs.Failed, 1)
		after, err := h.Cluster.Called("patch", "status")
		if err != nil {
			t.Fatal(err)
		}
		for _, call := range after[len(before):] {
			if call.Node == gone {
				t.Errorf("alsbot ran kato on %s, which has left the cluster", gone)
			}
		}
		if _, has := reaches(h, "patch install", runs.Awaiting, 1).Cluster.Node(gone); has {
			t.Errorf("the plan still has %s", gone)
		}
	})
}

// Without a clock, only its position in the list shows that an entry is newer than the checks.
func TestWithoutAClockTheHistoryIsReadLast(t *testing.T) {
	t.Parallel()
	withSlowKato(t, func(t *testing.T, h *enginetest.Rig) {
		if err := os.WriteFile(h.Cluster.Path(h.Cluster.Core, "/usr/bin/date"), []byte("#!/bin/sh\nexit 1\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		reaches(h, "plan restart router", runs.Succeeded, 2)
		r := reaches(h, "restart router", runs.Awaiting, 1)
		approved := time.Now()
		h.Press("U0BOB", r.ID, true)
		wantInARow(t, "the check after the approval", h.Until(r.ID, runs.Succeeded).Steps[0].Started.Sub(approved), 2)
	})
}
