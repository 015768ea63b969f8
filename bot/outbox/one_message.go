package outbox

import (
	"context"

	"alsbot/internal/runs"
	"alsbot/store"
)

// A change whose request for approval goes to the run's own channel has one message. The request is posted first, so that its mention
// notifies. The keys of the run and of the approval then have the same location, and the message becomes the progress and the result.
// Runs that an earlier version of alsbot posted keep their two messages.

// joinsRequest reports whether a run that has no message yet would share the message of its approval request in requestChannel.
func (ds destinations) joinsRequest(ctx context.Context, r runs.Run, requestChannel string) bool {
	channel, thread := ds.runDestination(ctx, r)
	return channel == requestChannel && thread == "" && !isPrivate(r)
}

// awaitsRequest reports whether the first message of a run should wait, because its approval request is about to be posted in the same
// channel. The request then serves as the run's message too.
func (ds destinations) awaitsRequest(ctx context.Context, r runs.Run) (bool, error) {
	// A planned run that is held up gets its own message, so that people learn what it waits for.
	isHeldUp := r.Remark != "" || r.Stalled()
	// Quorum is the number of approvals that the run needs.
	willRequestApproval := r.State == runs.Planned && r.Quorum > 0 && !isHeldUp
	if r.State != runs.Awaiting && !willRequestApproval {
		return false, nil
	}

	request, err := ds.approvalRef(ctx, r)
	if err != nil {
		return false, err
	}

	// The request has no timestamp in Slack, and no error code from an attempt to post it.
	isUnsent := request.TS == "" && request.Refused == ""
	return isUnsent && ds.joinsRequest(ctx, r, request.Channel), nil
}

// hasOneMessage reports whether a run and its approval request share one Slack message. That happens if both go to the same channel.
func (x messageIndex) hasOneMessage(ctx context.Context, runID string) (bool, error) {
	runLocation, _, err := x.find(ctx, runKey(runID))
	if err != nil {
		return false, err
	}
	requestLocation, _, err := x.find(ctx, approvalKey(runID))
	if err != nil {
		return false, err
	}

	return runLocation.TS != "" && runLocation == requestLocation, nil
}

// andThen adds next to the writes that are made once the message is sent, in the transaction that deletes its rows from the outbox.
// next runs after the writes that were added before. It may be nil.
func (m *message) andThen(next func(store.Tx) error) {
	if next == nil {
		return
	}

	previous := m.inTx
	if previous == nil {
		m.inTx = next
		return
	}

	m.inTx = func(tx store.Tx) error {
		if err := previous(tx); err != nil {
			return err
		}
		return next(tx)
	}
}

// closeRequest arranges that the approval request of an approved run shows how the run ended, if the request is a message of its own.
// It does so by adding a row to the outbox. The request links to the run's message, so the row is added only when that message is recorded
// as sent.
func (s *attempt) closeRequest(ctx context.Context, r runs.Run, a *runs.Approval) error {
	wasApproved := a != nil && a.State == runs.ApprovalGiven
	if !r.State.Final() || !wasApproved {
		return nil
	}

	isShared, err := s.index.hasOneMessage(ctx, r.ID)
	if err != nil {
		return err
	}
	request, _, err := s.index.find(ctx, approvalKey(r.ID))
	if err != nil {
		return err
	}

	if !isShared && request.TS != "" {
		s.msg.andThen(func(tx store.Tx) error { return runs.Post(tx, runs.Outgoing{Kind: runs.PostApproval, Run: r.ID}) })
	}
	return nil
}
