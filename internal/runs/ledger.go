package runs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// ApprovalsBucket is the bucket that changes when a request for approval is made or decided.
const ApprovalsBucket = "approvals"

// The buckets of runs. Keys that hold times are in UTC and sort as text.
var (
	records   = runBucket{storedRuns.Name}                            // The key is the run's ID.
	byTime    = store.Bucket[string]{Name: "runs.time"}               // time/ID → ID
	byCluster = store.Bucket[string]{Name: clusterkeys.RunsByCluster} // cluster/time/ID → ID
	active    = store.Bucket[State]{Name: "runs.active"}              // The keys are the IDs of the runs that aren't final.
	approvals = store.Bucket[Approval]{Name: ApprovalsBucket}         // The key is the run's ID.
)

const timeKeyLayout = "20060102T150405.000000000Z"

// TimeKey renders a time as a key that sorts by it.
func TimeKey(t time.Time) string { return t.UTC().Format(timeKeyLayout) }

// ErrUnchanged ends a transition that would change nothing. Transition does
// not return it.
var ErrUnchanged = errors.New("nothing to change")

// EndHook is called in the transaction that makes a run final. What it writes
// is committed with the end, or not at all.
type EndHook func(tx store.Tx, r *Run) error

// Ledger reads and changes the records of runs in a store.
type Ledger struct {
	st       store.Store
	onEnd    []EndHook
	refusals refusals
}

// NewLedger returns a ledger on a store. It calls the hooks in order for each
// run that becomes final.
func NewLedger(st store.Store, onEnd ...EndHook) *Ledger { return &Ledger{st: st, onEnd: onEnd} }

// Create writes a new run with its indexes, its audit entry and the outbox row for its message. A private read gets no message
// until it ends.
func Create(tx store.Tx, r *Run) error {
	at := TimeKey(r.Asked) + "/" + r.ID
	err := errors.Join(
		byTime.Put(tx, at, r.ID),
		byCluster.Put(tx, r.Request.Cluster+"/"+at, r.ID),
		records.Put(tx, r.ID, *r),
		active.Put(tx, r.ID, r.State),
		addToNight(tx, *r),
		recordAsked(tx, r),
	)
	if err != nil || r.Private {
		return err
	}

	return Post(tx, Outgoing{Kind: PostRun, Run: r.ID})
}

// Get reads a run; ok is false if the store has none with this ID.
func Get(tx store.Tx, id string) (r Run, ok bool, err error) { return records.Get(tx, id) }

// maxIDLength limits an ID that a person types, because the store refuses long keys. No run has a longer ID.
const maxIDLength = 64

// must reads a run and returns a *NotFoundError if there is none.
func must(tx store.Tx, id string) (Run, error) {
	outline, err := mustOutline(tx, id)
	if err != nil {
		return outline.run(), err
	}
	return complete(tx, outline)
}

// mustOutline is must for the run's own record. On a small cluster, that has the whole run apart from its scripts.
func mustOutline(tx store.Tx, id string) (packedRun, error) {
	if id == "" || len(id) > maxIDLength {
		return packedRun{}, &NotFoundError{ID: strings.ToValidUTF8(id[:min(len(id), maxIDLength)], "")}
	}
	outline, ok, err := storedRuns.Get(tx, id)
	if err == nil && !ok {
		err = &NotFoundError{ID: id}
	}
	return outline, err
}

// Load reads a run, and its approval if it has one. The error is a
// *NotFoundError for an unknown ID.
func (l *Ledger) Load(ctx context.Context, id string) (r Run, a *Approval, err error) {
	err = l.st.View(ctx, func(tx store.Tx) error {
		if r, err = must(tx, id); err != nil {
			return err
		}
		got, ok, err := approvals.Get(tx, id)
		if ok {
			a = &got
		}
		return err
	})

	return r, a, err
}

