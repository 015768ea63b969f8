package view_test

import (
	"encoding/json"
	"strings"
	"testing"

	"alsbot/bot/view"
	"alsbot/internal/model"
	"alsbot/internal/runs"
)

func TestARunShowsItsReasonOnce(t *testing.T) {
	for _, state := range []runs.State{runs.Awaiting, runs.Running, runs.Cancelled} {
		r := run(state, func(r *runs.Run) { r.Text = r.Request.Command() })
		if _, _, text := parts(render.Run(view.RunStatus{Run: r})); strings.Count(text, r.Request.Reason) != 1 {
			t.Errorf("%s: %s", state, text)
		}
	}
}

// A report that waited in the outbox during an upgrade has no paragraphs. It keeps its lines and its buttons.
func TestAReportOfAnEarlierReleaseKeepsItsButtons(t *testing.T) {
	r := run(runs.Succeeded, func(r *runs.Run) {
		r.Verdict = &model.Verdict{Concern: true, Lines: []model.Line{{Text: "@prod is unreachable", Wrong: true, Urgent: true}}}
		r.Next = model.Offer("Begin with %s.", "status @prod")
	})
	_, blocks, text := parts(render.Run(view.RunStatus{Run: r}))
	if raw, _ := json.Marshal(blocks); !strings.HasPrefix(text, "@prod is unreachable") || !strings.Contains(string(raw), "Check @prod") {
		t.Errorf("%s\n%s", text, raw)
	}
}

func TestTheRequestOfACancelledRunReadsCancelled(t *testing.T) {
	r := run(runs.Cancelled, nil)
	a := runs.Approval{Run: r.ID, State: runs.ApprovalVoid, Quorum: 1, Closed: &runs.Vote{By: r.By, At: asked}}
	if _, _, text := parts(render.Approval(r, a)); !strings.HasPrefix(text, "🚫 Cancelled") || strings.Contains(text, "No longer valid") {
		t.Error(text)
	}
}
