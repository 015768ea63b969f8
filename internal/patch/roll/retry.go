package roll

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// This file continues work that leaves no trace on the machines, from the progress of the run that a retry names.

// remaining returns the work of w for each node, without what the run before a retry already did. It records that run's progress in the
// plan. Only work with Repeats needs this: work such as `os reboot --all`, which the state of a node doesn't show as done.
// byNode contains the results of Checks by node.
func remaining(p *model.Plan, c model.Cluster, byNode map[string]model.Results, w Work) (turns []Turn) {
	if !w.Repeats {
		return slices.Clone(w.Turns)
	}

	var done []string
	for _, t := range w.Turns {
		earlier := earlierProgress(c, byNode[c.StepNode(t.Node)], t.Node)
		switch {
		case earlier.State == turn.Done:
			done = append(done, t.Node)
		case earlier.Worked:
			// The operation's own steps succeeded. A turn without steps only brings the node back into service.
			turns = append(turns, Turn{Node: t.Node})
		case earlier.Reboot.State == turn.Rebooted:
			turns = append(turns, afterReboot(t, earlier.RebootKey))
		default:
			turns = append(turns, t)
		}

		if earlier.State != turn.Untouched {
			p.Roll.Earlier = append(p.Roll.Earlier, earlier)
		}
	}

	if len(done) > 0 {
		p.Facts = append(p.Facts, model.Fact{Key: "roll-done", Name: "already done", Value: prose.UpToThree(nodeNames(done))})
	}
	return turns
}

// earlierProgress returns how far the run before a retry got on a node, corrected by what happened there since. rs contains the
// results of Checks for the node.
func earlierProgress(c model.Cluster, rs model.Results, node string) turn.Progress {
	earlier := c.History.Rolls
	item, isUnfinished := PendingWork(c, node).Find(machine.Unfinished)
	if isUnfinished && !slices.Contains(earlier.Continued, item.Run) { // Another run began the same work there in the meantime.
		return turn.Progress{Node: node, State: turn.Untouched}
	}

	progress := progressOf(earlier.Nodes, node)
	if progress.State == turn.LeftOut {
		progress.State = turn.Untouched
	}

	presentID := bootID(c, rs, node)
	hasNewBootID := presentID != "" && presentID != progress.Reboot.From
	if progress.Reboot.State == turn.Ordered && hasNewBootID { // The node returned after alsbot gave up on it.
		progress.Reboot.State = turn.Rebooted
	}
	return progress
}

// EndIfCompleted leaves a retry with nothing to do if another retry already completed its roll, and reports whether that is so.
// An operation that plans from the state of the machines needs this. Otherwise a retry of `os patch` would install newer updates.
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

// afterReboot returns the work on a node that follows its reboot, for a retry. key is the key of the step that rebooted.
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
func progressOf(progress []turn.Progress, node string) turn.Progress {
	if i := slices.IndexFunc(progress, func(p turn.Progress) bool { return p.Node == node }); i >= 0 {
		return progress[i]
	}
	return turn.Progress{Node: node, State: turn.Untouched}
}
