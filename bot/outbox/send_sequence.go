package outbox

import (
	"context"
	"slices"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/runs"
)

// sequenceMessage renders a change on a group as it is now, with the approvers that its open member waits for.
func (s *Sender) sequenceMessage(ctx context.Context, seq runs.Run) (view.Message, error) {
	v := view.RunStatus{Run: seq}
	if i := seq.Turn(); i < len(seq.Members) && seq.Members[i].State == runs.Awaiting {
		r, a, err := s.engine.Load(ctx, seq.Members[i].Run)
		if err != nil {
			return view.Message{}, err
		}

		if a != nil && view.IsOpenRequest(r, *a) {
			at, err := s.approvalRef(ctx, r)
			if err != nil {
				return view.Message{}, err
			}
			v.Request.Channel = at.Channel
			if at.Refused != "" {
				v.Request.Refused = slackapi.Advice(at.Refused)
			}
			v.Approvers = slices.DeleteFunc(slices.Clone(s.approvers(r)), func(id string) bool { return id == r.By.ID })
		}
	}

	return s.render.Run(v), nil
}

// sequenceThread returns the thread of a member's sequence if that is in the given channel, and "" otherwise. The runs of 50
// clusters would push the message of their sequence out of sight.
func (ds destinations) sequenceThread(ctx context.Context, r runs.Run, channel string) string {
	if at, ok, err := ds.index.find(ctx, runKey(r.Sequence.Run)); err == nil && ok && at.Channel == channel {
		return at.TS
	}
	return ""
}