// Transition changes a run in one transaction. fn changes the record, and Transition derives the indexes, the audit entry and the
// outbox rows from the difference. Any change of the run's digest gets an audit entry, even if fn records none. fn may return
// ErrUnchanged to leave everything as it is. Transition returns the run after the change.
func (l *Ledger) Transition(ctx context.Context, id string, by Principal, fn func(tx store.Tx, r *Run) error) (Run, error) {
	var now Run
	err := l.st.Update(ctx, func(tx store.Tx) error {
		r, err := must(tx, id)
		if err != nil {
			return err
		}

		now = r
		before := r.State
		traces := r.traces()
		err = revise(tx, r, by, func(tx store.Tx) error {
			if err := fn(tx, &r); err != nil {
				return err
			}
			now = r
			if err := recordTurns(tx, &r, traces); err != nil {
				return err
			}
			return write(tx, by, before, &r)
		})
		if errors.Is(err, ErrUnchanged) {
			return nil
		}
		if err != nil || r.State == before {
			return err
		}

		return l.enter(tx, &r)
	})

	return now, err
}

// write stores a changed run, and records a new state.
func write(tx store.Tx, by Principal, before State, r *Run) error {
	if r.State.Final() {
		if r.Ended.IsZero() {
			r.Ended = time.Now()
		}
		if err := r.flagIfStoreWasRestored(tx); err != nil {
			return err
		}

		if r.State != before {
			if err := recordSuspects(tx, r); err != nil {
				return err
			}
		}

		r.completeCause()
		r.completeAdvice()
	}

	if err := records.Put(tx, r.ID, *r); err != nil || r.State == before {
		return err
	}
	return Record(tx, by, string(r.State), r.ID, r.Why())
}

// enter writes what follows from a run's new state.
func (l *Ledger) enter(tx store.Tx, r *Run) error {
	// A read goes from planned to running at once, so its message is sent only at the end, or as a progress update.
	if r.Effect != model.Read || r.State.Final() {
		if err := Post(tx, Outgoing{Kind: PostRun, Run: r.ID}); err != nil {
			return err
		}
	}
	if !r.State.Final() {
		return active.Put(tx, r.ID, r.State)
	}
	return l.end(tx, r)
}

// end takes a final run off the active list and, unless it is lost, out of its queue. It records what later runs need to know,
// calls the hooks, and adds outbox rows for the run's file and output.
func (l *Ledger) end(tx store.Tx, r *Run) error {
	if err := active.Delete(tx, r.ID); err != nil {
		return err
	}

	if r.State != Lost {
		if err := Dequeue(tx, r); err != nil {
			return err
		}
	}

	if err := recordReadings(tx, r); err != nil {
		return err
	}
	if err := errors.Join(recordChange(tx, r), recordLeftovers(tx, r), recordResults(tx, r)); err != nil {
		return err
	}
	if err := errors.Join(renewAdvice(tx, r), noteBackInService(tx, r), continueRepair(tx, r)); err != nil {
		return err
	}

	for _, hook := range l.onEnd {
		if err := hook(tx, r); err != nil {
			return err
		}
	}

	if r.Verdict != nil && r.Verdict.Sheet != "" {
		if err := Post(tx, Outgoing{Kind: PostSheet, Run: r.ID}); err != nil {
			return err
		}
	}

	if r.Verdict != nil && r.Verdict.File != nil && r.State == Succeeded {
		if err := Post(tx, Outgoing{Kind: PostFile, Run: r.ID, Cluster: r.Request.Cluster}); err != nil {
			return err
		}
	}

	reportIsWhole := r.Verdict != nil && r.Verdict.Whole && r.State == Succeeded
	if r.Printed() == 0 || reportIsWhole {
		return nil
	}
	return Post(tx, Outgoing{Kind: PostOutput, Run: r.ID})
}

// Amend changes a run's details without changing its state or its message. It writes an audit entry only if the run's digest
// changes, for example when a step ends after its run.
func (l *Ledger) Amend(ctx context.Context, id string, fn func(r *Run)) error {
	return l.st.Update(ctx, func(tx store.Tx) error { return amend(tx, id, fn) })
}

func amend(tx store.Tx, id string, fn func(r *Run)) error {
	r, err := must(tx, id)
	if err != nil {
		return err
	}
	return revise(tx, r, System, func(tx store.Tx) error {
		traces := r.traces()
		fn(&r)
		return errors.Join(records.Put(tx, id, r), recordTurns(tx, &r, traces))
	})
}

// Begin creates a run unless the store has one with its ID.
func (l *Ledger) Begin(ctx context.Context, r Run) error { return l.BeginWith(ctx, r, Create) }

