package sequence

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// Continue prepares the retry of a sequence, which runs one command on the clusters of a group, its members, in order. It makes the new run
// seq go on where the ended sequence old stopped. seq has the same members, except for those that left the config.
// A member is done if its command succeeded since the old sequence was requested, in whichever run.
func (c *Conductor) Continue(ctx context.Context, seq *runs.Run, old runs.Run) error {
	seq.Request.Cluster = ""
	seq.Request.Group = old.Request.Group
	seq.Continues = old.ID
	oldCommand := model.Typed(bareCommand(old.Request) + " @" + old.Request.Group)
	if !seq.IsSequence() {
		return model.NothingStarted(model.Refusal{
			Text: fmt.Sprintf("the config has made `%s` a read since run %s", seq.Request.Operation, old.ID),
			Next: model.Advise("To run it as it is now, type %s", oldCommand)})
	}

	var gone []string
	for _, member := range old.Members {
		if _, known := c.Config.Cluster(member.Cluster); !known {
			gone = append(gone, "@"+member.Cluster)
			continue
		}

		continued, err := c.continuedMember(ctx, member, old.Asked)
		if err != nil {
			return err
		}
		seq.Members = append(seq.Members, continued)
	}

	if len(gone) > 0 {
		seq.Changed = "This leaves out " + prose.UpToThree(gone) + ", which the config no longer has"
	}
	if seq.Turn() == len(seq.Members) {
		return model.NothingStarted(model.Refusal{Text: fmt.Sprintf("no cluster of run %s is left to do", old.ID),
			Next: model.Advise("To repeat it on all of them, type %s", oldCommand)})
	}
	return c.authorize(ctx, *seq)
}

// continuedMember returns the state in which one cluster begins the retry of a run on a group. old is its state in the earlier run, which
// was requested at oldAsked. A cluster that didn't succeed starts afresh, unless another run has done its work since oldAsked.
func (c *Conductor) continuedMember(ctx context.Context, old runs.Member, oldAsked time.Time) (runs.Member, error) {
	if old.State == runs.Succeeded {
		return old, nil
	}

	done, err := c.findSuccessSince(ctx, old, oldAsked)
	if err != nil {
		return runs.Member{}, err
	}

	member := runs.Member{Cluster: old.Cluster, Command: old.Command, Retry: old.Retry || old.Run != "",
		RetryOf: cmp.Or(old.Run, old.RetryOf)}
	if done.ID != "" {
		member = withRunState(member, done, nil, "")
	}
	return member, nil
}

// authorize refuses a run on a group unless its requester may give the command on each cluster that isn't done yet.
func (c *Conductor) authorize(ctx context.Context, seq runs.Run) error {
	for i, member := range seq.Members {
		if member.State == runs.Succeeded {
			continue
		}

		r, op, err := c.runOf(seq, i)
		if err != nil {
			return err
		}
		if err := c.Rights.AuthorizeMember(ctx, seq.By, op, r.Request); err != nil {
			return err
		}
	}

	return nil
}

// CheckRetryAlone checks the separate retry of a run that was one cluster's part of a run on a group. It refuses if another run has done
// the work since, for example in a retry of the whole group. It also refuses while the run on the group is unfinished, and the retry
// would overtake the earlier clusters.
func (c *Conductor) CheckRetryAlone(ctx context.Context, old runs.Run) error {
	if old.State == runs.Succeeded {
		return nil
	}

	// The run was created before its cluster's turn. Only a command that brings service back, such as `start`, may overtake.
	if gate.IsEarly(old) && !c.Queues.Rules.GatePolicy(old).Resumes {
		if seq, _, err := c.Ledger.Load(ctx, old.Sequence.Run); err == nil && !seq.State.Final() {
			return model.NothingStarted(model.Refusal{Text: "by itself, this wouldn't wait for the earlier clusters of run " + seq.ID,
				Next: model.Advise("To ask for all of them again, type %s and then %s", model.Typed("cancel "+seq.ID), model.Typed("retry "+seq.ID))})
		}
	}

	member := runs.Member{Cluster: old.Request.Cluster, Command: bareCommand(old.Request)}
	done, err := c.findSuccessSince(ctx, member, old.Asked)
	if err != nil || done.ID == "" {
		return err
	}
	return model.NothingStarted(model.Refusal{Text: fmt.Sprintf("run %s has done this on @%s since", done.ID, member.Cluster),
		Next: model.Advise("To do it once more, type %s", model.Typed(member.Command+" @"+member.Cluster))})
}

// findSuccessSince returns a successful run of member's command on member's cluster that was requested since a time, or the zero Run.
// A success doesn't count while that command still has unfinished work on a machine of the cluster.
// The error is a refusal if such a run hasn't ended, or if nobody knows its outcome.
func (c *Conductor) findSuccessSince(ctx context.Context, member runs.Member, since time.Time) (done runs.Run, err error) {
	var sameCommand []runs.Run
	var machines map[string]machine.Record
	err = c.Store.View(ctx, func(tx store.Tx) (err error) {
		if machines, err = machinestore.Of(tx, member.Cluster); err != nil {
			return err
		}
		return runs.LatestHeads(tx, member.Cluster, func(r runs.Run) (goOn bool) {
			if r.Asked.Before(since) {
				return false
			}
			if bareCommand(r.Request) == member.Command {
				sameCommand = append(sameCommand, r)
			}
			return true
		})
	})
	if err != nil {
		return done, err
	}

	for _, r := range sameCommand {
		switch {
		case !r.State.Final():
			return done, refuseDuplicate(r.ID, member)
		case r.State == runs.Lost && r.Settled == nil:
			return done, model.NothingStarted(model.Refusal{Text: fmt.Sprintf("the outcome of run %s on @%s is unknown", r.ID,
				member.Cluster),
				Next: model.Advise("Check the cluster, then type %s", model.Typed("acknowledge "+r.ID))})
		case r.State == runs.Succeeded && !hasPendingItem(machines, r.Request.Operation):
			done = r
		}
	}

	return done, nil
}

// hasPendingItem reports whether some machine still waits for work that a run of an operation had promised to do. An item is something
// unresolved on a machine, and its Command is the command of the run that left it so.
func hasPendingItem(machines map[string]machine.Record, operation string) bool {
	for _, record := range machines {
		for _, item := range record.Items {
			if item.Pending && strings.HasPrefix(item.Command+" ", operation+" ") {
				return true
			}
		}
	}
	return false
}
