// Package leftroles keeps the open items about ALS roles in the records of their machines. A role that was patched and not restarted
// is the item "old code". A role that a run left down is the item "unfinished".
package leftroles

import (
	"cmp"
	"maps"
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// recordName returns the name of the node in whose record an open item about ALS roles is stored. The record of the core, the cluster's
// main node, also takes the items of nodes that have no usable address, because the config can't lead to those nodes.
func recordName(item machine.Item) string {
	node := item.ALS.Node
	hasUsableAddress := kato.IsIP(node) && !kato.IsLoopback(node)
	if node == item.ALS.Core || !hasUsableAddress {
		return kato.Core
	}
	return node
}

// itemsOf returns the machines' open items of a kind that are about ALS roles, such as roles that a run left down, the oldest first.
// A cluster's main node (core) that is also a plain host has the same record under both names. So an item counts only under the name
// that recordName gives it.
func itemsOf(records map[string]machine.Record, kind machine.Kind) (items []machine.Item) {
	for name, record := range records {
		for _, item := range record.Items {
			isAboutRoles := item.Kind == kind && item.ALS != nil
			if isAboutRoles && recordName(item) == name {
				items = append(items, item)
			}
		}
	}

	slices.SortFunc(items, func(a, b machine.Item) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Run, b.Run), kato.ByIP(a.ALS.Node, b.ALS.Node))
	})
	return items
}

// replaceItems rewrites a cluster's open items of one kind about ALS roles, such as roles that a run left down. They are spread over the
// records of the machines. change gets all of them, and returns the new ones.
func replaceItems(tx store.Tx, cluster string, kind machine.Kind, change func([]machine.Item) []machine.Item) error {
	records, err := machinestore.Of(tx, cluster)
	if err != nil {
		return err
	}

	oldItems := itemsOf(records, kind)
	newItemsOf := map[string][]machine.Item{}
	for _, item := range oldItems {
		newItemsOf[recordName(item)] = nil // The node must be updated even if it gets no new item.
	}
	for _, item := range change(oldItems) {
		node := recordName(item)
		newItemsOf[node] = append(newItemsOf[node], item)
	}

	isReplaced := func(item machine.Item) bool { return item.Kind == kind && item.ALS != nil }
	for _, node := range slices.Sorted(maps.Keys(newItemsOf)) {
		if err := machinestore.Update(tx, machine.Name{Cluster: cluster, Node: node}, func(state *machine.State) {
			state.Left.CloseIf(isReplaced)
			for _, item := range newItemsOf[node] {
				state.Left.Open(item)
			}
		}); err != nil {
			return err
		}
	}

	return nil
}

// rolesOn returns the names of the roles that are on a node.
func rolesOn(pairs []model.RoleOnNode, node string) (roles []string) {
	for _, pair := range pairs {
		if pair.Node == node {
			roles = append(roles, pair.Role)
		}
	}
	return roles
}

// nodesOf returns the nodes that some roles are on, sorted and each once.
func nodesOf(pairs []model.RoleOnNode) (nodes []string) {
	for _, pair := range pairs {
		nodes = append(nodes, pair.Node)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// pairsOf pairs each of some roles with the node that they are on.
func pairsOf(roles []string, node string) (pairs model.RolePairs) {
	for _, role := range roles {
		pairs = append(pairs, model.RoleOnNode{Role: role, Node: node})
	}
	return pairs
}
