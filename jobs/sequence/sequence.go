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

// Advance makes the next move of an unfinished sequence, which runs one command on the clusters of a group, its members, in order.
// It creates the next member's run, records that run's progress, or ends the sequence. It returns how long the caller may sleep unless it
// is woken. Each move is one transaction, and follows from the stored records alone.
func (c *Conductor) Advance(ctx context.Context, seq runs.Run) (pause time.Duration, err error) {
	// This is the first member that isn't done.
	i := seq.Turn()
	if i == len(seq.Members) {
		return 0, c.change(ctx, seq, succeed)
	}

	hasChanged, hasOpenLaterRun, err := c.followEarly(ctx, seq)
	if err != nil || hasChanged {
		return 0, err
	}

	member := seq.Members[i]
	isCancelledBeforeRequest := member.Run == "" && seq.Cancel != nil
	stopsHere := hasEnded(member) || isCancelledBeforeRequest
	switch {
	case stopsHere && hasOpenLaterRun: // Runs were created in advance for later members. They end unstarted, unless they bring service back.
		return driver.MaxSleep, nil
	case stopsHere:
		return 0, c.change(ctx, seq, stop)
	case member.Run == "":
		return c.request(ctx, seq, i)
	}

	if requested, err := c.requestEarly(ctx, seq); requested || err != nil {
		return 0, err
	}
	return c.follow(ctx, seq, i)
}

// follow copies the state of the run on cluster i into seq, the run on the whole group, and passes a cancellation on in either direction.
// It returns how long the caller may sleep.
func (c *Conductor) follow(ctx context.Context, seq runs.Run, i int) (pause time.Duration, err error) {
	r, approval, err := c.Ledger.Load(ctx, seq.Members[i].Run)
	if errors.As(err, new(*runs.NotFoundError)) {
		return 0, c.refuse(ctx, seq, i, "the record of its run is missing from the store")
	}
	if err != nil {
		return 0, err
	}

	lacksCancellation := seq.Cancel != nil && r.Cancel == nil // alsbot was stopped between the two cancellations.
	if !r.State.Final() && lacksCancellation {
		return 0, c.Cancel(ctx, r.ID, *seq.Cancel)
	}

	waitsFor, err := c.Queues.Waiting(ctx, r.ID)
	if err != nil {
		return 0, err
	}

	member := withRunState(seq.Members[i], r, approval, waitsFor)
	if !r.State.Final() {
		return driver.MaxSleep, c.updateMember(ctx, seq, i, member)
	}
	// Other runs that are planned for the same time may be waiting for this cluster.
	defer c.Queues.WakeNight(ctx, seq)

	return 0, c.change(ctx, seq, func(_ store.Tx, seq *runs.Run) error {
		seq.Members[i] = member
		if seq.Cancel != nil || r.State != runs.Succeeded {
			return nil
		}

		// A run that succeeds in spite of its cancellation stops the sequence too. The exception is a sequence with --at that brings
		// service back, as `start` does.
		endsNight := !seq.At.IsZero() && c.Queues.Rules.GatePolicy(r).Resumes
		if !endsNight {
			seq.Cancel = r.Cancel
		}
		return nil
	})
}

// updateMember stores the progress of cluster i in seq, a run on a group, and the warning about a later cluster's freeze, if either
// changed.
func (c *Conductor) updateMember(ctx context.Context, seq runs.Run, i int, member runs.Member) error {
	var freezeWarning string
	err := c.Store.View(ctx, func(tx store.Tx) (err error) {
		freezeWarning, err = c.warnOfLaterFreeze(tx, seq)
		return err
	})
	if err != nil {
		return err
	}
	if hasSameProgress(member, seq.Members[i]) && freezeWarning == seq.Remark {
		return nil
	}

	return c.change(ctx, seq, func(_ store.Tx, seq *runs.Run) error {
		seq.Members[i] = member
		seq.Remark = freezeWarning
		return nil
	})
}

