package jobs

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"alsbot/als"
	"alsbot/config"
	"alsbot/executor"
	"alsbot/runs"
	"alsbot/store"
)

// unreachableError is an error of the executor which means that a cluster's core can't be reached.
type unreachableError struct {
	error
	says string // "@prod is unreachable: 10.0.0.10 refuses connections"
	fix  als.Advice
}

func (u *unreachableError) Unwrap() error { return u.error }

// unreachable wraps the error of a call to t in an unreachableError if t is the cluster's core and can't be reached.
// Other errors stay as they are: a refused login or a changed host key has its own cause and fix.
func unreachable(cfg *config.Config, cluster string, t executor.Target, err error) error {
	c, ok := cfg.Cluster(cluster)
	if !ok || t.Addr != c.Core {
		return err
	}
	if contact := noContact(c, t, err); contact.Lost() && !contact.Login {
		return &unreachableError{error: err, says: contact.Sentence(c.Name), fix: contact.Fix}
	}
	return err
}

// next returns the one next step after a run has failed for this reason.
func (u *unreachableError) next(run string) als.Advice {
	fix := u.fix
	fix.Text = strings.ToUpper(fix.Text[:1]) + fix.Text[1:] // withoutAdvice gives every unreachable node a fix.
	return als.Advise("%s, then type %s.", fix, als.Typed("retry "+run))
}

// needsCore reports whether step i is the first of a read that has nothing to report if the step can't be sent.
// A read of archives does have something: its verdict records which archives are out of reach.
func (w *worker) needsCore(r runs.Run, i int) bool {
	op, _ := w.all.Find(r.Request.Operation)
	goesOn := func(s runs.StepRecord) bool { return s.Step.Always }
	return r.Effect == als.Read && i == 0 && !r.Steps[i].Step.Tolerate && !op.Archives && !slices.ContainsFunc(r.Steps, goesOn)
}

// endUnreachable ends a read whose first step couldn't reach the core. It returns errEnded once the end is on record.
func (w *worker) endUnreachable(ctx context.Context, r *runs.Run, away *unreachableError) error {
	if err := w.endStep(ctx, r, 0, executor.Exit{}, away); err != nil {
		return err
	}
	_, err := w.ledger.Transition(ctx, r.ID, runs.System, func(_ store.Tx, now *runs.Run) error {
		if now.State.Final() {
			return runs.ErrUnchanged
		}
		now.Steps = r.Steps
		conclude(now, als.Verdict{Outcome: als.Failed, Summary: away.says + ". Nothing changed.", Next: away.next(r.ID)})
		return nil
	})
	return cmp.Or(err, errEnded)
}
