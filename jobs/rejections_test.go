package jobs_test

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
)

// An approver is told if a colleague has rejected such a request, until somebody approves one.
func TestAnApproverHearsOfARejection(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	h := enginetest.New(t, nil)
	told := func(id string) bool {
		return slices.ContainsFunc(h.Until(id, runs.Awaiting).Plan.Findings, func(f model.Finding) bool {
			return strings.Contains(f.Text, "rejected by @U0BOB: Not before the release")
		})
	}
	first := h.Run("U0ANN", "restart dea --node 10.0.0.12")
	if told(first) {
		t.Error("nobody has rejected anything")
	}
	if _, err := h.Engine.Decide(t.Context(), first, false, "Not before the release", enginetest.Slack("U0BOB")); err != nil {
		t.Fatal(err)
	}
	again := h.Run("U0ANN", "restart dea --node 10.0.0.13")
	if !told(again) {
		t.Error("the next approver doesn't hear of it")
	}
	h.Press("U0CAT", again, true)
	h.Until(again, runs.Succeeded)
	if told(h.Run("U0ANN", "restart dea")) {
		t.Error("somebody has approved it since")
	}
	all := h.Run("U0ANN", "upgrade cluster")
	h.Until(all, runs.Awaiting)
	if _, err := h.Engine.Decide(t.Context(), all, false, "Not before the release", enginetest.Slack("U0BOB")); err != nil {
		t.Fatal(err)
	}
	if !told(h.Run("U0ANN", "upgrade node --node 10.0.0.12")) {
		t.Error("for one node it is news")
	}
}

// A rejection invalidates the approval of an open request only if that is identical, and its approver can't know of the rejection.
func TestARejectionReachesAnOpenTwin(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	for name, tt := range map[string]struct {
		open, approver string
		want           runs.State
	}{
		"identical":         {"restart controller --reason again", "U0CAT", runs.Void},
		"in other words":    {"restart controller --node 10.0.0.10", "U0CAT", runs.Void},
		"another role":      {"restart router", "U0CAT", runs.Succeeded},
		"the same approver": {"restart controller", "U0BOB", runs.Succeeded},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := enginetest.New(t, nil)
			open, rejected := h.Run("U0ANN", tt.open), h.Run("U0ANN", "restart controller")
			h.Until(open, runs.Awaiting)
			h.Until(rejected, runs.Awaiting)
			if _, err := h.Engine.Decide(t.Context(), rejected, false, "Not today", enginetest.Slack("U0BOB")); err != nil {
				t.Fatal(err)
			}
			h.Press(tt.approver, open, true)
			if r := h.Until(open, tt.want); tt.want == runs.Void && !strings.Contains(r.Trouble, "rejected by @U0BOB: Not today") {
				t.Error(r.Trouble)
			}
		})
	}
}
