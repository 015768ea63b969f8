package runs

import (
	"time"

	"alsbot/internal/model"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// A night is the set of changes that are planned for the same moment, with --at or by schedules. On each cluster they run in order.

// nights lists the runs of each night. A sequence is listed under each of its clusters.
var nights = store.Bucket[string]{Name: clusterkeys.Nights} // cluster/time/ID → ID

// NightOf returns the planned start of a change, from --at or from a schedule. Changes with the same planned start form a night,
// and run in order on each cluster. The result is zero for a read, a dry run, and a change without a planned start.
func NightOf(r Run) time.Time {
	switch {
	case r.Effect == model.Read || r.Request.Dry:
		return time.Time{}
	case !r.At.IsZero(): // The run was requested with --at.
		return r.At
	// The run is one cluster's part of a change on a group.
	case r.Sequence != nil:
		return r.Sequence.At
	}
	return r.Slot // This is the scheduled time, and is zero unless a schedule requested the run.
}

// ClustersOf returns the members of a run on a group, or else the run's own cluster.
func ClustersOf(r Run) []string {
	if !r.OnGroup() {
		return []string{r.Request.Cluster}
	}
	var names []string
	for _, m := range r.Members {
		names = append(names, m.Cluster)
	}
	return names
}

// OfNight returns the IDs of the changes on a cluster that are planned for one moment, night. That includes changes on its groups.
func OfNight(tx store.Tx, cluster string, night time.Time) (ids []string, err error) {
	err = nights.Scan(tx, store.Range{Prefix: cluster + "/" + TimeKey(night) + "/"}, func(_, id string) bool {
		ids = append(ids, id)
		return true
	})
	return ids, err
}

// nightKeys returns the keys under which a change is indexed by its planned start (its night), one for each of its clusters.
// A run without a planned start has none.
func nightKeys(r Run) (keys []string) {
	night := NightOf(r)
	if night.IsZero() {
		return nil
	}
	for _, cluster := range ClustersOf(r) {
		keys = append(keys, cluster+"/"+TimeKey(night)+"/"+r.ID)
	}
	return keys
}

// addToNight indexes a change by its planned start (its night), if it has one, so that changes for the same moment can be ordered.
func addToNight(tx store.Tx, r Run) error {
	for _, key := range nightKeys(r) {
		if err := nights.Put(tx, key, r.ID); err != nil {
			return err
		}
	}
	return nil
}

// removeFromNight removes a change from the index of changes by their planned start, which is called their night.
func removeFromNight(tx store.Tx, r Run) error {
	for _, key := range nightKeys(r) {
		if err := nights.Delete(tx, key); err != nil {
			return err
		}
	}
	return nil
}
