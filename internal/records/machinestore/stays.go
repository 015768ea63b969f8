package machinestore

import (
	"errors"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Stays has when each name began and ceased to stand for a machine. The key is cluster/node. The records outlive the machines,
// as the audit log does. A name that has been there since its cluster was new has no entry until it ends.
var Stays = store.Bucket[[]Stay]{Name: clusterkeys.MachineStays}

// Stay is the time in which a machine had a name. A time is zero if the stay has no such limit.
type Stay struct {
	ID    machine.ID `json:"id"`
	From  time.Time  `json:"from,omitzero"`
	Until time.Time  `json:"until,omitzero"`
}

// Covers reports whether a time lies in the stay.
func (s Stay) Covers(at time.Time) bool {
	return !at.Before(s.From) && (s.Until.IsZero() || !at.After(s.Until))
}

// recordStays records the difference between the names that were registered, and those of a config.
func recordStays(tx store.Tx, before map[string]machine.ID, config map[machine.Name]machine.ID) (err error) {
	now := time.Now().UTC().Round(0)
	known := map[string]bool{}
	for key, id := range before {
		if strings.HasPrefix(string(id), provisional) {
			continue
		}
		known[nameOf(key).Cluster] = true
		if config[nameOf(key)] != id {
			stays, unread := withOpenStay(tx, key, id)
			stays[len(stays)-1].Until = now
			err = errors.Join(err, unread, Stays.Put(tx, key, stays))
		}
	}

	for name, id := range config {
		if key := keyOf(name); known[name.Cluster] && before[key] != id {
			stays, _, unread := Stays.Get(tx, key)
			err = errors.Join(err, unread, Stays.Put(tx, key, append(stays, Stay{ID: id, From: now})))
		}
	}

	return err
}

// withOpenStay returns the stays of a registered name. The last one is that of its present machine.
func withOpenStay(tx store.Tx, key string, id machine.ID) ([]Stay, error) {
	stays, _, err := Stays.Get(tx, key)
	if len(stays) == 0 {
		return []Stay{{ID: id}}, err
	}
	if ended := stays[len(stays)-1].Until; !ended.IsZero() {
		stays = append(stays, Stay{ID: id, From: ended})
	}
	return stays, err
}

// AllStays returns the stays of all names, past and present.
func AllStays(tx store.Tx) (map[machine.Name][]Stay, error) {
	all := map[machine.Name][]Stay{}
	registered, err := idsOf(tx, "")
	err = errors.Join(err, Stays.Scan(tx, store.Range{}, func(key string, stays []Stay) bool {
		all[nameOf(key)] = stays
		return true
	}))

	for key, id := range registered {
		stays, unread := withOpenStay(tx, key, id)
		all[nameOf(key)] = stays
		err = errors.Join(err, unread)
	}

	return all, err
}
