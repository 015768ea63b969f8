package running

import (
	"errors"
	"slices"

	"alsbot/config"
	"alsbot/internal/machine"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// Benches returns the nodes of a cluster, and what the store knows of each one's machine. items has the cluster's open items.
func Benches(tx store.Tx, c config.Cluster, kind Kind, items []machine.Shown) ([]Node, []Bench, error) {
	nodes, err := Get(tx, c.Name, kind)
	benches := make([]Bench, len(nodes))
	for i, n := range nodes {
		state, unread := machinestore.Get(tx, machine.Name{Cluster: c.Name, Node: n.Name})
		err = errors.Join(err, unread)
		isOut := slices.ContainsFunc(items, func(item machine.Shown) bool {
			return (item.Node == n.Name || kind == Patches) && item.OutOfService() && !item.AtWork
		})
		benches[i] = Bench{Name: n.Name, State: state, Ignore: c.Roll.Ignore, IsOut: isOut}
	}
	return nodes, benches, err
}
