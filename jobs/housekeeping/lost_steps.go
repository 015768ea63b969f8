package housekeeping

import (
	"context"
	"fmt"
	"slices"

	"alsbot/executor"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/worker"
	"alsbot/store"
)

// resolveLostStep asks the node what became of step i of a run, whose outcome is unknown, and reports the answer in Slack. known is false
// while there may be more to learn. It skips a node in down, and adds the node to down if it doesn't answer.
func (hk *Housekeeper) resolveLostStep(ctx context.Context, r *runs.Run, i int, down unreachable) (known bool, err error) {
	s := r.Steps[i]
	target, err := hk.prober.Target(r.Cluster, s.Step.Node)
	target = worker.TargetAsSent(target, s) // Use the runs directory to which the step was sent.
	if err != nil || down[target] {
		return false, err
	}

	// A node keeps its record of each command in a runs directory. If the config now leads to another, that knows nothing of the step.
	if runsDir := worker.RunsDirID(target); s.Place != "" && s.Place != runsDir {
		return false, hk.warnOnce(ctx, *r, fmt.Sprintf("alsbot sent run %s (%s) to %s, but the config now names %s. "+
			"It may still be running at the old place: check that before you change anything on @%s.",
			r.ID, r.Brief(), s.Place, runsDir, r.Request.Cluster))
	}

	commands, err := hk.exec.List(ctx, target)
	if err != nil {
		down[target] = true
		return false, err
	}

	hk.logNode(r, s, nil)
	switch stateOf(commands, s.ID) {
	case executor.Running, executor.Orphan: // An orphan is alive without the wrapper that started it.
		return false, hk.warnOnce(ctx, *r, fmt.Sprintf("%s answers, and run %s (%s) still runs there. "+
			"Do not change anything on @%s until it ends; alsbot will post that here. To end it, stop its processes on the node.",
			target.Name, r.ID, r.Brief(), r.Request.Cluster))
	case executor.Finished:
		collectCtx, cancel := context.WithTimeout(ctx, lateOutputLimit)
		defer cancel()

		exit, err := hk.engine.Collect(collectCtx, r, i, target)
		if exit.State != executor.Finished {
			return false, err
		}

		outcome := fmt.Sprintf("ended on %s with exit status %d", target.Name, exit.Status)
		if err != nil {
			outcome += ", and not all of its output could be read: " + err.Error()
		}
		return true, hk.recordOutcome(ctx, r, i, outcome)
	default:
		// If the node was reachable all along, it has nothing new to say.
		if r.Unresponsive.IsZero() {
			return true, nil
		}
		return true, hk.recordOutcome(ctx, r, i,
			"no longer runs on "+target.Name+", which can't say how it ended: the node rebooted or was set up again")
	}
}

// stateOf returns the state of a command on its node, or NotBegun if the node has no record of it. held lists the node's commands.
func stateOf(held []executor.Held, id string) executor.State {
	for _, command := range held {
		if command.ID == id {
			return command.State
		}
	}
	return executor.NotBegun
}

// recordOutcome records what alsbot later learned about step i of a run, whose outcome was unknown, and notifies people.
// outcome is a clause without its subject, such as "ended on web1 with exit status 0".
func (hk *Housekeeper) recordOutcome(ctx context.Context, r *runs.Run, i int, outcome string) error {
	r.Steps[i].Trouble += "; later, alsbot found that it " + outcome
	r.Steps[i].Unknown = false
	allFound := !slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Unknown && s.OnNode() })

	_, err := hk.ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, stored *runs.Run) error {
		stored.Steps[i] = r.Steps[i]
		stored.Trouble += ". Later, alsbot found that it " + outcome
		stored.Next = model.Advise("check the output (type %s) and %s, then request what is left to do",
			model.Typed("output "+r.ID), r.ShownBy())

		if err := remoteFilesOf.Put(tx, r.ID, remoteFiles{Notified: true, Found: allFound}); err != nil {
			return err
		}
		if err := runs.Record(tx, runs.System, "found", r.ID, outcome); err != nil {
			return err
		}

		text := fmt.Sprintf("Run %s (%s) %s. To see whether it worked, %s.", r.ID, r.Brief(), outcome, stored.Next.Text)
		return postAll(tx,
			runs.Outgoing{Kind: runs.PostRun, Run: r.ID},
			runs.Outgoing{Kind: runs.PostOutput, Run: r.ID},
			runs.Outgoing{Kind: runs.PostChannel, Cluster: r.Request.Cluster, Text: text})
	})

	return err
}

// warnOnce warns the cluster's channel, once for each run, that a run which somebody gave up on may still be running on its node.
func (hk *Housekeeper) warnOnce(ctx context.Context, r runs.Run, text string) error {
	return hk.st.Update(ctx, func(tx store.Tx) error {
		files, _, err := remoteFilesOf.Get(tx, r.ID)
		if err != nil || files.Notified {
			return err
		}

		files.Notified = true
		if err := remoteFilesOf.Put(tx, r.ID, files); err != nil {
			return err
		}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: r.Request.Cluster, Text: text})
	})
}
