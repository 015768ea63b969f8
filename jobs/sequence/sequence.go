// Package sequence carries out a change on a group as a sequence of ordinary runs, one for each cluster in the group's order.
//
// The run on the group is only the record of the sequence. It is running from its request to its end, and has no plan, approval or
// place in a queue. Its field Started stays zero, because it sends nothing to a node. That keeps it out of the records of changes,
// the daily report and the notifications, which all report the runs of its members.
//
// A member's run has an ID that is derived from the sequence's ID. That run and its entry in the sequence are written in one transaction.
// With --at, a run that needs approval or brings service back is requested at once, and the gate holds it until the sequence has moved on
// to it.
package sequence

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/jobs/driver"
	"alsbot/jobs/queue"
	"alsbot/store"
)

// Conductor accepts sequences, and requests the run of each member when the one before it has succeeded.
type Conductor struct {
	Config   *config.Config
	Store    store.Store
	Ledger   *runs.Ledger
	Commands model.Catalogue
	Rights   *access.Rights
	Queues   *queue.Manager
	Kick     func(run string)                                         // wakes the driver of a run
	Cancel   func(ctx context.Context, run string, d runs.Vote) error // cancels a member's run
}

// Advance makes the next move of an open sequence, and returns how long its driver may sleep unless it is woken. Each move is one
// transaction, and follows from the stored records alone.
func (c *Conductor) Advance(ctx context.Context, seq runs.Run) (pause time.Duration, err error) {
	i := seq.Turn()
	if i == len(seq.Members) {
		return 0, c.change(ctx, seq, succeed)
	}

	moved, open, err := c.followEarly(ctx, seq)
	m := seq.Members[i]
	stops := hasEnded(m) || (m.Run == "" && seq.Cancel != nil)
	switch {
	case moved || err != nil:
		return 0, err
	case stops && open: // The gate ends the runs of the later members, unless they have to bring service back.
		return driver.MaxSleep, nil
	case stops:
		return 0, c.change(ctx, seq, stop)
	case m.Run == "":
		return c.request(ctx, seq, i)
	}

	if requested, err := c.requestEarly(ctx, seq); requested || err != nil {
		return 0, err
	}
	return c.follow(ctx, seq, i)
}

// follow copies the state of a member's run into the sequence.
func (c *Conductor) follow(ctx context.Context, seq runs.Run, i int) (pause time.Duration, err error) {
	r, a, err := c.Ledger.Load(ctx, seq.Members[i].Run)
	if errors.As(err, new(*runs.NotFoundError)) {
		return 0, c.refuse(ctx, seq, i, "the record of its run is missing from the store")
	} else if err != nil {
		return 0, err
	}

	if !r.State.Final() && seq.Cancel != nil && r.Cancel == nil { // alsbot was stopped between the two cancellations.
		return 0, c.Cancel(ctx, r.ID, *seq.Cancel)
	}

	waits, err := c.Queues.Waiting(ctx, r.ID)
	if err != nil {
		return 0, err
	}

	now := standing(seq.Members[i], r, a, waits)
	if !r.State.Final() {
		return driver.MaxSleep, c.show(ctx, seq, i, now)
	}
	defer c.Queues.WakeNight(ctx, seq)

	return 0, c.change(ctx, seq, func(_ store.Tx, seq *runs.Run) error {
		seq.Members[i] = now
		if seq.Cancel == nil && r.State == runs.Succeeded && (seq.At.IsZero() || !c.Queues.Rules.GatePolicy(r).Resumes) {
			seq.Cancel = r.Cancel // A run that succeeds in spite of its cancellation stops the sequence too.
		}
		return nil
	})
}

// show records where a member stands and which later members are frozen, if either is news.
func (c *Conductor) show(ctx context.Context, seq runs.Run, i int, now runs.Member) error {
	var frozen string
	if err := c.Store.View(ctx, func(tx store.Tx) (err error) {
		frozen, err = c.frozenLater(tx, seq)
		return err
	}); err != nil || standsAlike(now, seq.Members[i]) && frozen == seq.Remark {
		return err
	}

	return c.change(ctx, seq, func(_ store.Tx, seq *runs.Run) error {
		seq.Members[i] = now
		seq.Remark = frozen
		return nil
	})
}

