package machinestore

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// ClusterItems contains the open items that belong to a whole cluster. The key is the cluster's name.
var ClusterItems = store.Bucket[[]machine.ClusterItem]{Name: clusterkeys.ClusterItems}

// UpdateCluster closes those of a cluster's unfinished changes for which isOver is true, and then adds the opened items. It never
// closes an item about suspect versions.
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
