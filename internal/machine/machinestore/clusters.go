package machinestore

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/store"
)

// ClusterItems has the open items that belong to a whole cluster. The key is the cluster's name.
var ClusterItems = store.Bucket[[]machine.ClusterItem]{Name: "clusters.items"}

// UpdateCluster closes those of a cluster's unfinished changes for which over is true, and then opens some items.
func UpdateCluster(tx store.Tx, cluster string, over func(machine.ClusterItem) bool, opened ...machine.ClusterItem) error {
	before, _, err := ClusterItems.Get(tx, cluster)
	kept := slices.DeleteFunc(slices.Clone(before), func(item machine.ClusterItem) bool { return item.Kind != machine.Suspect && over(item) })
	if err != nil || (len(kept) == len(before) && len(opened) == 0) {
		return err
	}
	return ClusterItems.Put(tx, cluster, append(kept, opened...))
}

// Suspects returns the items about suspect updates, by the cluster of their victims.
func Suspects(tx store.Tx) (map[string][]machine.ClusterItem, error) {
	all := map[string][]machine.ClusterItem{}
	return all, ClusterItems.Scan(tx, store.Range{}, func(cluster string, items []machine.ClusterItem) bool {
		for _, item := range items {
			if item.Kind == machine.Suspect {
				all[cluster] = append(all[cluster], item)
			}
		}
		return true
	})
}

// Release ends the suspicion of the versions for which over is true, among the items of a cluster. It returns those versions.
func Release(tx store.Tx, cluster string, over func(item machine.ClusterItem, version string) bool) (released []string, err error) {
	items, _, err := ClusterItems.Get(tx, cluster)
	var kept []machine.ClusterItem
	for _, item := range items {
		if item.Kind != machine.Suspect {
			kept = append(kept, item)
			continue
		}
		rest := item
		rest.Subjects = nil
		for _, version := range item.Subjects {
			if over(item, version) {
				released = append(released, version)
			} else {
				rest.Subjects = append(rest.Subjects, version)
			}
		}
		if len(rest.Subjects) > 0 {
			kept = append(kept, rest)
		}
	}
	if err != nil || len(released) == 0 {
		return nil, err
	}
	slices.Sort(released)
	return slices.Compact(released), ClusterItems.Put(tx, cluster, kept)
}
