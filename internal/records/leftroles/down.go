package leftroles

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/store"
)

// RecordRun records which ALS roles an ended run left down, as open items of their machines. It takes the roles that the run saw running
// off the earlier items. A role counts as down unless it was seen running. verdict is nil if nothing could be read after the run.
func RecordRun(tx store.Tx, c model.Cluster, run string, ended time.Time, p model.Plan, verdict *model.Verdict) error {
	desired, down := rolesAfter(p, verdict)
	if len(desired) == 0 {
		return nil
	}

	isRunningAgain := func(_ machine.Item, role model.RoleOnNode) bool {
		return slices.Contains(desired, role) && !slices.Contains(down, role)
	}
	command := strings.Join(append([]string{p.Operation}, p.PatchNames()...), " ")

	return replaceItems(tx, c.Name, machine.Unfinished, func(items []machine.Item) []machine.Item {
		items = withoutRoles(items, isRunningAgain)

		for _, node := range nodesOf(down) {
			// A role that is still down keeps the item of the run that brought it down.
			newlyDown := slices.DeleteFunc(rolesOn(down, node), func(role string) bool { return hasItem(items, command, node, role) })
			if len(newlyDown) == 0 {
				continue
			}

			items = append(items, machine.Item{
				Kind:     machine.Unfinished,
				Since:    ended,
				Run:      run,
				Command:  command,
				Pending:  true,
				Subjects: newlyDown,
				ALS:      &machine.ALS{Node: node, Core: c.CoreIP()},
			})
		}

		return items
	})
}

// hasItem reports whether one of the items already says that a command left a role down on a node.
func hasItem(items []machine.Item, command, node, role string) bool {
	return slices.ContainsFunc(items, func(item machine.Item) bool {
		return item.Command == command && item.ALS.Node == node && slices.Contains(item.Subjects, role)
	})
}

// NodesLeftDown returns the nodes on which RecordRun counts a role as down.
func NodesLeftDown(p model.Plan, verdict *model.Verdict) []string {
	_, down := rolesAfter(p, verdict)
	return nodesOf(down)
}

// rolesAfter returns the roles that should be running according to a plan, and those of them that weren't seen running afterwards.
// It leaves out a role that somebody had stopped before the run, unless the run changed the role's state. verdict may be nil.
func rolesAfter(p model.Plan, verdict *model.Verdict) (desired, down []model.RoleOnNode) {
	for _, goal := range p.Desired {
		if goal.Subject.Kind != model.SubjectRole || goal.Value != "running" {
			continue
		}

		isDown := verdict == nil
		stateAfter := "" // It stays empty if the role's state is unknown.
		if verdict != nil {
			// A miss is a goal of the plan that the check after the run didn't find reached.
			for _, miss := range verdict.Found.Misses {
				if miss.Desired.Subject == goal.Subject {
					isDown = true
					stateAfter = miss.Found.Value
				}
			}
		}

		wasStopped := p.Before[goal.Subject].Value == "stopped"
		mayStillBeStopped := stateAfter == "stopped" || stateAfter == ""
		if isDown && wasStopped && mayStillBeStopped {
			continue
		}

		role := model.RoleOnNode{Role: goal.Subject.Name, Node: goal.Subject.Node}
		desired = append(desired, role)
		if isDown {
			down = append(down, role)
		}
	}

	return desired, down
}

// RecordRunning takes the ALS roles that a status check found running off the list of roles that runs left down. If no role is down,
// that includes roles that left the cluster. A role that went down after the check stays on the list. count may be nil.
func RecordRunning(tx store.Tx, c model.Cluster, count *model.RoleCount) error {
	if count == nil || c.IsHosts() {
		return nil
	}

	isRunningAgain := func(item machine.Item, role model.RoleOnNode) bool {
		if count.At.Before(item.Since) {
			return false
		}
		isListedAsRunning := count.Running != nil && slices.Contains(*count.Running, role)
		return count.Down == 0 || isListedAsRunning
	}
	return replaceItems(tx, c.Name, machine.Unfinished, func(items []machine.Item) []machine.Item {
		return withoutRoles(items, isRunningAgain)
	})
}

// withoutRoles takes the ALS roles for which remove is true out of some open items, each of which lists roles on one node.
// It returns copies, and drops an item that has no role left.
func withoutRoles(items []machine.Item, remove func(machine.Item, model.RoleOnNode) bool) (remaining []machine.Item) {
	for _, item := range items {
		var roles []string
		for _, role := range item.Subjects {
			if !remove(item, model.RoleOnNode{Role: role, Node: item.ALS.Node}) {
				roles = append(roles, role)
			}
		}

		if len(roles) > 0 {
			item.Subjects = roles
			remaining = append(remaining, item)
		}
	}
	return remaining
}

// Any reports whether the records of a cluster's machines contain an open item about ALS roles.
func Any(records map[string]machine.Record) bool {
	return len(itemsOf(records, machine.Unfinished)) > 0 || len(itemsOf(records, machine.OldCode)) > 0
}
