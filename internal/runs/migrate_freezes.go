package runs

import (
	"time"

	"alsbot/store"
)

// freezeOfSchema3 is a record of the bucket "freezes" as schema 3 introduced it. Schema 2 had no ID.
type freezeOfSchema3 struct {
	ID      string      `json:"id,omitempty"`
	Until   time.Time   `json:"until,omitzero"`
	By      string      `json:"by,omitempty"`
	Reason  string      `json:"reason,omitempty"`
	Backups bool        `json:"backups,omitempty"`
	Lifted  []time.Time `json:"lifted,omitempty"`
}

// freezesAreAList is the migration to schema 3. A freeze is a period in which a cluster must not be changed. Until schema 3, a cluster
// could have only one freeze that a person typed. The migration moves that freeze from the key CLUSTER to CLUSTER/ID, so that there can
// be several. The key CLUSTER keeps only the list of the config's freezes that were lifted. An earlier version would overlook every
// typed freeze, so it must refuse the store.
func freezesAreAList(tx store.Tx) error {
	freezes := store.Bucket[freezeOfSchema3]{Name: "freezes"}
	oldByCluster := map[string]freezeOfSchema3{}
	if err := freezes.Scan(tx, store.Range{}, func(cluster string, freeze freezeOfSchema3) bool {
		oldByCluster[cluster] = freeze
		return true
	}); err != nil {
		return err
	}

	for cluster, freeze := range oldByCluster {
		var err error
		if len(freeze.Lifted) > 0 {
			err = freezes.Put(tx, cluster, freezeOfSchema3{Lifted: freeze.Lifted})
		} else {
			err = freezes.Delete(tx, cluster)
		}
		if err != nil {
			return err
		}

		if freeze.Until.IsZero() { // Nobody typed a freeze for this cluster.
			continue
		}

		freeze.ID = NewID("freeze/" + TimeKey(freeze.Until) + "/" + freeze.By + "/" + freeze.Reason)
		freeze.Lifted = nil
		if err := freezes.Put(tx, cluster+"/"+freeze.ID, freeze); err != nil {
			return err
		}
	}

	return nil
}
