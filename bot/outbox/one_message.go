package outbox

import (
	"context"
	"errors"

	"alsbot/internal/runs"
	"alsbot/store"
)

// A change whose request for approval goes to the run's own channel has one message. The request is posted first, so that its mention
// notifies. The keys of the run and of the approval then have the same location, and the message becomes the progress and the result.
// Runs that an earlier alsbot has posted keep their two messages.

// joinsRequest reports whether a run without a message would share that of a request in a channel.
func (ds destinations) joinsRequest(ctx context.Context, r runs.Run, request string) bool {
	channel, thread := ds.runDestination(ctx, r)
	return channel == request && thread == "" && !isPrivate(r)
}

// awaitsRequest reports whether a run without a message gets none for now, because its request is about to be posted in its channel.
// A plan that has to wait for something doesn't keep people in the dark.
func (ds destinations) awaitsRequest(ctx context.Context, r runs.Run) (bool, error) {
	isComing := r.State == runs.Awaiting || r.State == runs.Planned && r.Quorum > 0 && r.Remark == "" && !r.Stalled()
	if !isComing {
		return false, nil
	}
	at, err := ds.approvalRef(ctx, r)
	return at.TS == "" && at.Refused == "" && ds.joinsRequest(ctx, r, at.Channel), err
}

// hasOneMessage reports whether a run and its request share a message.
func (x messageIndex) hasOneMessage(ctx context.Context, id string) (bool, error) {
	own, _, err := x.find(ctx, runKey(id))
	request, _, unread := x.find(ctx, approvalKey(id))
	return own.TS != "" && own == request, errors.Join(err, unread)
}

// andThen adds to what the transaction does that deletes the message's rows. more may be nil.
func (m *message) andThen(more func(store.Tx) error) {
	switch first := m.inTx; {
	case first == nil:
		m.inTx = more
	case more != nil:
		m.inTx = func(tx store.Tx) error { return errors.Join(first(tx), more(tx)) }
	}
}

// closeRequest has the request of an approved run show how the run has ended, if it is a message of its own. It follows the run's
// message, to which it links.
func (s *attempt) closeRequest(ctx context.Context, r runs.Run, a *runs.Approval) error {
	if !r.State.Final() || a == nil || a.State != runs.ApprovalGiven {
		return nil
	}
	isOne, err := s.index.hasOneMessage(ctx, r.ID)
	request, _, unread := s.index.find(ctx, approvalKey(r.ID))
	if !isOne && request.TS != "" {
		s.msg.andThen(func(tx store.Tx) error { return runs.Post(tx, runs.Outgoing{Kind: runs.PostApproval, Run: r.ID}) })
	}
	return errors.Join(err, unread)
}
