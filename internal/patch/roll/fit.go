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

// This file says which hosts are fit for a turn. Each plan of a run asks it, and gives the answers to the running roll.

// These warnings tell a person that a request includes a node which is out of service.
const (
	findingDrained         = "roll-drained"
	findingUnhealthyBefore = "roll-unwell-before"
)

// undrains reports whether a node's turn has undrain steps.
func undrains(c model.Cluster, node string) bool {
	return slices.ContainsFunc(c.Roll.Undrain, func(t model.Task) bool { return isFor(c, t, node) })
}

// isFailedHost reports whether the roll exists to bring a host back.
func isFailedHost(c model.Cluster, node string) bool {
	return slices.Contains(c.History.Rolls.FailedHosts, node)
}

// mayReturn reports whether a run may give a turn to a node that is drained or unhealthy. Somebody may be repairing that node, so
// a person must have seen it in the request, unless the same command has drained it while it was healthy.
func mayReturn(c model.Cluster, node string) bool {
	item, drained := drainedItem(c, node)
	if c.Renewed || isFailedHost(c, node) {
		return true
	}
	if !drained {
		return !undrains(c, node) || c.IsSeen(findingUnhealthyBefore, node)
	}
	isOwn := item.Command == c.History.Rolls.Command && !item.WasUnhealthy && !isForeign(c, item)
	return isOwn || c.IsSeen(findingDrained, node) || (!undrains(c, node) && !c.Scheduled)
}

// isOwnFailedHost reports whether the same command has stopped at a node, and the run must not go on without that node. Only a
// person's new request may, and an unseen run once the earlier run is acknowledged.
func isOwnFailedHost(c model.Cluster, node string) bool {
	run := stoppedAt(c, node)
	changesOS := func(command string) bool { return strings.HasPrefix(command, "os ") }
	for _, item := range leftItems(c, node) { // A reboot brings to life what a patch has installed, so the two count as one command.
		if item.Kind == machine.Unfinished && changesOS(item.Command) && changesOS(c.History.Rolls.Command) {
			run = cmp.Or(run, item.Run)
		}
	}

	if run == "" {
		return false
	}

	isAcknowledged := slices.ContainsFunc(c.History.Open, func(item machine.ShownItem) bool { return item.Run == run && item.Acknowledged })
	return slices.Contains(c.History.Rolls.Continued, run) || (!isAcknowledged && !c.IsSeen(findingLeftOut, node))
}

// Fit returns the choice without the plain hosts that can't have a turn, if the budget has room for them and for one turn.
// Otherwise they stay, and stop the plan. rs has the results of Checks, and withoutApt the hosts whose apt fails.
//
// A host that an earlier plan of the run has left out stays out, because approvers haven't seen any work for it.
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
	if len(unfit) >= c.Roll.MaxUnavailable {
		clear(unfit)
	}

	maps.DeleteFunc(unfit, func(host string, _ turn.Absence) bool { return isOwnFailedHost(c, host) })
	if IsBound(c) {
		for _, host := range c.Planned.Roll.LeftOut {
			unfit[host] = c.Planned.Roll.Absences[host]
		}
	}

	if fewer := choice.leaveOut(c, unfit); len(fewer.Nodes) > 0 {
		return fewer
	}
	return choice
}

// IsBound reports whether the run already has the plan of a roll with something to do.
func IsBound(c model.Cluster) bool {
	return c.Planned != nil && c.Planned.Roll != nil && len(c.Planned.Steps) > 0
}

// noteFitness records which of a plan's nodes may have their turns while they are unhealthy, and which the roll can't do without.
func noteFitness(p *model.Plan, c model.Cluster, turns []Turn, checked map[string]Health) {
	for _, t := range turns {
		_, drained := drainedItem(c, t.Node)
		if (drained || isFailedHost(c, t.Node) || checked[t.Node].Why != "") && mayReturn(c, t.Node) {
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
	isNeeded := len(only(hosts, p.Roll.Needed)) > 0
	return c.IsHosts() && out < p.Roll.AtOnce() && len(hosts) < len(turnsOf(p)) && !isNeeded
}
