package problemstore

import (
	"maps"
	"time"

	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// promises contains, by cluster, the time that a daily report promised for each security fix that still waits. Package forecast makes
// the inner keys.
var promises = store.Bucket[map[string]time.Time]{Name: clusterkeys.Promises}

// PromisesOf returns the times that daily reports promised for a cluster's waiting fixes.
func PromisesOf(tx store.Tx, cluster string) (map[string]time.Time, error) {
	promised, _, err := promises.Get(tx, cluster)
	return promised, err
}

// PutPromises stores the times by which daily reports said that a cluster's waiting security fixes would be installed.
// It replaces the earlier times. If nothing changed, it writes nothing.
func PutPromises(tx store.Tx, cluster string, promised map[string]time.Time) error {
	before, err := PromisesOf(tx, cluster)
	if err != nil {
		return err
	}

	switch {
	case maps.EqualFunc(before, promised, time.Time.Equal):
		return nil
	case len(promised) == 0:
		return promises.Delete(tx, cluster)
	default:
		return promises.Put(tx, cluster, promised)
	}
}
