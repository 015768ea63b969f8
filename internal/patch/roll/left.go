package roll

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// This file reads from the records of the machines what earlier rolls left undone, and plans what follows from that.

// leftItems returns what ended runs left open on a node, such as a drain or a pending reboot, except for the items about ALS roles.
// A run that is still at work will probably close its own items, and a request that waits behind that run is planned again.
func leftItems(c model.Cluster, node string) []machine.Item {
	items := slices.Clone(c.History.Machines[c.StepNode(node)].Items)
	return slices.DeleteFunc(items, func(item machine.Item) bool {
		return item.ALS != nil || slices.Contains(c.History.Rolls.AtWork, item.Run)
	})
}

// drainedItem returns the stored note which says that a run left a node drained. If there are several, it prefers a drain that this
// cluster's undrain steps can end to a foreign drain, which another cluster made with other steps.
func drainedItem(c model.Cluster, node string) (item machine.Item, drained bool) {
	for _, candidate := range leftItems(c, node) {
		if candidate.Kind != machine.Drained {
			continue
		}
		if !drained || isForeign(c, item) {
			item = candidate
			drained = true
		}
	}
	return item, drained
}

// isForeign reports whether an item says that another cluster drained a node, with steps that this cluster doesn't undo.
func isForeign(c model.Cluster, item machine.Item) bool {
	return item.Kind == machine.Drained && slices.Contains(c.ForeignDrains, item.Run)
}

// CanUndrain reports whether a node was left drained, and this cluster's undrain steps put it back.
func CanUndrain(c model.Cluster, node string) bool {
	item, drained := drainedItem(c, node)
	return drained && !isForeign(c, item)
}

// DrainedElsewhere returns a warning if another cluster drained a node, so that the node stays drained whatever this cluster does.
func DrainedElsewhere(c model.Cluster, node string) (f model.Finding, found bool) {
	for _, item := range c.History.Open {
		isAboutNode := item.Node == c.StepNode(node)
		if isAboutNode && isForeign(c, item.Item) && !item.AtWork {
			return model.Finding{Level: model.Warn, Key: findingDrained, Subjects: []string{node}, Volatile: true,
				Text: "Another cluster has drained " + model.NodeName(node) + " in run " + item.Run + ", so it stays drained",
				Fix:  model.Advise("To put it back in service, type %s.", model.Typed(item.Next))}, true
		}
	}
	return f, false
}

