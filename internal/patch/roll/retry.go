package roll

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// This file continues work that leaves no trace on the machines, from the progress of the run that a retry names.

// remaining returns the turns without the work that the run before a retry has done, and notes that run's progress in the plan.
func remaining(p *model.Plan, c model.Cluster, byNode map[string]model.Results, w Work) (turns []Turn) {
	earlier := c.History.Rolls
	if !w.Repeats {
		return slices.Clone(w.Turns)
	}

	var done []string
	for _, t := range w.Turns {
		was := progressOf(earlier.Nodes, t.Node)
		if was.State == turn.LeftOut {
			was.State = turn.Untouched
		}
		if item, open := PendingWork(c, t.Node).Find(machine.Unfinished); open && !slices.Contains(earlier.Continued, item.Run) {
			was = turn.Progress{Node: t.Node, State: turn.Untouched} // Another run has begun the same work there since.
		}
		if now := bootID(c, byNode[c.StepNode(t.Node)], t.Node); was.Reboot.State == turn.Ordered && now != "" && now != was.Reboot.From {
			was.Reboot.State = turn.Rebooted // The node has returned after alsbot gave up on it.
		}

		switch {
		case was.State == turn.Done:
			done = append(done, t.Node)
		// The operation's own steps have succeeded. A turn without steps only brings the node back into service.
		case was.Worked:
			turns = append(turns, Turn{Node: t.Node})
		case was.Reboot.State == turn.Rebooted:
			turns = append(turns, afterReboot(t, was.RebootKey))
		default:
			turns = append(turns, t)
		}

		if was.State != turn.Untouched {
			p.Roll.Earlier = append(p.Roll.Earlier, was)
		}
	}

	if len(done) > 0 {
		p.Facts = append(p.Facts, model.Fact{Key: "roll-done", Name: "already done", Value: prose.UpToThree(nodeNames(done))})
	}
	return turns
}

// EndIfCompleted leaves a retry with nothing to do if another retry has completed its roll, and reports whether it has. Work that
// follows the machines' state needs this, or it would take up what is new since.
func EndIfCompleted(p *model.Plan, c model.Cluster) bool {
	earlier := c.History.Rolls
	isPending := func(node string) bool { return len(PendingWork(c, node).Items) > 0 }
	if !earlier.Completed || slices.ContainsFunc(c.NodeNames(), isPending) {
		return false
	}
	p.Roll = &turn.Roll{Earlier: earlier.Nodes}
	p.Nothing = "run " + earlier.Run + " has already completed this"
	return true
}

// afterReboot returns the part of a turn that follows the reboot with a key.
func afterReboot(t Turn, key string) Turn {
	// The roll's own reboot is the last step of the work, so no step follows it.
	if key == stepReboot.Key {
		return Turn{Node: t.Node}
	}
	reboot := slices.IndexFunc(t.Steps, func(s model.Step) bool { return s.Key == key })
	t.Steps = t.Steps[reboot+1:]
	return t
}

// progressOf returns the progress of a node, which is untouched if the list lacks it.
func progressOf(all []turn.Progress, node string) turn.Progress {
	if i := slices.IndexFunc(all, func(p turn.Progress) bool { return p.Node == node }); i >= 0 {
		return all[i]
	}
	return turn.Progress{Node: node, State: turn.Untouched}
}
