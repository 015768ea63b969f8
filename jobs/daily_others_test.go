package jobs_test

import (
	"io"
	"slices"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reach"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// A command of alsbot is not somebody else's because it ended long after alsbot had lost
// sight of it. One that alsbot never sent explains nothing.
func TestWhoseCommandsTheDailyReportTells(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	for _, tt := range []struct {
		name   string
		others int
		happen func(h *enginetest.Rig)
	}{
		{"it is alsbot's", 0, func(h *enginetest.Rig) { h.Until(h.Run("U0ANN", "maintenance on"), runs.Succeeded) }},
		{"somebody gave up on it", 0, endsLongAfterItWasGivenUp},
		{"somebody ran it again minutes later", 1, failsAndIsRepeated},
		{"its node rebooted, and somebody ran it again", 1, diesAndIsRepeated},
		{"alsbot's clock was set since, or a replica with another clock ran it", 0, runsOnAClockThatIsBehind},
		{"it was never sent", 1, isWithheldAndRunByHand},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
				must(t, h.Cluster.Update(func(s *node.State) { s.History = nil }))
				tt.happen(h)
				h.Pass(time.Second)
				state, err := h.Cluster.State()
				if must(t, err); len(state.History) != 1 {
					t.Fatalf("kato's history must have the one command: %+v", state.History)
				}
				if day := night(h); len(day.Others) != tt.others || len(day.Unread) > 0 {
					t.Errorf("run by others, not by alsbot: %v; not read: %v", day.Others, day.Unread)
				}
			})
		})
	}
}

// slowMaintenance begins a `maintenance on` that takes so long, and returns its ID.
func slowMaintenance(h *enginetest.Rig, takes time.Duration) string {
	h.Direct.Takes(takes, "config", "set")
	id := h.Run("U0ANN", "maintenance on")
	h.Begun(id)
	h.Direct.Takes(0, "config", "set")
	return id
}

// runByHand has somebody run the kato command of a run on the core.
func runByHand(h *enginetest.Rig, r runs.Run) {
	core, err := reach.Target(h.Config.Clusters[0], nil, model.Core)
	must(h.T, err)
	i := slices.IndexFunc(r.Steps, func(s runs.StepRecord) bool { return slices.Contains(s.Step.Command(), "config") })
	_, err = h.Direct.Exec(h.T.Context(), core, r.Steps[i].Step.Command(), io.Discard)
	must(h.T, err)
}

func endsLongAfterItWasGivenUp(h *enginetest.Rig) {
	id := slowMaintenance(h, 2*time.Hour)
	h.Direct.SetDown(h.Cluster.Core, true)
	h.Pass(11 * time.Minute)
	h.Ask("U0ANN", "acknowledge "+id)
	h.Until(id, runs.Lost)
	h.Direct.SetDown(h.Cluster.Core, false)
	h.Pass(2 * time.Hour)
}

func failsAndIsRepeated(h *enginetest.Rig) {
	id := slowMaintenance(h, time.Minute)
	h.Ask("U0ANN", "cancel "+id) // kato ends before it writes its history.
	r := h.Until(id, runs.Cancelled, runs.Failed)
	h.Pass(3 * time.Minute)
	runByHand(h, r)
}

func diesAndIsRepeated(h *enginetest.Rig) {
	id := slowMaintenance(h, time.Minute)
	must(h.T, h.Direct.Die(h.Cluster.Core))
	h.Direct.SetDown(h.Cluster.Core, false)
	r := h.Until(id, runs.Lost)
	h.Pass(3 * time.Minute)
	runByHand(h, r)
}

// runsOnAClockThatIsBehind has the node date the command a minute later than alsbot does.
func runsOnAClockThatIsBehind(h *enginetest.Rig) {
	h.Until(h.Run("U0ANN", "maintenance on"), runs.Succeeded)
	h.Pass(time.Minute)
	must(h.T, h.Cluster.Update(func(s *node.State) { s.History[0].Time = time.Now().UTC() }))
}

func isWithheldAndRunByHand(h *enginetest.Rig) {
	fails := config.Step{Name: "refuse", On: "core", Run: []string{"false"}}
	h.Stop()
	h.Config.Hooks = []config.Hook{{Around: "maintenance on", OnFailure: config.HookStops, Before: []config.Step{fails}}}
	h.Open()
	runByHand(h, h.Until(h.Run("U0ANN", "maintenance on"), runs.Failed))
}
