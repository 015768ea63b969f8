// Package leftroles keeps the open items about ALS roles in the records of their machines. A role that was patched and not restarted
// is the item "old code". A role that a run left down is the item "unfinished".
package leftroles

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// recordName returns the node name of the record that has an item. The core's record also takes the items of nodes that have no
// address, because the config can't lead to those nodes.
func recordName(item machine.Item) string {
	node := item.ALS.Node
	if node == item.ALS.Core || !kato.IsIP(node) || kato.IsLoopback(node) {
		return kato.Core
	}
	return node
}

// itemsOf returns the items of a kind that are about ALS roles, the oldest first. A core that is also a plain host has none under
// the host's name.
func itemsOf(records map[string]machine.Record, kind machine.Kind) (items []machine.Item) {
	for name, record := range records {
		for _, item := range record.Items {
			if item.Kind == kind && item.ALS != nil && recordName(item) == name {
				items = append(items, item)
			}
		}
	}

	slices.SortFunc(items, func(a, b machine.Item) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Run, b.Run), kato.ByIP(a.ALS.Node, b.ALS.Node))
	})
	return items
}

// replace changes a cluster's items of a kind that are about ALS roles. change gets all of them, and returns the new ones.
func replace(tx store.Tx, cluster string, kind machine.Kind, change func([]machine.Item) []machine.Item) error {
	records, err := machinestore.Of(tx, cluster)
	if err != nil {
		return err
	}

	before := itemsOf(records, kind)
	after := map[string][]machine.Item{}
	for _, item := range before {
		after[recordName(item)] = nil
	}

	for _, item := range change(before) {
		after[recordName(item)] = append(after[recordName(item)], item)
	}

	for _, node := range slices.Sorted(maps.Keys(after)) {
		err = errors.Join(err, machinestore.Update(tx, machine.Name{Cluster: cluster, Node: node}, func(s *machine.State) {
			s.Left.CloseIf(func(item machine.Item) bool { return item.Kind == kind && item.ALS != nil })
			for _, item := range after[node] {
				s.Left.Open(item)
			}
		}))
	}

	return err
}

// rolesOn returns the names of the roles that are on a node.
func rolesOn(pairs []model.RoleOnNode, node string) (roles []string) {
	for _, on := range pairs {
		if on.Node == node {
			roles = append(roles, on.Role)
		}
	}
	return roles
}

// nodesOf returns the nodes that some roles are on.
func nodesOf(pairs []model.RoleOnNode) (nodes []string) {
	for _, on := range pairs {
		nodes = append(nodes, on.Node)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// pairsOf returns roles of one node as pairs.
func pairsOf(roles []string, node string) (pairs model.RolePairs) {
	for _, role := range roles {
		pairs = append(pairs, model.RoleOnNode{Role: role, Node: node})
	}
	return pairs
}
