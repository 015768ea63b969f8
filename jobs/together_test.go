package jobs_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
)

// slowRead is how long each read takes in these tests.
const slowRead = 10 * time.Second

// withLook runs a test on four nodes with the procedure `look`, which has two steps on every node.
func withLook(t *testing.T, parallel bool, limit time.Duration, test func(*testing.T, *enginetest.Rig)) {
	t.Helper()
	enginetest.Bubble(t, func(c *config.Config) {
		c.Procedures = []config.Procedure{{Name: "look", Summary: "x", Effect: "read", Parallel: parallel, Steps: []config.Step{
			{Name: "first", On: "all", Run: []string{"echo", "1"}, Limit: limit}, {Name: "second", On: "all", Run: []string{"echo", "2"}}}}}
	}, func(t *testing.T, h *enginetest.Rig) {
		for _, command := range []string{"echo", "uptime"} {
			h.Direct.Takes(slowRead, command)
		}
		test(t, h)
	})
}

// beganAtOnce returns how many steps of a run began at each moment at which any did. Its length is the number of reads in a row.
func beganAtOnce(r runs.Run) (counts []int) {
	for i, s := range r.Steps {
		switch {
		case s.Started.IsZero():
		case i > 0 && s.Started.Equal(r.Steps[i-1].Started):
			counts[len(counts)-1]++
		default:
			counts = append(counts, 1)
		}
	}
	return counts
}

func TestADeadNodeStopsOnlyTheLaterStepsOfAParallelProcedure(t *testing.T) {
	t.Parallel()
	withLook(t, true, 0, func(t *testing.T, h *enginetest.Rig) {
		h.Direct.SetDown("10.0.0.11", true)
		id := h.Run("U0ANN", "look")
		h.Pass(10 * slowRead)
		for i, s := range h.Until(id, runs.Failed).Steps {
			if answered, want := s.Exit != nil && s.Size > 0, i < 4 && s.Step.Node != "10.0.0.11"; answered != want {
				t.Errorf("%s on %s: answered is %v; %s", s.Step.Name, s.Step.Node, answered, s.Trouble)
			}
		}
	})
}

func TestATimeLimitEndsAParallelStepOnEveryNode(t *testing.T) {
	t.Parallel()
	withLook(t, true, time.Second, func(t *testing.T, h *enginetest.Rig) {
		id := h.Run("U0ANN", "look")
		h.Pass(slowRead)
		for _, s := range h.Until(id, runs.Failed).Steps[:4] {
			if !strings.Contains(s.Trouble, "didn't end within 1s") {
				t.Errorf("%s: %q", s.Step.Node, s.Trouble)
			}
		}
	})
}

func TestACancelEndsAParallelStepOnEveryNode(t *testing.T) {
	t.Parallel()
	withLook(t, true, 0, func(t *testing.T, h *enginetest.Rig) {
		id := h.Run("U0ANN", "look")
		h.Pass(slowRead / 2)
		h.Ask("U0ANN", "cancel "+id)
		h.Pass(slowRead)
		r := h.Until(id, runs.Cancelled)
		if got := beganAtOnce(r); !slices.Equal(got, []int{4}) {
			t.Errorf("began: %v", got)
		}
		for _, s := range r.Steps[:4] {
			if s.Exit != nil || s.Ended.Sub(s.Started) >= slowRead {
				t.Errorf("%s wasn't ended: %+v", s.Step.Node, s)
			}
		}
	})
}
