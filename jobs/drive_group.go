package jobs

import (
	"context"
	"time"

	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/jobs/policy"
)

// advanceGroup makes the next move of a run on a group of clusters, and returns how long its goroutine may sleep. A read-only command asks
// all clusters at once, and a change takes one after the other.
func (e *Engine) advanceGroup(ctx context.Context, d *driver.Driver, r runs.Run) (pause time.Duration, err error) {
	if policy.ReadOnly(r) {
		return 0, e.poller.Poll(ctx, d, r)
	}
	return e.sequences.Advance(ctx, r)
}
