package jobs

import (
	"context"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// addressRetry is address for a run that `retry` requests in place of the run with the ID retriedID. The retry of a sequence continues
// where the sequence stopped. The retry of a member's run repeats that cluster alone.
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
