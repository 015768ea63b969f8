// Package fanout runs the reads of one round concurrently, within a limit for each node and a limit on the number of nodes.
//
// The limits hold for one round, not for the process. Otherwise a cluster that hangs would delay the reads of all others.
package fanout

import "golang.org/x/sync/errgroup"

const (
	// ReadsPerNode is how many reads of a round run on one node at once. Each call of kato is a Ruby process, and they share the
	// node's processors.
	ReadsPerNode = 8
	// NodesAtOnce is how many nodes a round reads at once. Each of them may need a login. A bastion sees only one login, because the
	// executor forwards all nodes through one connection.
	NodesAtOnce = 64
)

// Each calls read for each item concurrently, and returns when all calls have returned. An item is something to ask a node, and nodeOf
// names that node. The calls for one node begin in the order of the items. A node that hangs counts only once against NodesAtOnce,
// however many items it has.
func Each[T any](items []T, nodeOf func(T) string, read func(i int, item T)) {
	var nodes []string
	indexes := map[string][]int{}
	for i, item := range items {
		node := nodeOf(item)
		if indexes[node] == nil {
			nodes = append(nodes, node)
		}
		indexes[node] = append(indexes[node], i)
	}

	atMost(NodesAtOnce, nodes, func(node string) {
		atMost(ReadsPerNode, indexes[node], func(i int) { read(i, items[i]) })
	})
}

// atMost calls do for each item, with at most limit calls at a time, and returns when all calls have returned.
func atMost[T any](limit int, items []T, do func(T)) {
	var group errgroup.Group
	group.SetLimit(limit)
	for _, item := range items {
		group.Go(func() error {
			do(item)
			return nil
		})
	}
	_ = group.Wait() // No call returns an error.
}
