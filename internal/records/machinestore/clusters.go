package machinestore

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// ClusterItems contains the open items that belong to a whole cluster. The key is the cluster's name.
var ClusterItems = store.Bucket[[]machine.ClusterItem]{Name: clusterkeys.ClusterItems}

// UpdateCluster edits a cluster's list of half-done changes, such as a failed restore. It removes those for which isOver is true, and
// then adds the opened items. The same list contains the package versions that are suspect, which it never removes.
func UpdateCluster(tx store.Tx, cluster string, isOver func(machine.ClusterItem) bool, opened ...machine.ClusterItem) error {
	items, _, err := ClusterItems.Get(tx, cluster)
	if err != nil {
		return err
	}

	numBefore := len(items)
	items = slices.DeleteFunc(items, func(item machine.ClusterItem) bool { return item.Kind != machine.Suspect && isOver(item) })
	if len(items) == numBefore && len(opened) == 0 {
		return nil
	}
	return ClusterItems.Put(tx, cluster, append(items, opened...))
}
