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

// ErrUnchanged ends a transition that would change nothing. Transition does not return it.
var ErrUnchanged = errors.New("nothing to change")

// EndHook is called in the transaction that makes a run final. What it writes is committed with the run's end, or not at all.
type EndHook func(tx store.Tx, r *Run) error

// Ledger reads and changes the records of runs in a store.
type Ledger struct {
	st       store.Store
	onEnd    []EndHook
	refusals refusals
}

// NewLedger returns a ledger on a store. The ledger calls the hooks in order for each run that becomes final.
func NewLedger(st store.Store, onEnd ...EndHook) *Ledger { return &Ledger{st: st, onEnd: onEnd} }

// Create writes a new run with its indexes, its audit entry and the outbox row that has its Slack message sent. A private read, whose
// result only the requester sees, gets no message until it ends.
func Create(tx store.Tx, r *Run) error {
	timeAndID := TimeKey(r.Asked) + "/" + r.ID
	if err := byTime.Put(tx, timeAndID, r.ID); err != nil {
		return err
	}
	if err := byCluster.Put(tx, r.Request.Cluster+"/"+timeAndID, r.ID); err != nil {
		return err
	}
	if err := records.Put(tx, r.ID, *r); err != nil {
		return err
	}
	if err := active.Put(tx, r.ID, r.State); err != nil {
		return err
	}
	// A night is the set of changes that are planned for the same moment.
	if err := addToNight(tx, *r); err != nil {
		return err
	}
	if err := recordAsked(tx, r); err != nil {
		return err
	}

	if r.Private {
		return nil
	}
	return Post(tx, Outgoing{Kind: PostRun, Run: r.ID})
}

// Get reads a run; ok is false if the store has none with this ID.
func Get(tx store.Tx, id string) (r Run, ok bool, err error) { return records.Get(tx, id) }

// maxIDLength limits an ID that a person types, because the store refuses long keys. No run has a longer ID.
const maxIDLength = 64

// getExisting reads a run. Unlike Get, it returns a *NotFoundError if the run doesn't exist.
func getExisting(tx store.Tx, id string) (Run, error) {
	outline, err := getExistingOutline(tx, id)
	if err != nil {
		return outline.run(), err
	}
	return complete(tx, outline)
}

// getExistingOutline reads only a run's own record, and returns a *NotFoundError if the run doesn't exist. On a small cluster,
// that record contains the whole run apart from its scripts.
func getExistingOutline(tx store.Tx, id string) (packedRun, error) {
	if id == "" || len(id) > maxIDLength {
		shortID := strings.ToValidUTF8(id[:min(len(id), maxIDLength)], "")
		return packedRun{}, &NotFoundError{ID: shortID}
	}

	outline, ok, err := storedRuns.Get(tx, id)
	if err != nil {
		return outline, err
	}
	if !ok {
		return outline, &NotFoundError{ID: id}
	}
	return outline, nil
}

// Load reads a run, and its approval if it has one. The error is a *NotFoundError for an unknown ID.
func (l *Ledger) Load(ctx context.Context, id string) (r Run, a *Approval, err error) {
	err = l.st.View(ctx, func(tx store.Tx) error {
		if r, err = getExisting(tx, id); err != nil {
			return err
		}

		approval, ok, err := approvals.Get(tx, id)
		if err != nil || !ok {
			return err
		}
		a = &approval
		return nil
	})

	return r, a, err
}

// Transition changes a run in one transaction. fn changes the record, and Transition derives the indexes, the audit entry and the
// outbox rows from the difference. Any change of the run's digest gets an audit entry, even if fn records none. fn may return
// ErrUnchanged to leave everything as it is. Transition returns the run after the change.
func (l *Ledger) Transition(ctx context.Context, id string, by Principal, fn func(tx store.Tx, r *Run) error) (Run, error) {
	var result Run
	err := l.st.Update(ctx, func(tx store.Tx) error {
		r, err := getExisting(tx, id)
		if err != nil {
			return err
		}

		result = r
		stateBefore := r.State
		// Traces say what the run did to each host so far. recordTurns stores the difference in the hosts' records.
		tracesBefore := r.traces()
		err = revise(tx, r, by, func(tx store.Tx) error {
			if err := fn(tx, &r); err != nil {
				return err
			}
			result = r
			if err := recordTurns(tx, &r, tracesBefore); err != nil {
				return err
			}
			return storeChanged(tx, by, stateBefore, &r)
		})
		if errors.Is(err, ErrUnchanged) {
			return nil
		}
		if err != nil {
			return err
		}

		if r.State == stateBefore {
			return nil
		}
		return l.enterState(tx, &r)
	})

	return result, err
}

