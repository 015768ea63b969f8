package roll

import (
	"slices"

	"alsbot/internal/kernel"
	"alsbot/internal/prose"
	"alsbot/internal/turn"
)

// This file continues what earlier rolls have left.

// remaining returns the turns without the work that the run before a retry has done, and notes that run's progress in the plan.
func remaining(p *kernel.Plan, c kernel.Cluster, rs kernel.Results, w Work) (turns []Turn) {
	earlier := c.History.Rolls
	// Earlier progress counts only in a retry, and only for work that the checks can't see as done.
	if !w.Repeats || !earlier.Retry {
		return slices.Clone(w.Turns)
	}
	var done []string
	for _, t := range w.Turns {
		was := progressOf(earlier.Nodes, t.Node)
		if now := bootID(c, rs, t.Node); was.Reboot.State == turn.Ordered && now != "" && now != was.Reboot.From {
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
		p.Facts = append(p.Facts, kernel.Fact{Key: "roll-done", Name: "already done", Value: prose.UpToThree(nodeNames(done))})
	}
	return turns
}

// afterReboot returns the part of a turn that follows the reboot with a key.
func afterReboot(t Turn, key string) Turn {
	// The roll's own reboot is the last step of the work, so no step follows it.
	if key == stepReboot.Key {
		return Turn{Node: t.Node}
	}
	reboot := slices.IndexFunc(t.Steps, func(s kernel.Step) bool { return s.Key == key })
	t.Steps = t.Steps[reboot+1:]
	return t
}

// unfinished reports whether the run that a plan continues has stopped at a node.
func unfinished(p kernel.Plan, node string) bool {
	return progressOf(p.Roll.Earlier, node).State == turn.Begun
}

// drainedFirst puts the nodes that were left drained first, and gives each a turn. No other node leaves service before they are back.
func drainedFirst(c kernel.Cluster, turns []Turn) []Turn {
	var idle, busy []Turn
	for _, node := range Order(c) {
		if !slices.Contains(c.History.Rolls.Drained, node) {
			continue
		}
		t := Turn{Node: node}
		if i := slices.IndexFunc(turns, func(t Turn) bool { return t.Node == node }); i >= 0 {
			t = turns[i]
			turns = slices.Delete(turns, i, i+1)
		}
		if len(t.Steps) == 0 {
			idle = append(idle, t)
		} else {
			busy = append(busy, t)
		}
	}
	return slices.Concat(idle, busy, turns)
}

// progressOf returns the progress of a node, which is untouched if the list lacks it.
func progressOf(all []turn.Progress, node string) turn.Progress {
	if i := slices.IndexFunc(all, func(p turn.Progress) bool { return p.Node == node }); i >= 0 {
		return all[i]
	}
	return turn.Progress{Node: node, State: turn.Untouched}
}
