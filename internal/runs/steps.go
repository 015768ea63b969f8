package runs

import (
	"context"
	"fmt"
	"slices"

	"alsbot/store"
)

// This file contains what a running run reads and writes at each step. None of it costs more on a large cluster than on a small one.

// LoadOutline reads only a run's main record, for a caller that needs just the run's state and what people decided about it.
// That is faster than Load. The plan, the steps, their scripts, the verdict and the hosts may be missing.
func (l *Ledger) LoadOutline(ctx context.Context, id string) (r Run, err error) {
	err = l.st.View(ctx, func(tx store.Tx) error {
		outline, err := getExistingOutline(tx, id)
		if err != nil {
			return err
		}
		r = outline.run()
		return nil
	})
	return r, err
}

// AmendOutline lets fn change a run's main record, without reading the plan and steps of a large run or writing an audit entry.
// So fn may change only fields that LoadOutline returns and the audit log doesn't cover, such as Remark.
func (l *Ledger) AmendOutline(ctx context.Context, id string, fn func(r *Run)) error {
	return l.st.Update(ctx, func(tx store.Tx) error {
		outline, err := getExistingOutline(tx, id)
		if err != nil {
			return err
		}
		fn((*Run)(outline.plainRun))
		return putOutline(tx, outline)
	})
}

// PutStep stores the record of one step, which it finds by its ID, and updates the record of the step's machine.
// If the run ended and the step didn't, somebody gave up on the run. PutStep then stores nothing, and givenUp is true.
func (l *Ledger) PutStep(ctx context.Context, id string, step StepRecord) (givenUp bool, err error) {
	err = l.st.Update(ctx, func(tx store.Tx) error {
		outline, err := getExistingOutline(tx, id)
		if err != nil {
			return err
		}

		givenUp = outline.State.Final() && step.Ended.IsZero()
		if givenUp {
			return nil
		}

		// Troubled lists the steps with a problem, which keep the work on further hosts from starting. A step that ended no longer does.
		if !step.Ended.IsZero() && slices.Contains(outline.Troubled, step.ID) {
			outline.Troubled = slices.DeleteFunc(outline.Troubled, func(stepID string) bool { return stepID == step.ID })
			if err := putOutline(tx, outline); err != nil {
				return err
			}
		}

		return putStep(tx, outline, step)
	})

	return givenUp, err
}

// putStep replaces a step in the one stored record that contains it, and updates the record of the step's machine.
// outline is the run's main record, which contains all steps of a small run.
func putStep(tx store.Tx, outline packedRun, step StepRecord) error {
	r := outline.run()
	key := hostKey(r.ID, step.Step)
	var placed []placedStep
	// A large run has a layout, and stores the steps of each host in a record of their own.
	if outline.Layout != nil {
		var err error
		if placed, _, err = stepsByHost.Get(tx, key); err != nil {
			return err
		}
		r = runOfHost(outline, placed)
	}

	i := r.stepIndex(step.ID)
	if i < 0 {
		return fmt.Errorf("run %s has no step %s", r.ID, step.ID)
	}

	// A change that the audit log covers needs the whole run, for its digest. The log covers all results of a run that ended. In a step
	// of a running run, Tolerate is the only covered field that can change.
	if r.State.Final() || step.Step.Tolerate != r.Steps[i].Step.Tolerate {
		return amend(tx, r.ID, func(whole *Run) { whole.Steps[whole.stepIndex(step.ID)] = step })
	}

	tracesBefore := r.traces()
	step.Step.Argv = r.Steps[i].Step.Argv // The command stays in its stored form.
	r.Steps[i] = step

	var err error
	if outline.Layout == nil {
		err = records.Put(tx, r.ID, r)
	} else {
		placed[i].StepRecord = step
		err = stepsByHost.Put(tx, key, placed)
	}
	if err != nil {
		return err
	}

	return recordTurns(tx, &r, tracesBefore)
}

// stepIndex returns the index of the step with an ID, or -1.
func (r *Run) stepIndex(id string) int {
	return slices.IndexFunc(r.Steps, func(s StepRecord) bool { return s.ID == id })
}

// putOutline stores a run's main record, as getExistingOutline returned it. It leaves the further records of a large run alone.
func putOutline(tx store.Tx, outline packedRun) error {
	// Without a layout, this record is the whole run.
	if outline.Layout == nil {
		return records.Put(tx, outline.ID, outline.run())
	}
	return storedRuns.Put(tx, outline.ID, outline)
}
