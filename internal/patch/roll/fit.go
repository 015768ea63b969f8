package roll

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
)

// This file decides which hosts are fit for a turn. Each plan of a run decides that anew, and stores the answers for the running roll.

// These are the keys of the warnings that a request includes a node which is out of service.
const (
	findingDrained         = "roll-drained"
	findingUnhealthyBefore = "roll-unwell-before"
)

// undrains reports whether a node's turn has undrain steps.
func undrains(c model.Cluster, node string) bool {
	return slices.ContainsFunc(c.Roll.Undrain, func(t model.Task) bool { return isFor(c, t, node) })
}

// isFailedHost reports whether node is one of the broken hosts that this roll exists to bring back, as the roll of an undo does.
func isFailedHost(c model.Cluster, node string) bool {
	return slices.Contains(c.History.Rolls.FailedHosts, node)
}

// mayReturn reports whether a run may give a turn to a node that is drained or unhealthy. The turn would put the node back in service
// while somebody may be repairing it. So a person must have seen a warning about the node in the request, unless the same command
// drained the node while it was healthy.
func mayReturn(c model.Cluster, node string) bool {
	if c.Renewed || isFailedHost(c, node) {
		return true
	}

	item, drained := drainedItem(c, node)
	if !drained {
		return !undrains(c, node) || c.IsSeen(findingUnhealthyBefore, node)
	}

	isOwnDrain := item.Command == c.History.Rolls.Command && !item.WasUnhealthy && !isForeign(c, item)
	if isOwnDrain || c.IsSeen(findingDrained, node) {
		return true
	}
	return !undrains(c, node) && !c.Scheduled
}

// isOwnFailedHost reports whether an earlier run of the same command stopped at a node, so that this run must not go on without the
// node. A retry never may. A new request may if a person sees the warning about the node, or has acknowledged the earlier run.
func isOwnFailedHost(c model.Cluster, node string) bool {
	run := stoppedAt(c, node)

	// A reboot activates what a patch installed, so all `os` commands count as the same command.
	changesOS := func(command string) bool { return strings.HasPrefix(command, "os ") }
	for _, item := range leftItems(c, node) {
		bothChangeOS := changesOS(item.Command) && changesOS(c.History.Rolls.Command)
		if item.Kind == machine.Unfinished && bothChangeOS {
			run = cmp.Or(run, item.Run)
		}
	}

	if run == "" {
		return false
	}
	if slices.Contains(c.History.Rolls.Continued, run) {
		return true
	}

	isAcknowledged := slices.ContainsFunc(c.History.Open, func(item machine.ShownItem) bool { return item.Run == run && item.Acknowledged })
	return !isAcknowledged && !c.IsSeen(findingLeftOut, node)
}

// Fit returns the choice without the plain hosts that can't have a turn, if the budget covers all of them and one turn more.
// Otherwise those hosts stay in the choice, and stop the plan. rs contains the results of Checks, and withoutApt the hosts on which
// apt fails.
//
// A host that an earlier plan of the run left out stays out, because approvers haven't seen any work for it.
func (choice Choice) Fit(c model.Cluster, rs model.Results, withoutApt ...string) Choice {
	if !c.IsHosts() {
		return choice
	}

	choice = choice.skipDead(c, rs)
	unfit := map[string]turn.Absence{}
	for _, host := range only(choice.Nodes, FailedHosts(c, rs)) {
		if !mayReturn(c, host) {
			unfit[host] = turn.Unhealthy
		}
	}

	for _, host := range only(choice.Nodes, c.Unprotected) {
		unfit[host] = turn.NoBackup
	}

	for _, host := range withoutApt {
		unfit[host] = turn.AptFails
	}

	for _, host := range only(c.NodeNames(), rs.Unreached()) {
		unfit[host] = turn.Unreachable
	}

	maps.DeleteFunc(unfit, func(host string, _ turn.Absence) bool { return choice.Excludes(host) })
	if len(unfit) >= c.Roll.MaxUnavailable { // No budget would be left for a turn.
		clear(unfit)
	}

	maps.DeleteFunc(unfit, func(host string, _ turn.Absence) bool { return isOwnFailedHost(c, host) })
	if IsBound(c) {
		for _, host := range c.Planned.Roll.LeftOut {
			unfit[host] = c.Planned.Roll.Absences[host]
		}
	}

	if reduced := choice.leaveOut(c, unfit); len(reduced.Nodes) > 0 {
		return reduced
	}
	return choice
}

// IsBound reports whether the run already has the plan of a roll with something to do.
func IsBound(c model.Cluster) bool {
	return c.Planned != nil && c.Planned.Roll != nil && len(c.Planned.Steps) > 0
}

// noteFitness records in p.Roll.Ailing the nodes that may have their turns although they are out of service, and in p.Roll.Needed
// the nodes that the roll can't do without. checked contains the health of each node.
func noteFitness(p *model.Plan, c model.Cluster, turns []Turn, checked map[string]Health) {
	for _, t := range turns {
		_, drained := drainedItem(c, t.Node)
		isOut := drained || isFailedHost(c, t.Node) || checked[t.Node].Why != ""
		if isOut && mayReturn(c, t.Node) {
			p.Roll.Ailing = append(p.Roll.Ailing, t.Node)
		}
		if stoppedAt(c, t.Node) != "" || slices.Contains(p.Roll.First, t.Node) {
			p.Roll.Needed = append(p.Roll.Needed, t.Node)
		}
	}
}

// MayLeaveOut reports whether a roll that has yet to begin its turns can do without some hosts.
func MayLeaveOut(c model.Cluster, p model.Plan, hosts []string) bool {
	out := len(hosts) + len(without(p.Roll.LeftOut, p.Roll.Skipped))
	budgetAllowsTurn := out < p.Roll.AtOnce()
	anyTurnRemains := len(hosts) < len(turnsOf(p))
	isAnyNeeded := len(only(hosts, p.Roll.Needed)) > 0
	return c.IsHosts() && budgetAllowsTurn && anyTurnRemains && !isAnyNeeded
}
