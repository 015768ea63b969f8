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

// awaitsRequest reports whether a run without a message gets none for now, because its request is about to be posted in its channel.
func (ds destinations) awaitsRequest(ctx context.Context, r runs.Run) (bool, error) {
	// A planned run that is held up gets its own message, so that people learn what it waits for.
	isHeldUp := r.Remark != "" || r.Stalled()
	willRequestApproval := r.State == runs.Planned && r.Quorum > 0 && !isHeldUp
	if r.State != runs.Awaiting && !willRequestApproval {
		return false, nil
	}

	request, err := ds.approvalRef(ctx, r)
	if err != nil {
		return false, err
	}

	isUnsent := request.TS == "" && request.Refused == ""
	return isUnsent && ds.joinsRequest(ctx, r, request.Channel), nil
}

// hasOneMessage reports whether a run and its request share a message.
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

// andThen adds a step to the transaction that deletes the message's rows, after the steps that it already has. next may be nil.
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

// closeRequest makes the request of an approved run show how the run ended, if the request is a message of its own. The request links
// to the run's message, so its row is added only when the run's message is recorded as sent.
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
