package roll

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// This file reads in the records of the machines what earlier rolls have left, and plans what follows from that.

// leftItems returns the open items that ended runs have left on a node. A run that is still at work will probably close its own, and
// a request that waits behind it is planned again.
func leftItems(c model.Cluster, node string) []machine.Item {
	return slices.DeleteFunc(slices.Clone(c.History.Machines[c.StepNode(node)].Items), func(item machine.Item) bool {
		return item.ALS != nil || slices.Contains(c.History.Rolls.AtWork, item.Run)
	})
}

// drainedItem returns the item of a node that was left drained. One that this cluster can end comes first.
func drainedItem(c model.Cluster, node string) (item machine.Item, drained bool) {
	for _, one := range leftItems(c, node) {
		if one.Kind == machine.Drained && (!drained || isForeign(c, item)) {
			item = one
			drained = true
		}
	}
	return item, drained
}

// isForeign reports whether an item says that another cluster has drained a node, in a way that this cluster doesn't undo.
func isForeign(c model.Cluster, item machine.Item) bool {
	return item.Kind == machine.Drained && slices.Contains(c.ForeignDrains, item.Run)
}

// CanUndrain reports whether a node was left drained, and this cluster's undrain steps put it back.
func CanUndrain(c model.Cluster, node string) bool {
	item, drained := drainedItem(c, node)
	return drained && !isForeign(c, item)
}

// DrainedElsewhere returns a warning if a node stays drained whatever this cluster does.
func DrainedElsewhere(c model.Cluster, node string) (f model.Finding, found bool) {
	for _, item := range c.History.Open {
		if isForeign(c, item.Item) && item.Node == c.StepNode(node) && !item.AtWork {
			return model.Finding{Level: model.Warn, Key: findingDrained, Subjects: []string{node}, Volatile: true,
				Text: "Another cluster has drained " + model.NodeName(node) + " in run " + item.Run + ", so it stays drained",
				Fix:  model.Advise("To put it back in service, type %s.", model.Typed(item.Next))}, true
		}
	}
	return f, false
}