// Drained returns the nodes that were left drained, in the order of a roll. A node that another cluster drained counts only if this
// cluster has undrain steps for it too, which may be for the same load balancer.
func Drained(c model.Cluster) (nodes []string) {
	for _, node := range Order(c) {
		item, drained := drainedItem(c, node)
		if !drained {
			continue
		}
		if !isForeign(c, item) || undrains(c, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// PendingWork returns what earlier runs of the requested command promised for a node and didn't finish, such as an undrain or a reboot.
// It leaves out a drain by another cluster, which this cluster can't end.
func PendingWork(c model.Cluster, node string) machine.Record {
	var pending machine.Record
	for _, item := range leftItems(c, node) {
		isOfThisCommand := item.Command == c.History.Rolls.Command
		if item.Pending && isOfThisCommand && !isForeign(c, item) {
			pending.Items = append(pending.Items, item)
		}
	}
	return pending
}

// stoppedAt returns the ID of an earlier run of the requested command that stopped in the middle of its work on a node.
// It returns "" if there is none.
func stoppedAt(c model.Cluster, node string) (run string) {
	for _, item := range PendingWork(c, node).Items {
		if item.Kind == machine.Drained || item.Kind == machine.Unfinished {
			return item.Run
		}
	}

	// Work that only reads and has no drain steps leaves no open item on the node, so ask the progress of the run that is retried.
	if progressOf(c.History.Rolls.Nodes, node).State == turn.Begun {
		return c.History.Rolls.Run
	}
	return ""
}

// withLeftNodes makes a roll first bring back the nodes that earlier runs left out of service. Such a node is drained, or must get back
// its baseline (the services, ports and mounts that it had before), or the same command stopped there.
//
// turns contains the work for each node. Each such node gets a turn, unless the request must do without it. The turns without steps,
// which only put a node back in service, come first. Then come the turns of the drained nodes and of those that lack their baseline, so
// that no node leaves service before these are back. It also adds warnings about drained nodes to the plan.
func withLeftNodes(p *model.Plan, c model.Cluster, w Work, turns []Turn) []Turn {
	var withoutWork, withWork []Turn
	for _, node := range Order(c) {
		hasForeignDrain := slices.ContainsFunc(leftItems(c, node), func(item machine.Item) bool { return isForeign(c, item) })
		if hasForeignDrain {
			p.Roll.Elsewhere = append(p.Roll.Elsewhere, node)
		}

		item, drained := drainedItem(c, node)
		held, _ := heldBaseline(c, node)
		awaitsBaseline := held != nil && p.Roll.Compares
		stoppedHere := stoppedAt(c, node) != ""
		isLeft := drained || awaitsBaseline || stoppedHere
		if !isLeft || w.Choice.Excludes(node) {
			continue
		}

		i := slices.IndexFunc(turns, func(t Turn) bool { return t.Node == node })
		hasTurn := i >= 0
		// The operation wants no turns besides its own.
		if !hasTurn && w.OnlyTurns {
			continue
		}

		// Somebody may be repairing the node, so it stays drained.
		if drained && !mayReturn(c, node) {
			planHasWork := len(turns)+len(withWork) > 0
			keepDrained(p, c, node, item, planHasWork)
			if hasTurn {
				p.Roll.LeftOut = append(p.Roll.LeftOut, node)
				turns = slices.Delete(turns, i, i+1)
			}
			continue
		}

		switch {
		case !hasTurn:
			// A turn would change nothing on a node that only another cluster can undrain.
			needsTurn := awaitsBaseline || stoppedHere || slices.Contains(p.Roll.Drained, node)
			if needsTurn {
				withoutWork = append(withoutWork, Turn{Node: node})
			}
		case drained, awaitsBaseline:
			withWork = append(withWork, turns[i])
			turns = slices.Delete(turns, i, i+1)
		}

		if warning, elsewhere := DrainedElsewhere(c, node); elsewhere {
			p.Findings.Add(warning)
		} else if drained && !isFailedHost(c, node) {
			p.Findings.Add(model.Finding{Level: model.Warn, Key: findingDrained, Subjects: []string{node}, Volatile: true,
				Text: stillDrained(c, node, item) + ". This run first puts it back in service"})
		}
	}

	return slices.Concat(withoutWork, withWork, turns)
}

// keepDrained adds the warning about a drained node that the run must not put back in service. If the plan has work, and that node
// alone uses up the budget, the finding stops the plan.
func keepDrained(p *model.Plan, c model.Cluster, node string, item machine.Item, hasWork bool) {
	finding := model.Finding{Level: model.Warn, Key: "roll-stays-drained", Subjects: []string{node}, Volatile: true,
		Text: stillDrained(c, node, item) + ". A schedule doesn't put it back in service",
		Fix:  model.Advise("Check %s, then type %s.", model.NodeName(node), c.Command("undrain", node))}
	if !c.Scheduled {
		finding.Text = stillDrained(c, node, item) + ". This run doesn't put it back in service"
	}
	if other, elsewhere := DrainedElsewhere(c, node); elsewhere {
		finding.Fix = other.Fix
	}

	if hasWork && c.Roll.MaxUnavailable <= 1 {
		finding.Level = model.Stop
		finding.Text += ", and takes no other node out"
	}

	p.Findings.Add(finding)
}

// stillDrained says that a node is still drained, and which run drained it. It quotes the command of that run only if screens show
// it, because the command may belong to a hidden cluster.
func stillDrained(c model.Cluster, node string, item machine.Item) string {
	text := model.NodeName(node) + " is still drained"
	switch {
	// No run is recorded for the drain.
	case item.Run == "":
		return text
	case c.History.HidesCommandOf(item.Run):
		return text + " after run " + item.Run
	default:
		return text + " after " + model.Code(item.Command) + " in run " + item.Run
	}
}

// RefuseIfPending stops the plan of a retry that would succeed although the run that it continues left a node drained or unfinished.
// A roll finishes such nodes itself, so this concerns only a procedure that was a roll, and has since become a plain procedure.
func RefuseIfPending(p *model.Plan, c model.Cluster) {
	if _, stopped := p.Stopped(); stopped || p.Roll != nil {
		return
	}

	isLeftByContinuedRun := func(item machine.Item) bool {
		isOutOfService := item.Kind == machine.Drained || item.Kind == machine.Unfinished
		return isOutOfService && slices.Contains(c.History.Rolls.Continued, item.Run)
	}

	var nodes []string
	for _, node := range Order(c) {
		if slices.ContainsFunc(leftItems(c, node), isLeftByContinuedRun) {
			nodes = append(nodes, node)
		}
	}

	if len(nodes) > 0 {
		p.Findings.Stop(nodeList(nodes)+" "+prose.IsOrAre(len(nodes))+" still drained or unfinished, and this command is no longer a roll",
			model.Advise("To see what is left, type %s.", c.Command("status")))
	}
}