// storeChanged stores a run that a transition changed. If the run's state differs from stateBefore, it records the new state in
// the audit log, in the name of by.
func storeChanged(tx store.Tx, by Principal, stateBefore State, r *Run) error {
	hasNewState := r.State != stateBefore
	if r.State.Final() {
		if err := completeFinal(tx, r, hasNewState); err != nil {
			return err
		}
	}

	if err := records.Put(tx, r.ID, *r); err != nil {
		return err
	}
	if !hasNewState {
		return nil
	}
	return Record(tx, by, string(r.State), r.ID, r.Why())
}

// completeFinal fills in what an ended run still lacks before it is stored: the time of its end, the cause of a failure, and the advice
// on what to do next. If the run just ended, completeFinal also records which updates are suspected of having broken a host.
func completeFinal(tx store.Tx, r *Run, hasNewState bool) error {
	if r.Ended.IsZero() {
		r.Ended = time.Now()
	}
	if err := r.flagIfStoreWasRestored(tx); err != nil {
		return err
	}

	if hasNewState {
		if err := recordSuspects(tx, r); err != nil {
			return err
		}
	}

	r.completeCause()
	r.completeAdvice()
	r.dropListedBackups()
	return nil
}

// dropListedBackups removes the records of all backups from an ended run of `backups`, and keeps their number. Only its verdict needed
// them, and on many hosts they would make each later reading of the run slow.
func (r *Run) dropListedBackups() {
	if r.Request.Operation == backup.List.Name {
		r.Cluster.History.Older += len(r.Cluster.History.Archives)
		r.Cluster.History.Archives = nil
	}
}

