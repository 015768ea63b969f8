package jobs

import (
	"context"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// addressRetry finds the clusters of a run that `retry` requests in place of the run with the ID retriedID, and checks the requester's
// access. A sequence is a change on a group, which takes one cluster after the other. Its retry continues where it stopped.
// The retry of one cluster's run within a sequence repeats that cluster alone.
func (e *Engine) addressRetry(ctx context.Context, r *runs.Run, op model.Operation, retriedID string) error {
	retried, _, err := e.ledger.Load(ctx, retriedID)
	if err != nil {
		return err
	}
	if retried.IsSequence() {
		return e.sequences.Continue(ctx, r, retried)
	}
	if retried.Sequence != nil {
		if err := e.sequences.CheckRetryAlone(ctx, retried); err != nil {
			return err
		}
	}

	r.RetryOf = retried.ID
	const noSchedule = ""
	return e.address(ctx, r, op, noSchedule)
}
