package outbox

import (
	"context"

	"alsbot/bot/view"
	"alsbot/internal/runs"
)

// sequenceMessage renders the present state of a sequence, which is a change that goes through a group cluster by cluster. If the cluster
// whose turn it is waits for approval, the message says where its request is, and who can approve it.
func (s *Sender) sequenceMessage(ctx context.Context, sequence runs.Run) (view.Message, error) {
	status := view.RunStatus{Run: sequence}
	turn := sequence.Turn()
	awaitsApproval := turn < len(sequence.Members) && sequence.Members[turn].State == runs.Awaiting
	if !awaitsApproval {
		return s.render.Run(status), nil
	}

	memberRun, approval, err := s.engine.Load(ctx, sequence.Members[turn].Run)
	if err != nil {
		return view.Message{}, err
	}
	if approval == nil || !view.IsOpenRequest(memberRun, *approval) {
		return s.render.Run(status), nil
	}

	status.Request, err = s.requestLocation(ctx, memberRun)
	if err != nil {
		return view.Message{}, err
	}
	for _, approver := range s.approvers(memberRun) {
		if approver != memberRun.By.ID { // The requester isn't named as an approver.
			status.Approvers = append(status.Approvers, approver)
		}
	}

	return s.render.Run(status), nil
}

// sequenceThread returns the thread for a run that is one cluster's part of a change on a group (a sequence). That is the thread of the
// sequence's message if that message is in the given channel, and "" otherwise. In the channel itself, the runs of 50 clusters would push
// the sequence's message off the screen.
func (ds destinations) sequenceThread(ctx context.Context, r runs.Run, channel string) string {
	location, _, err := ds.index.find(ctx, runKey(r.Sequence.Run))
	if err != nil || location.Channel != channel {
		return ""
	}
	return location.TS
}
