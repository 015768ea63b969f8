package problemstore

import (
	"maps"
	"time"

	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// promises has, by cluster, the time that a daily report has named for each fix that still waits. Package forecast makes the inner keys.
var promises = store.Bucket[map[string]time.Time]{Name: clusterkeys.Promises}

// PromisesOf returns the promises about a cluster's fixes.
func PromisesOf(tx store.Tx, cluster string) (map[string]time.Time, error) {
	all, _, err := promises.Get(tx, cluster)
	return all, err
}

// PutPromises replaces the promises about a cluster's fixes.
func PutPromises(tx store.Tx, cluster string, all map[string]time.Time) error {
	before, err := PromisesOf(tx, cluster)
	switch {
	case err != nil || maps.EqualFunc(before, all, time.Time.Equal):
		return err
	case len(all) == 0:
		return promises.Delete(tx, cluster)
	}
	return promises.Put(tx, cluster, all)
}
