package runs

import (
	"errors"
	"time"

	"alsbot/store"
)

// freezeOfSchema3 is a record of the bucket "freezes" as schema 3 has introduced it. Schema 2 had no ID.
type freezeOfSchema3 struct {
	ID      string      `json:"id,omitempty"`
	Until   time.Time   `json:"until,omitzero"`
	By      string      `json:"by,omitempty"`
	Reason  string      `json:"reason,omitempty"`
	Backups bool        `json:"backups,omitempty"`
	Lifted  []time.Time `json:"lifted,omitempty"`
}

// freezesAreAList moves the one typed freeze that a cluster could have from the key CLUSTER to CLUSTER/ID, where others can
// stand beside it. The ends of the config's freezes that were lifted stay at CLUSTER. An earlier version would overlook every
// typed freeze, so it must refuse the store.
func freezesAreAList(tx store.Tx) error {
	freezes := store.Bucket[freezeOfSchema3]{Name: "freezes"}
	old := map[string]freezeOfSchema3{}
	err := freezes.Scan(tx, store.Range{}, func(cluster string, f freezeOfSchema3) bool {
		old[cluster] = f
		return true
	})

	for cluster, f := range old {
		if len(f.Lifted) > 0 {
			err = errors.Join(err, freezes.Put(tx, cluster, freezeOfSchema3{Lifted: f.Lifted}))
		} else {
			err = errors.Join(err, freezes.Delete(tx, cluster))
		}
		if !f.Until.IsZero() {
			f.ID = NewID("freeze/" + TimeKey(f.Until) + "/" + f.By + "/" + f.Reason)
			f.Lifted = nil
			err = errors.Join(err, freezes.Put(tx, cluster+"/"+f.ID, f))
		}
	}

	return err
}
