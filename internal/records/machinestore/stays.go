package machinestore

import (
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Stays records when each name began and ceased to stand for a machine. The key is cluster/node. The records outlive the machines,
// as the audit log does. A name that has existed since its cluster was new gets its first record when it ends.
var Stays = store.Bucket[[]Stay]{Name: clusterkeys.MachineStays}

// Stay is the period in which a machine had a name. From or Until is zero if the period has no such limit.
type Stay struct {
	ID    machine.ID `json:"id"`
	From  time.Time  `json:"from,omitzero"`
	Until time.Time  `json:"until,omitzero"`
}

// Covers reports whether a time lies in the stay.
func (s Stay) Covers(at time.Time) bool {
	endedEarlier := !s.Until.IsZero() && at.After(s.Until)
	return !at.Before(s.From) && !endedEarlier
}

// recordStays keeps the history of which machine each host name stood for. A stay is one such period. registered contains the stored
// names by key, and config those of a new config. It ends the stay of each name that is gone or stands for another machine now,
// and begins a stay for each new name in a cluster that existed before.
func recordStays(tx store.Tx, registered map[string]machine.ID, config map[machine.Name]machine.ID) error {
	now := time.Now().UTC().Round(0)
	isKnownCluster := map[string]bool{}
	for key, id := range registered {
		// A provisional ID belongs to a name that no config has listed yet.
		if strings.HasPrefix(string(id), provisional) {
			continue
		}

		name := nameOf(key)
		isKnownCluster[name.Cluster] = true
		if config[name] == id {
			continue
		}
		if err := endStay(tx, key, id, now); err != nil {
			return err
		}
	}

	for name, id := range config {
		key := keyOf(name)
		if !isKnownCluster[name.Cluster] || registered[key] == id {
			continue
		}
		if err := beginStay(tx, key, id, now); err != nil {
			return err
		}
	}

	return nil
}

// endStay records that the name with this key ceased to stand for a machine at a time.
func endStay(tx store.Tx, key string, id machine.ID, at time.Time) error {
	stays, err := withOpenStay(tx, key, id)
	if err != nil {
		return err
	}
	stays[len(stays)-1].Until = at
	return Stays.Put(tx, key, stays)
}

// beginStay records that the name with this key began to stand for a machine at a time.
func beginStay(tx store.Tx, key string, id machine.ID, at time.Time) error {
	stays, _, err := Stays.Get(tx, key)
	if err != nil {
		return err
	}
	return Stays.Put(tx, key, append(stays, Stay{ID: id, From: at}))
}

// withOpenStay returns the periods (stays) in which a host name stood for each machine. id is its present machine, and the last stay is
// that machine's, which hasn't ended. If the store contains no such stay, withOpenStay adds it to the result.
func withOpenStay(tx store.Tx, key string, id machine.ID) ([]Stay, error) {
	stays, _, err := Stays.Get(tx, key)
	if err != nil {
		return nil, err
	}

	if len(stays) == 0 {
		return []Stay{{ID: id}}, nil
	}
	if ended := stays[len(stays)-1].Until; !ended.IsZero() {
		stays = append(stays, Stay{ID: id, From: ended})
	}
	return stays, nil
}

// AllStays returns, for each past and present host name, the periods in which it stood for each machine.
func AllStays(tx store.Tx) (map[machine.Name][]Stay, error) {
	registered, err := idsOf(tx, "")
	if err != nil {
		return nil, err
	}

	staysOf := map[machine.Name][]Stay{}
	if err := Stays.Scan(tx, store.Range{}, func(key string, stays []Stay) bool {
		staysOf[nameOf(key)] = stays
		return true
	}); err != nil {
		return nil, err
	}

	// The present stay of a registered name may not be stored.
	for key, id := range registered {
		stays, err := withOpenStay(tx, key, id)
		if err != nil {
			return nil, err
		}
		staysOf[nameOf(key)] = stays
	}

	return staysOf, nil
}
