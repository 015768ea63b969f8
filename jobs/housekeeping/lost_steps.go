package housekeeping

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"alsbot/executor"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/worker"
	"alsbot/store"
)

// resolveLostStep asks the node what became of a step with an unknown outcome, and reports the answer in Slack. known is false
// while there may be more to learn.
func (hk *Housekeeper) resolveLostStep(ctx context.Context, r *runs.Run, i int, down unreachable) (known bool, err error) {
	s := r.Steps[i]
	t, err := hk.prober.Target(r.Cluster, s.Step.Node)
	t = worker.TargetAsSent(t, s) // Use the runs directory to which the step was sent.
	if err != nil || down[t] {
		return false, err
	}

	// The config now leads to another runs directory, which knows nothing about the step.
	if now := worker.RunsDirID(t); s.Place != "" && s.Place != now {
		return false, hk.warnOnce(ctx, *r, fmt.Sprintf("alsbot sent run %s (%s) to %s, but the config now names %s. "+
			"It may still be running at the old place: check that before you change anything on @%s.",
			r.ID, r.Brief(), s.Place, now, r.Request.Cluster))
	}

	held, err := hk.exec.List(ctx, t)
	if err != nil {
		down[t] = true
		return false, err
	}

	hk.logNode(r, s, nil)
	switch stateOf(held, s.ID) {
	case executor.Running, executor.Orphan: // An orphan is alive without the wrapper that started it.
		return false, hk.warnOnce(ctx, *r, fmt.Sprintf("%s answers, and run %s (%s) still runs there. "+
			"Do not change anything on @%s until it ends; alsbot will post that here. To end it, stop its processes on the node.",
			t.Name, r.ID, r.Brief(), r.Request.Cluster))
	case executor.Finished:
		lctx, cancel := context.WithTimeout(ctx, lateOutputLimit)
		defer cancel()

		exit, err := hk.engine.Collect(lctx, r, i, t)
		if exit.State != executor.Finished {
			return false, err
		}

		what := fmt.Sprintf("ended on %s with exit status %d", t.Name, exit.Status)
		if err != nil {
			what += ", and not all of its output could be read: " + err.Error()
		}
		return true, hk.recordOutcome(ctx, r, i, what)
	default:
		// The node was reachable all along, so it has nothing new to say.
		if r.Unresponsive.IsZero() {
			return true, nil
		}
		return true, hk.recordOutcome(ctx, r, i,
			"no longer runs on "+t.Name+", which can't say how it ended: the node rebooted or was set up again")
	}
}

// stateOf returns the state of a command on its node, NotBegun if the node has
// no record of it.
func stateOf(held []executor.Held, id string) executor.State {
	if is := slices.IndexFunc(held, func(h executor.Held) bool { return h.ID == id }); is >= 0 {
		return held[is].State
	}
	return executor.NotBegun
}

// recordOutcome records what became of a lost step, and tells people.
func (hk *Housekeeper) recordOutcome(ctx context.Context, r *runs.Run, i int, what string) error {
	r.Steps[i].Trouble += "; later, alsbot found that it " + what
	r.Steps[i].Unknown = false
	allFound := !slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Unknown && s.OnNode() })
	_, err := hk.ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, stored *runs.Run) error {
		stored.Steps[i] = r.Steps[i]
		stored.Trouble += ". Later, alsbot found that it " + what
		stored.Next = model.Advise("check the output (type %s) and %s, then request what is left to do",
			model.Typed("output "+r.ID), r.ShownBy())
		text := fmt.Sprintf("Run %s (%s) %s. To see whether it worked, %s.", r.ID, r.Brief(), what, stored.Next.Text)
		return errors.Join(
			remoteFilesOf.Put(tx, r.ID, remoteFiles{Notified: true, Found: allFound}),
			runs.Record(tx, runs.System, "found", r.ID, what),
			runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}), runs.Post(tx, runs.Outgoing{Kind: runs.PostOutput, Run: r.ID}),
			runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: r.Request.Cluster, Text: text}))
	})

	return err
}

// warnOnce warns the cluster's channel, once for each run, that an acknowledged run may still be running.
func (hk *Housekeeper) warnOnce(ctx context.Context, r runs.Run, text string) error {
	return hk.st.Update(ctx, func(tx store.Tx) error {
		l, _, err := remoteFilesOf.Get(tx, r.ID)
		if err != nil || l.Notified {
			return err
		}
		l.Notified = true
		return errors.Join(remoteFilesOf.Put(tx, r.ID, l),
			runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: r.Request.Cluster, Text: text}))
	})
}
