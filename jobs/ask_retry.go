package jobs

import (
	"context"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// addressRetry is address for a run that `retry` requests in place of the run with the ID old. The retry of a sequence goes on
// where the sequence has stopped. The retry of a member's run repeats that cluster alone.
func (e *Engine) addressRetry(ctx context.Context, r *runs.Run, op model.Operation, old string) error {
	before, _, err := e.ledger.Load(ctx, old)
	switch {
	case err != nil:
	case before.IsSequence():
		return e.sequences.Continue(ctx, r, before)
	case before.Sequence != nil:
		err = e.sequences.CheckRetryAlone(ctx, before)
	}
	if err != nil {
		return err
	}

	r.RetryOf = before.ID
	const noSchedule = ""
	return e.address(ctx, r, op, noSchedule)
}
