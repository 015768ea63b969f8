package machinestore

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// ClusterItems has the open items that belong to a whole cluster. The key is the cluster's name.
var ClusterItems = store.Bucket[[]machine.ClusterItem]{Name: clusterkeys.ClusterItems}

// UpdateCluster closes those of a cluster's unfinished changes for which over is true, and then opens some items.
func UpdateCluster(tx store.Tx, cluster string, over func(machine.ClusterItem) bool, opened ...machine.ClusterItem) error {
	before, _, err := ClusterItems.Get(tx, cluster)
	kept := slices.DeleteFunc(slices.Clone(before), func(item machine.ClusterItem) bool { return item.Kind != machine.Suspect && over(item) })
	if err != nil || (len(kept) == len(before) && len(opened) == 0) {
		return err
	}
	return ClusterItems.Put(tx, cluster, append(kept, opened...))
}
