package view_test

import (
	"encoding/json"
	"strings"
	"testing"

	"alsbot/bot/bottest"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/builtin"
	"alsbot/jobs/reply"
)

// A form can't know the effect of a schedule's command or of a retry, which may restart everything, so it promises nothing.
func TestAFormPromisesNothingOfAnotherCommand(t *testing.T) {
	t.Parallel()
	for _, operation := range []string{"schedule run", "retry"} {
		raw, err := json.Marshal(form(reply.Form{Operations: builtin.Operations, Request: model.Request{Operation: operation}}))
		if err != nil || strings.Contains(string(raw), "restarts no roles") || !strings.Contains(string(raw), "command") {
			t.Errorf("%s: %v, %s", operation, err, raw[max(0, len(raw)-600):])
		}
	}
}

// alsbot can't know what a team's hooks restart, so a request with hooks promises nothing.
func TestARequestWithHooksPromisesNothing(t *testing.T) {
	t.Parallel()
	r := bottest.NewRun("r1", runs.Awaiting, prod)
	r.Effect = model.Change
	r.Plan = &model.Plan{Operation: "export cluster", Effect: model.Change, Steps: []model.Step{{Key: "hook-x", Name: "restart our router", Node: model.Core, Argv: []string{"kato", "restart", "router"}}}}
	_, blocks, _ := parts(render.Approval(r, runs.Approval{Run: "r1", Cluster: "prod", State: runs.ApprovalWaiting, Quorum: 1, Expires: asked}))
	if raw, err := json.Marshal(blocks); err != nil || strings.Contains(string(raw), "restarts no roles") {
		t.Errorf("%v, %s", err, raw[:600])
	}
}