// change applies fn to the stored record of a sequence, which is a run on a group, and updates its Slack message. seen is the sequence as
// the caller read it. If the stored sequence changed since, change does nothing, and the next call of Advance decides again.
func (c *Conductor) change(ctx context.Context, seen runs.Run, fn func(store.Tx, *runs.Run) error) error {
	_, err := c.Ledger.Transition(ctx, seen.ID, runs.System, func(tx store.Tx, seq *runs.Run) error {
		cancelledMeanwhile := (seq.Cancel != nil) != (seen.Cancel != nil)
		membersMoved := !slices.EqualFunc(seq.Members, seen.Members, hasSameProgress)
		if seq.State.Final() || cancelledMeanwhile || membersMoved {
			return runs.ErrUnchanged
		}

		if err := fn(tx, seq); err != nil {
			return err
		}
		if seq.State.Final() { // The ledger reports a new state by itself.
			return nil
		}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: seq.ID})
	})

	return err
}

// hasSameProgress reports whether two records of a member name the same run, state and note.
func hasSameProgress(a, b runs.Member) bool {
	return a.Run == b.Run && a.State == b.State && a.Note == b.Note
}

// refuse records that cluster i of seq, a run on a group, gets no run, which stops seq. why is a clause that gives the reason.
func (c *Conductor) refuse(ctx context.Context, seq runs.Run, i int, why string) error {
	defer c.Queues.WakeNight(ctx, seq)
	return c.change(ctx, seq, func(_ store.Tx, seq *runs.Run) error {
		seq.Members[i].State = runs.Void
		seq.Members[i].Note = "didn't start, because " + why
		return nil
	})
}

// succeed ends a run on a group after all its clusters, the members, did their work. It ends as unconfirmed if a member's backup is
// incomplete, and otherwise repeats the first warning of a member. It takes a transaction only to fit Conductor.change.
func succeed(_ store.Tx, seq *runs.Run) error {
	seq.State = runs.Succeeded
	seq.Remark = ""
	seq.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: Progress(*seq), Report: prose.Table(Table(*seq)), Whole: true}

	// A member that did its work without succeeding made an incomplete backup.
	for _, member := range seq.Members {
		if member.State != runs.Succeeded {
			seq.State, seq.Verdict.Outcome = runs.Unconfirmed, model.Unconfirmed
			seq.Verdict.Summary += fmt.Sprintf(" The backup of @%s is incomplete.", member.Cluster)
			seq.Next = model.Advise("To see what it lacks, type %s.", model.Typed("run "+member.Run))
			return nil
		}
	}

	for _, member := range seq.Members {
		if member.Warned {
			seq.Verdict.Concern = true
			seq.Verdict.Summary += fmt.Sprintf(" @%s is %s.", member.Cluster, member.Note)
			break
		}
	}
	return nil
}

// stop ends a sequence, which is a run on a group, at the first cluster that didn't do its work. It sets the final state and the advice on
// how to go on. If the outcome on that cluster is unknown, the sequence fails, because only the cluster's own run has to block its queue.
func stop(tx store.Tx, seq *runs.Run) error {
	i := seq.Turn()
	member := seq.Members[i]
	if member.Run != "" && seq.Cancel == nil { // Cancelling the member's run cancels the sequence.
		r, _, err := runs.Get(tx, member.Run)
		if err != nil {
			return err
		}
		seq.Cancel = r.Cancel
	}

	seq.State = runs.Failed
	seq.Remark = ""
	seq.Next = howToResume(*seq, member)
	seq.Trouble = fmt.Sprintf("stopped at @%s: %s", member.Cluster, member.Note)

	isLast := i == len(seq.Members)-1
	switch {
	case member.State == runs.Lost: // The sequence stays failed, even if somebody cancelled it.
	case member.State == "": // The member has no run yet, so only a cancellation can have stopped the sequence.
		seq.State = runs.Cancelled
		seq.Trouble = fmt.Sprintf("cancelled by %s before @%s", seq.Cancel.By.Name(), member.Cluster)
	case seq.Cancel != nil && member.State != runs.Failed:
		seq.State = runs.Cancelled
	case member.State == runs.Unconfirmed && isLast: // With clusters left untouched, "unconfirmed" would promise too much.
		seq.State = runs.Unconfirmed
	}

	seq.Verdict = &model.Verdict{Outcome: model.Failed, Summary: Progress(*seq), Report: prose.Table(Table(*seq)), Whole: true}
	if seq.State == runs.Unconfirmed {
		seq.Verdict.Outcome = model.Unconfirmed
	}

	isRestored, err := auditlog.RestoredSince(tx, seq.Asked)
	if err != nil {
		return err
	}
	if isRestored { // The ledger then advises to reconcile, because the lost records may have shown further runs.
		seq.State = runs.Void
	}
	return nil
}
