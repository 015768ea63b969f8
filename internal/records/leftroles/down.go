package leftroles

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/store"
)

// RecordRun records which roles an ended run has left down, and closes the items of the roles that it has seen running. A role counts
// as down unless it was seen running. verdict is nil if nothing could be read after the run.
func RecordRun(tx store.Tx, c model.Cluster, run string, ended time.Time, p model.Plan, verdict *model.Verdict) error {
	wanted, down := rolesAfter(p, verdict)
	if len(wanted) == 0 {
		return nil
	}

	command := strings.Join(append([]string{p.Operation}, p.PatchNames()...), " ")
	return replace(tx, c.Name, machine.Unfinished, func(items []machine.Item) []machine.Item {
		// A role that is still down keeps the item of the run that brought it down.
		items = without(items, func(_ machine.Item, on model.RoleOnNode) bool {
			return slices.Contains(wanted, on) && !slices.Contains(down, on)
		})
		for _, node := range nodesOf(down) {
			roles := slices.DeleteFunc(rolesOn(down, node), func(role string) bool {
				return slices.ContainsFunc(items, func(item machine.Item) bool {
					return item.Command == command && item.ALS.Node == node && slices.Contains(item.Subjects, role)
				})
			})
			if len(roles) > 0 {
				items = append(items, machine.Item{Kind: machine.Unfinished, Since: ended, Run: run, Command: command, Pending: true,
					Subjects: roles, ALS: &machine.ALS{Node: node, Core: c.CoreIP()}})
			}
		}

		return items
	})
}

// NodesLeftDown returns the nodes on which RecordRun counts a role as down.
func NodesLeftDown(p model.Plan, verdict *model.Verdict) []string {
	_, down := rolesAfter(p, verdict)
	return nodesOf(down)
}

// rolesAfter returns the roles that a plan wants running, and those of them that weren't seen running afterwards. It leaves out a
// role that somebody had stopped before the run, unless the run has changed its state.
func rolesAfter(p model.Plan, verdict *model.Verdict) (wanted, down []model.RoleOnNode) {
	for _, want := range p.Desired {
		if want.Subject.Kind != model.SubjectRole || want.Value != "running" {
			continue
		}

		missed := verdict == nil
		found := ""
		if verdict != nil {
			for _, miss := range verdict.Found.Misses {
				if miss.Desired.Subject == want.Subject {
					missed = true
					found = miss.Found.Value
				}
			}
		}

		if missed && p.Before[want.Subject].Value == "stopped" && (found == "stopped" || found == "") {
			continue
		}

		on := model.RoleOnNode{Role: want.Subject.Name, Node: want.Subject.Node}
		wanted = append(wanted, on)
		if missed {
			down = append(down, on)
		}
	}

	return wanted, down
}

// RecordRunning closes the items of the roles that run according to a reading. If no role is down, that includes roles that have left
// the cluster. count may be nil.
func RecordRunning(tx store.Tx, c model.Cluster, count *model.RoleCount) error {
	if count == nil || c.IsHosts() {
		return nil
	}
	return replace(tx, c.Name, machine.Unfinished, func(items []machine.Item) []machine.Item {
		return without(items, func(item machine.Item, on model.RoleOnNode) bool {
			runs := count.Down == 0 || count.Running != nil && slices.Contains(*count.Running, on)
			return runs && !count.At.Before(item.Since)
		})
	})
}

// without returns items without the roles for which gone is true. It drops an item that has no role left.
func without(items []machine.Item, gone func(machine.Item, model.RoleOnNode) bool) (left []machine.Item) {
	for _, item := range items {
		item.Subjects = slices.DeleteFunc(slices.Clone(item.Subjects), func(role string) bool {
			return gone(item, model.RoleOnNode{Role: role, Node: item.ALS.Node})
		})
		if len(item.Subjects) > 0 {
			left = append(left, item)
		}
	}
	return left
}

// Any reports whether records have an open item about ALS roles.
func Any(records map[string]machine.Record) bool {
	return len(itemsOf(records, machine.Unfinished))+len(itemsOf(records, machine.OldCode)) > 0
}
