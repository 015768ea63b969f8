package worker

import (
	"cmp"
	"context"
	"slices"

	"alsbot/executor"
	"alsbot/executor/fanout"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
)

// This file runs the steps of a read that needn't wait for each other.

// countParallelSteps returns how many steps run in parallel from step i on, including that step. The result exceeds 1 only for a run
// that only reads. A run that changes hosts has its own way to work on several at once (lanes).
func countParallelSteps(r runs.Run, i int) int {
	if r.Effect != model.Read {
		return 1
	}

	count := 1
	for _, next := range r.Steps[i+1:] {
		if next.Sent || !next.Step.RunsWith(r.Steps[i].Step) {
			break
		}
		count++
	}
	return count
}

// readTogether runs n steps at once, from step first on, and records the result of each. A step that fails ends no other step.
// After a cancel, the steps that still wait for their turn don't begin.
func (w *Worker) readTogether(ctx context.Context, d *driver.Driver, r *runs.Run, first, n int) error {
	// A driver has only one channel for waking it, so the steps share one context.
	reading, stop := w.untilDecision(ctx, d, r.ID, r.Steps[first].Step)
	defer stop()

	read := func(ctx context.Context, _ *driver.Driver, recorder *stepRecorder, cancelled bool) (executor.Exit, error) {
		return w.readPatiently(ctx, reading, recorder, cancelled)
	}

	// The first step may end the run and store all its steps. It gets its own copy, because the other steps change meanwhile.
	runForFirst := *r
	runForFirst.Steps = slices.Clone(r.Steps)

	errs := make([]error, n)
	nodeOf := func(s runs.StepRecord) string { return r.Cluster.StepNode(s.Step.Node) }
	fanout.Each(r.Steps[first:first+n], nodeOf, func(nth int, _ runs.StepRecord) {
		switch {
		case nth == 0:
			_, errs[nth] = w.runStepWith(ctx, d, &runForFirst, first, read)
		case reading.Err() == nil:
			_, errs[nth] = w.runStepWith(ctx, d, r, first+nth, read)
		}
	})

	r.Steps[first] = runForFirst.Steps[first]
	return cmp.Or(errs...)
}