// BeginWith is Begin with a function that calls Create and writes more in the same transaction.
func (l *Ledger) BeginWith(ctx context.Context, r Run, create func(store.Tx, *Run) error) error {
	return l.st.Update(ctx, func(tx store.Tx) error {
		if _, ok, err := records.Get(tx, r.ID); ok || err != nil {
			return err
		}
		fresh := r // The store may call this function again.
		return create(tx, &fresh)
	})
}

// Fail ends a run with an explanation and advice. If a command may still be running on a node, the run becomes lost instead, which
// blocks the cluster's queue until a person has checked. A run that waits for approval becomes void, and so does its request.
func (l *Ledger) Fail(ctx context.Context, id, trouble string, next model.Advice) error {
	return l.FailFor(ctx, id, cause.Cause{Code: cause.Other}, trouble, next)
}

// FailFor is Fail with a cause.
func (l *Ledger) FailFor(ctx context.Context, id string, why cause.Cause, trouble string, next model.Advice) error {
	_, err := l.Transition(ctx, id, System, func(tx store.Tx, r *Run) error {
		if r.State.Final() {
			return ErrUnchanged
		}

		if i := r.InFlight(); i >= 0 {
			r.Lose(i, trouble)
			return nil
		}

		if r.State == Awaiting {
			return Invalidate(tx, r, trouble)
		}

		r.State = Failed
		r.Cause = why
		r.Trouble = trouble
		r.Next = next
		return nil
	})

	return err
}

// NotFoundError says that the store has no such run.
type NotFoundError struct{ ID string }

func (n *NotFoundError) Error() string {
	return fmt.Sprintf("there is no run %q. Type `runs` to see the latest", n.ID)
}

// completeAdvice adds a command to type next, if the advice of a final run has none.
func (r *Run) completeAdvice() {
	if len(r.Next.Commands) > 0 {
		return
	}
	if next := r.nextAdvice(); !next.Empty() {
		r.Next = r.Next.Specific().And(next)
	}
}

// nextAdvice returns the default advice for a run that didn't succeed.
func (r *Run) nextAdvice() model.Advice {
	retry := model.Typed("retry " + r.ID)
	switch r.State {
	case Failed, Unconfirmed:
		if !r.Next.Empty() && r.refused() { // The refusal has its own advice.
			return model.Advice{}
		}

		// The cause is unknown if the advice is only the generic sentence about reading the output.
		causeUnknown := r.Next.Generic && r.Next.Specific().Empty()
		switch {
		case r.After != "" && r.Request.Operation == backup.Fetch.Name:
			return backup.CopyAgain(model.Typed(r.Text))
		case r.Printed() > 0:
			return model.Advise("To see the output, type %s.", model.Typed("output "+r.ID))
		case !r.Repeats() || causeUnknown:
			return model.Advise("Check %s.", r.ShownBy())
		}

		return model.Advise("When that is fixed, type %s.", retry)
	case Cancelled, Rejected, Expired, Void:
		return model.Advise("To request it again, type %s.", retry)
	default:
		return model.Advice{}
	}
}

// flagIfStoreWasRestored sets MayHaveRun for a void run if the store was restored since the request. The lost records may have shown a
// start, so the advice is to reconcile and not to retry.
func (r *Run) flagIfStoreWasRestored(tx store.Tx) (err error) {
	if r.State != Void || slices.ContainsFunc(r.Steps, StepRecord.OnNode) {
		return nil
	}
	r.MayHaveRun, err = auditlog.RestoredSince(tx, r.Asked)
	// A run that offers a new request keeps its own advice.
	if r.MayHaveRun && len(r.Next.Offers) == 0 {
		r.Next = model.Advise("It may have run before the store was restored, and may still run. To find out, run %s on the alsbot host.", model.Typed("alsbot reconcile"))
	}
	return err
}

// Repeats reports whether it is safe to suggest the run's command again. A destructive command that has probably worked would
// destroy the data written since.
func (r *Run) Repeats() bool {
	return !r.MayHaveRun && (r.State != Unconfirmed || r.Effect != model.Destroy)
}

// refused reports whether a run ended without a plan, or because its command has to be reworded.
func (r *Run) refused() bool {
	return r.Plan == nil || r.Misworded()
}
