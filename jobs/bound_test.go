package jobs_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/state"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// What an approval binds: another target, a new finding, a smaller quorum, or
// another list of patches than the approvers saw does not run.

// changed stops the engine, changes its config and starts it again.
func changed(h *enginetest.Rig, change func(c *config.Config)) {
	h.Stop()
	change(h.Config)
	h.Open()
}

func TestAnApprovalBindsTheTarget(t *testing.T) {
	enginetest.Long(t)
	for setting, change := range map[string]func(c *config.Cluster){
		"runs_dir": func(c *config.Cluster) { c.RunsDir = ".alsbot/others" },
		"run_as":   func(c *config.Cluster) { c.RunAs = c.User },
		"kato":     func(c *config.Cluster) { c.Kato = "/usr/bin/env kato" },
	} {
		h := enginetest.New(t, nil)
		id := h.Run("U0ANN", "restart router")
		h.Until(id, runs.Awaiting)
		changed(h, func(c *config.Config) { change(&c.Clusters[0]) })
		h.Press("U0BOB", id, true)
		if r := h.Until(id, runs.Void); setting != "kato" && !strings.Contains(r.Trouble, setting+" of ") {
			t.Errorf("%s: %s", setting, r.Trouble)
		}
		h.Called(0, "restart")
	}
}

// A role dies between the request and the press: that is shown first.
func TestAnApprovalBindsTheFindings(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "upgrade node")
	shown := h.Until(id, runs.Awaiting)
	if err := h.Cluster.SetRole("10.0.0.12", "dea", "FATAL"); err != nil {
		t.Fatal(err)
	}
	h.Press("U0BOB", id, true)
	r := h.Until(id, runs.Void)
	if !strings.Contains(r.Trouble, "FATAL") {
		t.Errorf("%s; shown were %+v", r.Trouble, shown.Plan.Findings)
	}
}

// A finding that has gone by the time of the press is no reason to ask again.
func TestABetterFindingVoidsNothing(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	if err := h.Cluster.SetRole("10.0.0.12", "dea", "FATAL"); err != nil {
		t.Fatal(err)
	}
	id := h.Run("U0ANN", "restart router")
	h.Until(id, runs.Awaiting)
	if err := h.Cluster.SetRole("10.0.0.12", "dea", "RUNNING"); err != nil {
		t.Fatal(err)
	}
	h.Press("U0BOB", id, true)
	h.Until(id, runs.Succeeded)
	h.Called(1, "restart")
}

func TestTheLargerQuorumCounts(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "restart router")
	h.Until(id, runs.Awaiting)
	changed(h, func(c *config.Config) { c.Approval.Quorum = 2 })
	if ans := h.Press("U0BOB", id, true); !strings.Contains(ans.Text, "1 of 2") {
		t.Errorf("%+v", ans)
	}
	h.Until(id, runs.Awaiting)
	h.Called(0, "restart")
	changed(h, func(c *config.Config) { c.Approval.Quorum = 1 })
	if ans := h.Press("U0CAT", id, true); ans.Bad {
		t.Errorf("%+v", ans)
	}
	h.Until(id, runs.Succeeded)
}

// A schedule's run that waits in the queue asks for approval if the config no
// longer has the schedule, or has it with another command.
func TestAScheduleThatLeftTheConfigApprovesNothing(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	for name, change := range map[string]func(c *config.Config){
		"gone":    func(c *config.Config) { c.Schedules = nil },
		"another": func(c *config.Config) { c.Schedules[0].Command = "restart dea" },
	} {
		enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
			first := h.Install()
			changed(h, func(c *config.Config) {
				c.Schedules = []config.Schedule{{Name: "weekly", Cluster: "prod", Cron: "0 13 * * 1", Timezone: "UTC", Command: "restart router"}}
			})
			h.Pass(time.Hour)
			var id string
			h.Eventually("slots", "the slot", func(tx store.Tx) (bool, error) {
				row, ok, err := runs.LastSlot(tx, "weekly")
				id = row.Run
				return ok && id != "", err
			})
			h.Until(id, runs.Queued)
			changed(h, change)
			h.Ask("U0ANN", "cancel "+first)
			h.Until(first, runs.Cancelled)
			h.Until(id, runs.Awaiting)
			h.Called(0, "restart")
			t.Log(name)
		})
	}
}

// What a run is judged by comes from the last probe before its start.
func TestTheBaselineIsThatOfTheLastProbe(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	id := h.Run("U0ANN", "restart router")
	shown := h.Until(id, runs.Awaiting)
	other := h.Run("U0ANN", "restart dea") // which kato's history will have
	h.Until(other, runs.Awaiting)
	h.Press("U0BOB", other, true)
	h.Until(other, runs.Succeeded)
	h.Press("U0BOB", id, true)
	r := h.Until(id, runs.Succeeded)
	history := state.Subject{Kind: "kato's history"}
	if r.Plan.Before[history] == shown.Plan.Before[history] {
		t.Errorf("the baseline is the request's: %v", r.Plan.Before[history])
	}
}

// What was approved and waits for its turn needs as many approvals as the config asks for
// when the turn comes.
func TestTheQuorumIsLookedAtBeforeTheStart(t *testing.T) {
	enginetest.Long(t)
	h, first := enginetest.Installing(t)
	id := h.Run("U0ANN", "restart router")
	h.Until(id, runs.Awaiting)
	h.Press("U0BOB", id, true)
	h.Until(id, runs.Queued)
	changed(h, func(c *config.Config) { c.Approval.Quorum = 2 })
	h.Ask("U0ANN", "cancel "+first)
	h.Until(first, runs.Cancelled)
	h.Until(id, runs.Awaiting)
	h.Called(0, "restart")
	if ans := h.Press("U0CAT", id, true); ans.Bad {
		t.Errorf("%+v", ans)
	}
	h.Until(id, runs.Succeeded)
}