// Drained returns the nodes that were left drained, in the order of a roll. Those of DrainedElsewhere count only if this cluster
// has undrain steps too, which may be for the same load balancer.
func Drained(c model.Cluster) (nodes []string) {
	for _, node := range Order(c) {
		if item, drained := drainedItem(c, node); drained && (!isForeign(c, item) || undrains(c, node)) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// PendingWork returns what earlier runs of the requested command have promised a node, and haven't done.
func PendingWork(c model.Cluster, node string) machine.Record {
	return machine.Record{Items: slices.DeleteFunc(leftItems(c, node), func(item machine.Item) bool {
		return !item.Pending || isForeign(c, item) || item.Command != c.History.Rolls.Command
	})}
}

// stoppedAt returns the run of the requested command that has stopped in a node's turn, or "".
func stoppedAt(c model.Cluster, node string) (run string) {
	for _, item := range PendingWork(c, node).Items {
		if item.Kind == machine.Drained || item.Kind == machine.Unfinished {
			return item.Run
		}
	}
	// A turn that only reads and has no drain steps leaves no item.
	if progressOf(c.History.Rolls.Nodes, node).State == turn.Begun {
		return c.History.Rolls.Run
	}
	return ""
}

// withLeftNodes gives a turn to each node that is drained, that isn't back at its baseline, or at which the same command has
// stopped, unless the request must do without it. The turns without steps come first, and then those of the other such nodes, so
// that no node leaves service before they are back.
func withLeftNodes(p *model.Plan, c model.Cluster, w Work, turns []Turn) []Turn {
	var idle, busy []Turn
	for _, node := range Order(c) {
		item, drained := drainedItem(c, node)
		held, _ := heldBaseline(c, node)
		unproven := held != nil && p.Roll.Compares
		isLeft := drained || unproven || stoppedAt(c, node) != ""
		if slices.ContainsFunc(leftItems(c, node), func(left machine.Item) bool { return isForeign(c, left) }) {
			p.Roll.Elsewhere = append(p.Roll.Elsewhere, node)
		}
		if !isLeft || w.Choice.Excludes(node) {
			continue
		}

		i := slices.IndexFunc(turns, func(t Turn) bool { return t.Node == node })
		if i < 0 && w.OnlyTurns {
			continue
		}

		switch {
		case drained && !mayReturn(c, node):
			keepDrained(p, c, node, item, len(turns)+len(busy) > 0)
			if i >= 0 {
				p.Roll.LeftOut = append(p.Roll.LeftOut, node)
				turns = slices.Delete(turns, i, i+1)
			}
			continue
		case i < 0 && !unproven && stoppedAt(c, node) == "" && !slices.Contains(p.Roll.Drained, node): // A turn would change nothing.
		case i < 0:
			idle = append(idle, Turn{Node: node})
		case drained, unproven:
			busy = append(busy, turns[i])
			turns = slices.Delete(turns, i, i+1)
		}

		if f, elsewhere := DrainedElsewhere(c, node); elsewhere {
			p.Findings.Add(f)
		} else if drained && !isFailedHost(c, node) {
			p.Findings.Add(model.Finding{Level: model.Warn, Key: findingDrained, Subjects: []string{node}, Volatile: true,
				Text: stillDrained(c, node, item) + ". This run first puts it back in service"})
		}
	}

	return slices.Concat(idle, busy, turns)
}

// keepDrained adds the finding about a drained node that the run must not put back. It stops a plan that has work, if the budget has no
// room beside that node.
func keepDrained(p *model.Plan, c model.Cluster, node string, item machine.Item, hasWork bool) {
	f := model.Finding{Level: model.Warn, Key: "roll-stays-drained", Subjects: []string{node}, Volatile: true,
		Text: stillDrained(c, node, item) + ". A schedule doesn't put it back in service",
		Fix:  model.Advise("Check %s, then type %s.", model.NodeName(node), c.Command("undrain", node))}
	if !c.Scheduled {
		f.Text = stillDrained(c, node, item) + ". This run doesn't put it back in service"
	}
	if other, elsewhere := DrainedElsewhere(c, node); elsewhere {
		f.Fix = other.Fix
	}

	if hasWork && c.Roll.MaxUnavailable <= 1 {
		f.Level = model.Stop
		f.Text += ", and takes no other node out"
	}

	p.Findings.Add(f)
}

// stillDrained quotes the command that has drained a node only if screens do, because it may be that of a hidden cluster.
func stillDrained(c model.Cluster, node string, item machine.Item) string {
	text := model.NodeName(node) + " is still drained"
	switch {
	case item.Run == "":
	case c.History.HidesCommandOf(item.Run):
		text += " after run " + item.Run
	default:
		text += " after " + model.Code(item.Command) + " in run " + item.Run
	}
	return text
}

// RefuseIfPending stops the plan of a retry that would succeed although the run that it continues has left a node drained or unfinished.
// A roll works those off, so this concerns a procedure that is no longer one.
func RefuseIfPending(p *model.Plan, c model.Cluster) {
	if _, stopped := p.Stopped(); stopped || p.Roll != nil {
		return
	}

	var nodes []string
	for _, node := range Order(c) {
		if slices.ContainsFunc(leftItems(c, node), func(item machine.Item) bool {
			return (item.Kind == machine.Drained || item.Kind == machine.Unfinished) && slices.Contains(c.History.Rolls.Continued, item.Run)
		}) {
			nodes = append(nodes, node)
		}
	}

	if len(nodes) > 0 {
		p.Findings.Stop(nodeList(nodes)+" "+prose.IsOrAre(len(nodes))+" still drained or unfinished, and this command is no longer a roll",
			model.Advise("To see what is left, type %s.", c.Command("status")))
	}
}
