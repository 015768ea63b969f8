package runs

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"alsbot/store"
)

// This file has what a running run reads and writes at each step. None of it costs more on a large cluster than on a small one.

// LoadOutline is Load for a caller that needs only the state of a run, and what people have decided about it. The plan, the steps,
// their scripts, the verdict and the hosts may be missing.
func (l *Ledger) LoadOutline(ctx context.Context, id string) (r Run, err error) {
	err = l.st.View(ctx, func(tx store.Tx) error {
		outline, err := getExistingOutline(tx, id)
		r = outline.run()
		return err
	})
	return r, err
}

// AmendOutline is Amend for the fields that LoadOutline has and that the audit log doesn't cover, such as Remark.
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

// PutStep stores the record of one step, which it finds by its ID, and what follows for the record of the step's machine.
// If the run has ended and the step hasn't, somebody has given up on the run. PutStep then stores nothing, and givenUp is true.
func (l *Ledger) PutStep(ctx context.Context, id string, s StepRecord) (givenUp bool, err error) {
	err = l.st.Update(ctx, func(tx store.Tx) error {
		outline, err := getExistingOutline(tx, id)
		if err != nil {
			return err
		}

		givenUp = outline.State.Final() && s.Ended.IsZero()
		if givenUp {
			return nil
		}

		if !s.Ended.IsZero() && slices.Contains(outline.Troubled, s.ID) {
			outline.Troubled = slices.DeleteFunc(outline.Troubled, func(step string) bool { return step == s.ID })
			if err := putOutline(tx, outline); err != nil {
				return err
			}
		}

		return putStep(tx, outline, s)
	})

	return givenUp, err
}

// putStep replaces a step in the one record that has it.
func putStep(tx store.Tx, outline packedRun, s StepRecord) error {
	r := outline.run()
	key := hostKey(r.ID, s.Step)
	var placed []placedStep
	if outline.Layout != nil {
		var err error
		if placed, _, err = stepsByHost.Get(tx, key); err != nil {
			return err
		}
		r = runOfHost(outline, placed)
	}

	i := r.stepIndex(s.ID)
	if i < 0 {
		return fmt.Errorf("run %s has no step %s", r.ID, s.ID)
	}

	// The audit log covers the results of a run that has ended. Of a running run's step, only Tolerate is covered and can change.
	if r.State.Final() || s.Step.Tolerate != r.Steps[i].Step.Tolerate {
		return amend(tx, r.ID, func(whole *Run) { whole.Steps[whole.stepIndex(s.ID)] = s })
	}

	before := r.traces()
	s.Step.Argv = r.Steps[i].Step.Argv
	r.Steps[i] = s
	if outline.Layout == nil {
		return errors.Join(records.Put(tx, r.ID, r), recordTurns(tx, &r, before))
	}

	placed[i].StepRecord = s
	return errors.Join(stepsByHost.Put(tx, key, placed), recordTurns(tx, &r, before))
}

func (r *Run) stepIndex(id string) int {
	return slices.IndexFunc(r.Steps, func(s StepRecord) bool { return s.ID == id })
}

// putOutline stores what getExistingOutline has returned.
func putOutline(tx store.Tx, outline packedRun) error {
	if outline.Layout == nil {
		return records.Put(tx, outline.ID, outline.run())
	}
	return storedRuns.Put(tx, outline.ID, outline)
}
