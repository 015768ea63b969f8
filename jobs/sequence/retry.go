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

// Continue makes a new run the sequence that goes on where an ended one has stopped. It has the same members, except for those that
// have left the config. A member is done if its command has succeeded since the old sequence was requested, in whichever run.
func (c *Conductor) Continue(ctx context.Context, seq *runs.Run, old runs.Run) error {
	seq.Request.Cluster = ""
	seq.Request.Group = old.Request.Group
	seq.Continues = old.ID
	if !seq.IsSequence() {
		return model.NothingStarted(model.Refusal{Text: fmt.Sprintf("the config has made `%s` a read since run %s", seq.Request.Operation, old.ID),
			Next: model.Advise("To run it as it is now, type %s", model.Typed(bareCommand(old.Request)+" @"+old.Request.Group))})
	}

	var gone []string
	for _, m := range old.Members {
		if _, known := c.Config.Cluster(m.Cluster); !known {
			gone = append(gone, "@"+m.Cluster)
			continue
		}

		if m.State != runs.Succeeded {
			done, err := c.doneSince(ctx, m, old.Asked)
			if err != nil {
				return err
			}
			m = runs.Member{Cluster: m.Cluster, Command: m.Command, Retry: m.Retry || m.Run != "", RetryOf: cmp.Or(m.Run, m.RetryOf)}
			if done.ID != "" {
				m = standing(m, done, nil, "")
			}
		}

		seq.Members = append(seq.Members, m)
	}

	if len(gone) > 0 {
		seq.Changed = "This leaves out " + prose.UpToThree(gone) + ", which the config no longer has"
	}
	if seq.Turn() == len(seq.Members) {
		return model.NothingStarted(model.Refusal{Text: fmt.Sprintf("no cluster of run %s is left to do", old.ID),
			Next: model.Advise("To repeat it on all of them, type %s", model.Typed(bareCommand(old.Request)+" @"+old.Request.Group))})
	}
	return c.authorize(ctx, *seq)
}

// authorize refuses a sequence unless its requester may give the command on each cluster that is left.
func (c *Conductor) authorize(ctx context.Context, seq runs.Run) error {
	for i, m := range seq.Members {
		if m.State == runs.Succeeded {
			continue
		}
		r, op, err := c.runOf(seq, i)
		if err == nil {
			err = c.Rights.AuthorizeMember(ctx, seq.By, op, r.Request)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// CheckRetryAlone refuses to retry a member's run by itself if another run has taken over its work, as that of a continued sequence does.
func (c *Conductor) CheckRetryAlone(ctx context.Context, old runs.Run) error {
	if old.State == runs.Succeeded {
		return nil
	}

	if gate.IsEarly(old) && !c.Queues.Rules.GatePolicy(old).Resumes {
		if seq, _, err := c.Ledger.Load(ctx, old.Sequence.Run); err == nil && !seq.State.Final() {
			return model.NothingStarted(model.Refusal{Text: "by itself, this wouldn't wait for the earlier clusters of run " + seq.ID,
				Next: model.Advise("To ask for all of them again, type %s and then %s", model.Typed("cancel "+seq.ID), model.Typed("retry "+seq.ID))})
		}
	}

	m := runs.Member{Cluster: old.Request.Cluster, Command: bareCommand(old.Request)}
	done, err := c.doneSince(ctx, m, old.Asked)
	if err != nil || done.ID == "" {
		return err
	}
	return model.NothingStarted(model.Refusal{Text: fmt.Sprintf("run %s has done this on @%s since", done.ID, m.Cluster),
		Next: model.Advise("To do it once more, type %s", model.Typed(m.Command+" @"+m.Cluster))})
}

// doneSince returns a run of a member's command that was requested since a time and has succeeded, or the zero Run. A success
// doesn't count while the operation owes something to a machine of the cluster. The error is a refusal
// if such a run is still open, or if nobody knows its outcome.
func (c *Conductor) doneSince(ctx context.Context, m runs.Member, since time.Time) (done runs.Run, err error) {
	var same []runs.Run
	var machines map[string]machine.Record
	err = c.Store.View(ctx, func(tx store.Tx) (err error) {
		if machines, err = machinestore.Of(tx, m.Cluster); err != nil {
			return err
		}
		return runs.LatestHeads(tx, m.Cluster, func(r runs.Run) bool {
			if !r.Asked.Before(since) && bareCommand(r.Request) == m.Command {
				same = append(same, r)
			}
			return !r.Asked.Before(since)
		})
	})

	for _, r := range same {
		switch {
		case !r.State.Final():
			return done, refuseDuplicate(r.ID, m)
		case r.State == runs.Lost && r.Settled == nil:
			return done, model.NothingStarted(model.Refusal{Text: fmt.Sprintf("the outcome of run %s on @%s is unknown", r.ID, m.Cluster),
				Next: model.Advise("Check the cluster, then type %s", model.Typed("acknowledge "+r.ID))})
		case r.State == runs.Succeeded && !hasPendingItem(machines, r.Request.Operation):
			done = r
		}
	}

	return done, err
}

// hasPendingItem reports whether a machine has an open item that a run of an operation had promised to close.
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
