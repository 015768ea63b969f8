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

// together returns how many steps run together from step i on. Only reads do: a change works on several hosts in lanes.
func together(r runs.Run, i int) int {
	n := 1
	for r.Effect == model.Read && i+n < len(r.Steps) && !r.Steps[i+n].Sent && r.Steps[i+n].Step.RunsWith(r.Steps[i].Step) {
		n++
	}
	return n
}

// readTogether runs n steps at once, from step first on, and records what became of each. A step that fails ends no other one.
// After a cancel, the steps that still wait for their turn don't begin.
func (w *Worker) readTogether(ctx context.Context, d *driver.Driver, r *runs.Run, first, n int) error {
	reading, stop := w.untilDecision(ctx, d, r.ID, r.Steps[first].Step) // A driver has only one signal, so the steps share the watch.
	defer stop()

	read := func(ctx context.Context, _ *driver.Driver, recorder *stepRecorder, cancelled bool) (executor.Exit, error) {
		return w.readPatiently(ctx, reading, recorder, cancelled)
	}

	// The first step may end the run and store all its steps. It gets its own copy, because the other steps change meanwhile.
	own := *r
	own.Steps = slices.Clone(r.Steps)
	errs := make([]error, n)
	nodeOf := func(s runs.StepRecord) string { return r.Cluster.StepNode(s.Step.Node) }
	fanout.Each(r.Steps[first:first+n], nodeOf, func(nth int, _ runs.StepRecord) {
		switch {
		case nth == 0:
			_, errs[nth] = w.runStepWith(ctx, d, &own, first, read)
		case reading.Err() == nil:
			_, errs[nth] = w.runStepWith(ctx, d, r, first+nth, read)
		}
	})

	r.Steps[first] = own.Steps[first]
	return cmp.Or(errs...)
}