// enterState writes what follows from a run's new state. It has the run's Slack message updated through the outbox. Then it notes the
// state in the list of active runs or, if the state is final, does the bookkeeping for the run's end.
func (l *Ledger) enterState(tx store.Tx, r *Run) error {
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

// end does the bookkeeping for a run that just ended. It takes the run off the active list, and records what later runs need to know,
// such as new backups. It calls the hooks, and has the run's file and output posted.
func (l *Ledger) end(tx store.Tx, r *Run) error {
	if err := active.Delete(tx, r.ID); err != nil {
		return err
	}

	// A lost run, whose outcome is unknown, blocks its queue until a person acknowledges it.
	if r.State != Lost {
		if err := Dequeue(tx, r); err != nil {
			return err
		}
	}

	recorders := []EndHook{recordReadings, recordChange, recordLeftovers, recordResults, renewAdvice, noteBackInService, continueRepair,
		continueImageUndo}
	for _, record := range recorders {
		if err := record(tx, r); err != nil {
			return err
		}
	}

	for _, hook := range l.onEnd {
		if err := hook(tx, r); err != nil {
			return err
		}
	}

	return postAttachments(tx, r)
}

// postAttachments has the outbox send what follows the message of an ended run: the table of all hosts (the sheet), a file for the
// requester, and the output of the steps.
func postAttachments(tx store.Tx, r *Run) error {
	if r.Verdict != nil && r.Verdict.Sheet != "" {
		if err := Post(tx, Outgoing{Kind: PostSheet, Run: r.ID}); err != nil {
			return err
		}
	}

	hasFile := r.Verdict != nil && r.Verdict.File != nil
	if hasFile && r.State == Succeeded {
		if err := Post(tx, Outgoing{Kind: PostFile, Run: r.ID, Cluster: r.Request.Cluster}); err != nil {
			return err
		}
	}

	// The output adds nothing to a successful run's report if that report is complete.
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

// amend lets fn change the details of a stored run, without a new state or a new message. It writes an audit entry only if the run's
// digest changes. If the change shows that the run did more to a host, that host's record is updated too.
func amend(tx store.Tx, id string, fn func(r *Run)) error {
	r, err := getExisting(tx, id)
	if err != nil {
		return err
	}

	return revise(tx, r, System, func(tx store.Tx) error {
		tracesBefore := r.traces()
		fn(&r)
		if err := records.Put(tx, id, r); err != nil {
			return err
		}
		return recordTurns(tx, &r, tracesBefore)
	})
}

// Begin creates a run unless the store has one with its ID.
func (l *Ledger) Begin(ctx context.Context, r Run) error { return l.BeginWith(ctx, r, Create) }

// BeginWith is Begin with a function that calls Create and writes more in the same transaction.
func (l *Ledger) BeginWith(ctx context.Context, r Run, create func(store.Tx, *Run) error) error {
	return l.st.Update(ctx, func(tx store.Tx) error {
		_, exists, err := records.Get(tx, r.ID)
		if err != nil || exists {
			return err
		}

		fresh := r // The store may call this function again, so create must not change r.
		return create(tx, &fresh)
	})
}

// Fail ends a run with an explanation and advice. If a command may still be running on a node, the run becomes lost instead, which
// blocks the cluster's queue until a person checks. A run that waits for approval becomes void, and so does its approval request.
func (l *Ledger) Fail(ctx context.Context, id, trouble string, next model.Advice) error {
	return l.FailFor(ctx, id, cause.Cause{Code: cause.Other}, trouble, next)
}

// FailFor ends a run as failed. trouble explains the failure to people, why is its cause for programs, and next is the advice.
// If a command may still be running on a node, the run becomes lost instead, which blocks the cluster's queue until a person checks.
// A run that waits for approval becomes void.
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
	if next := r.defaultAdvice(); !next.Empty() {
		r.Next = r.Next.Specific().And(next)
	}
}

// defaultAdvice returns the advice for a run that didn't succeed. It is empty for any other run, and for a lost run.
func (r *Run) defaultAdvice() model.Advice {
	switch r.State {
	case Failed, Unconfirmed:
		return r.adviceAfterFailure()
	case Cancelled, Rejected, Expired, Void:
		return model.Advise("To request it again, type %s.", model.Typed("retry "+r.ID))
	default:
		return model.Advice{}
	}
}

// adviceAfterFailure returns the default advice for a failed or unconfirmed run. It suggests a retry only if there is no output to
// read first, the cause is known, and repeating the command is safe.
func (r *Run) adviceAfterFailure() model.Advice {
	if !r.Next.Empty() && r.refused() { // The refusal has its own advice.
		return model.Advice{}
	}

	// After is set in a run that alsbot started by itself, here to copy a new backup off its node.
	isAutomaticCopy := r.After != "" && r.Request.Operation == backup.Fetch.Name
	// The cause is unknown if the advice is only the generic sentence about reading the output.
	isCauseUnknown := r.Next.Generic && r.Next.Specific().Empty()
	switch {
	case isAutomaticCopy:
		return backup.CopyAgain(model.Typed(r.Text))
	case r.Printed() > 0:
		return model.Advise("To see the output, type %s.", model.Typed("output "+r.ID))
	case !r.IsSafeToRepeat() || isCauseUnknown:
		return model.Advise("Check %s.", r.ShownBy())
	default:
		return model.Advise("When that is fixed, type %s.", model.Typed("retry "+r.ID))
	}
}

// flagIfStoreWasRestored sets MayHaveRun for a run that ends as void, seemingly without having started, if alsbot's own store was
// restored from a snapshot since the request. The records that were lost may have shown a start, so the advice is to reconcile and
// not to retry.
func (r *Run) flagIfStoreWasRestored(tx store.Tx) (err error) {
	if r.State != Void || slices.ContainsFunc(r.Steps, StepRecord.OnNode) {
		return nil
	}

	if r.MayHaveRun, err = auditlog.RestoredSince(tx, r.Asked); err != nil {
		return err
	}

	// A run that offers a new request keeps its own advice.
	if r.MayHaveRun && len(r.Next.Offers) == 0 {
		r.Next = model.Advise(
			"It may have run before the store was restored, and may still run. To find out, run %s on the alsbot host.",
			model.Typed("alsbot reconcile"))
	}
	return nil
}

// IsSafeToRepeat reports whether it is safe to suggest the run's command again. A destructive command that probably worked would
// destroy the data written since.
func (r *Run) IsSafeToRepeat() bool {
	mayHaveDestroyed := r.State == Unconfirmed && r.Effect == model.Destroy
	return !r.MayHaveRun && !mayHaveDestroyed
}

// refused reports whether a run ended without a plan, or because its command has to be reworded.
func (r *Run) refused() bool {
	return r.Plan == nil || r.Misworded()
}
