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

// mayReturn reports whether a run may work on a node that is drained or unhealthy. The run would then put the node back in service,
// while somebody may be repairing it. So a person must have seen a warning about the node in the request, unless the same command
// drained the node while it was healthy.
func mayReturn(c model.Cluster, node string) bool {
	// If another version of alsbot planned the request (Renewed), approvers are asked again. An undo exists to bring failed hosts back.
	if c.Renewed || isFailedHost(c, node) {
		return true
	}

	item, drained := drainedItem(c, node)
	// The node is only unhealthy. Without undrain steps, the run can't put it into service by mistake.
	if !drained {
		return !undrains(c, node) || c.IsSeen(findingUnhealthyBefore, node)
	}

	isOwnDrain := item.Command == c.History.Rolls.Command && !item.WasUnhealthy && !isForeign(c, item)
	if isOwnDrain || c.IsSeen(findingDrained, node) {
		return true
	}
	return !undrains(c, node) && !c.Scheduled
}

// isOwnFailedHost reports whether this run must not leave a node out, because an earlier run of the same command stopped at that node.
// A retry may never leave it out. A new request may if a person sees the warning about the node, or has acknowledged the earlier run.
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

	// No such run stopped at the node.
	if run == "" {
		return false
	}
	// This run is a retry that continues the stopped run.
	if slices.Contains(c.History.Rolls.Continued, run) {
		return true
	}

	isAcknowledged := slices.ContainsFunc(c.History.Open, func(item machine.ShownItem) bool { return item.Run == run && item.Acknowledged })
	return !isAcknowledged && !c.IsSeen(findingLeftOut, node)
}

// Fit returns the choice without the hosts that a roll can't work on: they are unreachable or unhealthy, or their backup or apt failed.
// It leaves them out only if roll.max_unavailable allows all of them and one more host to be out of service. Otherwise they stay in
// the choice, and stop the plan. rs contains the results of the health checks, and withoutApt the hosts on which apt fails.
//
// If the run is planned again, a host that its earlier plan left out stays out, because approvers haven't seen any work for that host.
func (choice Choice) Fit(c model.Cluster, rs model.Results, withoutApt ...string) Choice {
	// No node of an ALS cluster is left out.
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

	// The roll must not go on without a host at which the same command stopped before.
	maps.DeleteFunc(unfit, func(host string, _ turn.Absence) bool { return isOwnFailedHost(c, host) })
	// The run has an earlier plan.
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

// noteFitness records two lists in the plan for the running roll. Ailing contains the nodes that may be worked on although they are
// drained or unhealthy. Needed contains the nodes that the roll must not leave out. checked contains the health of each node.
func noteFitness(p *model.Plan, c model.Cluster, turns []Turn, checked map[string]Health) {
	for _, t := range turns {
		_, drained := drainedItem(c, t.Node)
		isOut := drained || isFailedHost(c, t.Node) || checked[t.Node].Why != ""
		if isOut && mayReturn(c, t.Node) {
			p.Roll.Ailing = append(p.Roll.Ailing, t.Node)
		}
		// A node is needed if the same command stopped there before, or if it has to try a version again before the other hosts get it.
		if stoppedAt(c, t.Node) != "" || slices.Contains(p.Roll.First, t.Node) {
			p.Roll.Needed = append(p.Roll.Needed, t.Node)
		}
	}
}

// MayLeaveOut reports whether a roll that hasn't begun its work on any host can go on without some hosts. roll.max_unavailable must
// still allow one more host to be out of service, another host must be left to work on, and the plan must need none of these hosts.
func MayLeaveOut(c model.Cluster, p model.Plan, hosts []string) bool {
	out := len(hosts) + len(without(p.Roll.LeftOut, p.Roll.Skipped))
	budgetAllowsTurn := out < p.Roll.AtOnce()
	anyTurnRemains := len(hosts) < len(turnsOf(p))
	isAnyNeeded := len(only(hosts, p.Roll.Needed)) > 0
	return c.IsHosts() && budgetAllowsTurn && anyTurnRemains && !isAnyNeeded
}
