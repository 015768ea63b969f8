package leftroles

import (
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/store"
)

// OldCode returns the roles that may run old code according to the records of a cluster's machines, with one entry for each run.
func OldCode(records map[string]machine.Record) []model.OldCode {
	return byRun(itemsOf(records, machine.OldCode))
}

// UpdateOldCode changes which roles of a cluster may run old code. change gets what OldCode returns, and returns the new list.
func UpdateOldCode(tx store.Tx, cluster string, change func([]model.OldCode) []model.OldCode) error {
	return replaceItems(tx, cluster, machine.OldCode, func(items []machine.Item) []machine.Item {
		return byNode(change(byRun(items)))
	})
}

// byRun groups the ALS roles that were patched and not restarted (old code) by the run that patched them.
// The machines' records have one item for each run and node, and the result has one entry for each run.
func byRun(items []machine.Item) (list []model.OldCode) {
	for _, item := range items {
		i := slices.IndexFunc(list, func(old model.OldCode) bool { return old.Run == item.Run })
		if i < 0 {
			i = len(list)
			list = append(list, model.OldCode{
				Run:     item.Run,
				Since:   item.Since,
				Core:    item.ALS.Core,
				What:    item.Command,
				Pending: item.Pending,
				Unsure:  item.ALS.Unsure,
			})
		}

		old := &list[i]
		node := item.ALS.Node
		old.Roles = append(old.Roles, pairsOf(item.Subjects, node)...)
		// Away lists roles that the cluster's status doesn't show now. They may come back with the old code.
		old.Away = append(old.Away, pairsOf(item.ALS.Away, node)...)
		*old = old.WithProcesses(node, item.ALS.Processes)
	}

	for _, old := range list { // Plans list their roles in this order too.
		slices.SortStableFunc(old.Roles, func(a, b model.RoleOnNode) int { return strings.Compare(a.Role, b.Role) })
	}

	return list
}

// byNode converts the lists of ALS roles that each run patched and didn't restart (old code) to the form of the machines' records.
// That is one item for each run and node. It is the reverse of byRun.
func byNode(list []model.OldCode) (items []machine.Item) {
	for _, old := range list {
		for _, node := range nodesOf(slices.Concat(old.Roles, old.Away)) {
			items = append(items, machine.Item{
				Kind:     machine.OldCode,
				Since:    old.Since,
				Run:      old.Run,
				Command:  old.What,
				Pending:  old.Pending,
				Subjects: rolesOn(old.Roles, node),
				ALS: &machine.ALS{
					Node:      node,
					Core:      old.Core,
					Away:      rolesOn(old.Away, node),
					Processes: old.Processes[node],
					Unsure:    old.Unsure,
				},
			})
		}
	}
	return items
}