// change applies fn to a sequence and updates its message. It does nothing if the sequence has changed since the caller read it as
// seen. The driver then decides again.
func (c *Conductor) change(ctx context.Context, seen runs.Run, fn func(store.Tx, *runs.Run) error) error {
	_, err := c.Ledger.Transition(ctx, seen.ID, runs.System, func(tx store.Tx, seq *runs.Run) error {
		cancelledMeanwhile := (seq.Cancel != nil) != (seen.Cancel != nil)
		membersMoved := !slices.EqualFunc(seq.Members, seen.Members, standsAlike)
		if seq.State.Final() || cancelledMeanwhile || membersMoved {
			return runs.ErrUnchanged
		}
		if err := fn(tx, seq); err != nil || seq.State.Final() { // The ledger reports a new state by itself.
			return err
		}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: seq.ID})
	})

	return err
}

// standsAlike reports whether two records of a member say the same of where it stands.
func standsAlike(a, b runs.Member) bool {
	return a.Run == b.Run && a.State == b.State && a.Note == b.Note
}

// refuse records that a member gets no run, which stops the sequence. why is a clause.
func (c *Conductor) refuse(ctx context.Context, seq runs.Run, i int, why string) error {
	defer c.Queues.WakeNight(ctx, seq)
	return c.change(ctx, seq, func(_ store.Tx, seq *runs.Run) error {
		seq.Members[i].State = runs.Void
		seq.Members[i].Note = "didn't start, because " + why
		return nil
	})
}

// succeed ends a sequence whose members have all done their work.
func succeed(_ store.Tx, seq *runs.Run) error {
	seq.State = runs.Succeeded
	seq.Remark = ""
	seq.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: Progress(*seq), Report: prose.Table(Table(*seq)), Whole: true}

	if i := slices.IndexFunc(seq.Members, func(m runs.Member) bool { return m.State != runs.Succeeded }); i >= 0 {
		m := seq.Members[i]
		seq.State, seq.Verdict.Outcome = runs.Unconfirmed, model.Unconfirmed
		seq.Verdict.Summary += fmt.Sprintf(" The backup of @%s is incomplete.", m.Cluster)
		seq.Next = model.Advise("To see what it lacks, type %s.", model.Typed("run "+m.Run))
		return nil
	}

	if i := slices.IndexFunc(seq.Members, func(m runs.Member) bool { return m.Warned }); i >= 0 {
		seq.Verdict.Concern = true
		seq.Verdict.Summary += fmt.Sprintf(" @%s is %s.", seq.Members[i].Cluster, seq.Members[i].Note)
	}
	return nil
}

// stop ends a sequence at the member whose turn it is. A sequence is never lost: the member's own run blocks its queue.
func stop(tx store.Tx, seq *runs.Run) error {
	i := seq.Turn()
	m := seq.Members[i]
	if m.Run != "" && seq.Cancel == nil {
		r, _, err := runs.Get(tx, m.Run)
		if err != nil {
			return err
		}
		seq.Cancel = r.Cancel
	}

	seq.State = runs.Failed
	seq.Remark = ""
	seq.Next = howToResume(*seq, m)
	seq.Trouble = fmt.Sprintf("stopped at @%s: %s", m.Cluster, m.Note)

	switch {
	case m.State == runs.Lost: // The sequence has failed, even if somebody has cancelled it.
	case m.State == "": // The member has no run yet, so only a cancel can have stopped the sequence.
		seq.State = runs.Cancelled
		seq.Trouble = fmt.Sprintf("cancelled by %s before @%s", seq.Cancel.By.Name(), m.Cluster)
	case seq.Cancel != nil && m.State != runs.Failed:
		seq.State = runs.Cancelled
	case m.State == runs.Unconfirmed && i == len(seq.Members)-1: // With clusters left untouched, it would promise too much.
		seq.State = runs.Unconfirmed
	}

	seq.Verdict = &model.Verdict{Outcome: model.Failed, Summary: Progress(*seq), Report: prose.Table(Table(*seq)), Whole: true}
	if seq.State == runs.Unconfirmed {
		seq.Verdict.Outcome = model.Unconfirmed
	}

	restored, err := auditlog.RestoredSince(tx, seq.Asked)
	if restored { // The ledger then advises to reconcile, because the lost records may have shown further runs.
		seq.State = runs.Void
	}
	return err
}
