// Package machinestore keeps the record of each machine, and finds it under each of the machine's names. Its functions take a
// transaction, so that a record changes together with the step or the reading that changes it.
package machinestore

import (
	"cmp"
	"errors"
	"reflect"
	"strings"

	"alsbot/als/kato"
	"alsbot/internal/machine"
	"alsbot/store"
)

// NamesBucket has clusters in its keys, so a rename has to move them.
const NamesBucket = "machines.names"

var (
	records = store.Bucket[machine.Record]{Name: "machines"} // The key is the machine's ID. Machines without open items have no entry.
	names   = store.Bucket[machine.ID]{Name: NamesBucket}    // cluster/node → ID
)

// behindCore joins the ID of an ALS core and the name of another node of its cluster, which gives that node's ID. The config
// doesn't list those nodes.
const behindCore = " node "

func keyOf(name machine.Name) string { return name.Cluster + "/" + name.Node }

// Of returns the records of a cluster's machines that have open items, by node.
func Of(tx store.Tx, cluster string) (map[string]machine.Record, error) {
	ids, err := idsOf(tx, cluster+"/")
	if err != nil {
		return nil, err
	}
	found := map[string]machine.Record{}
	for key, id := range ids {
		record, open, err := records.Get(tx, string(id))
		if err != nil {
			return nil, err
		}
		if open {
			found[strings.TrimPrefix(key, cluster+"/")] = record
		}
	}
	core, isALS := ids[keyOf(machine.Name{Cluster: cluster, Node: kato.Core})]
	if !isALS {
		return found, nil
	}
	prefix := string(core) + behindCore
	err = records.Scan(tx, store.Range{Prefix: prefix}, func(id string, record machine.Record) bool {
		found[strings.TrimPrefix(id, prefix)] = record
		return true
	})
	return found, err
}

// idsOf returns the IDs of the names whose keys have a prefix, by key.
func idsOf(tx store.Tx, prefix string) (map[string]machine.ID, error) {
	ids := map[string]machine.ID{}
	err := names.Scan(tx, store.Range{Prefix: prefix}, func(key string, id machine.ID) bool {
		ids[key] = id
		return true
	})
	return ids, err
}

// Get returns the record of the machine that has a name.
func Get(tx store.Tx, name machine.Name) (machine.Record, error) {
	id, _, err := lookUp(tx, name)
	if err != nil {
		return machine.Record{}, err
	}
	record, _, err := records.Get(tx, string(id))
	return record, err
}

// Update changes the record of the machine that has a name. It writes nothing if change leaves the record as it is.
func Update(tx store.Tx, name machine.Name, change func(*machine.Record)) error {
	id, known, err := lookUp(tx, name)
	if err != nil {
		return err
	}
	before, _, err := records.Get(tx, string(id))
	if err != nil {
		return err
	}
	record := before
	change(&record)
	if len(record.Items)+len(before.Items) == 0 || reflect.DeepEqual(record, before) {
		return nil
	}
	if !known {
		if err := names.Put(tx, keyOf(name), id); err != nil {
			return err
		}
	}
	return put(tx, id, record)
}

func put(tx store.Tx, id machine.ID, record machine.Record) error {
	if len(record.Items) == 0 {
		return records.Delete(tx, string(id))
	}
	return records.Put(tx, string(id), record)
}

// lookUp returns the ID that a name stands for. A name that Register hasn't seen gets a provisional ID. That happens in a migration,
// which has no config. The next Register moves the record to its machine.
func lookUp(tx store.Tx, name machine.Name) (id machine.ID, known bool, err error) {
	id, known, err = names.Get(tx, keyOf(name))
	if known || err != nil {
		return id, known, err
	}
	core, isALS, err := names.Get(tx, keyOf(machine.Name{Cluster: name.Cluster, Node: kato.Core}))
	if isALS && kato.IsIP(name.Node) {
		return core + behindCore + machine.ID(name.Node), true, err
	}
	return machine.ID("unregistered " + keyOf(name)), false, err
}

// Register stores which machine each name of the config stands for: each plain host, and each core. If a name has got a new address
// and the old one has left the config, the open items follow the name. The records of other machines that have left are removed.
func Register(tx store.Tx, config map[machine.Name]machine.ID) error {
	before, err := idsOf(tx, "")
	if err != nil {
		return err
	}
	present := map[machine.ID]bool{}
	movedTo := map[machine.ID]machine.ID{}
	for name, id := range config {
		present[id] = true
		key := keyOf(name)
		old, known := before[key]
		delete(before, key)
		if old == id {
			continue
		}
		if known {
			movedTo[old] = id
		}
		if err := names.Put(tx, key, id); err != nil {
			return err
		}
	}
	for key, old := range before {
		cluster, node, _ := strings.Cut(key, "/")
		if core, isALS := config[machine.Name{Cluster: cluster, Node: kato.Core}]; isALS && kato.IsIP(node) {
			movedTo[old] = core + behindCore + machine.ID(node)
		}
		if err := names.Delete(tx, key); err != nil {
			return err
		}
	}
	return errors.Join(moveOrRemove(tx, present, movedTo), forgetFailedChecks(tx, present))
}

// moveOrRemove handles the records of the machines that aren't present. movedTo has the new IDs of those that live on.
func moveOrRemove(tx store.Tx, present map[machine.ID]bool, movedTo map[machine.ID]machine.ID) error {
	gone := map[machine.ID]machine.Record{}
	err := records.Scan(tx, store.Range{}, func(id string, record machine.Record) bool {
		if listed, _, _ := strings.Cut(id, behindCore); !present[machine.ID(listed)] {
			gone[machine.ID(id)] = record
		}
		return true
	})
	for id, record := range gone {
		err = errors.Join(err, records.Delete(tx, string(id)))
		listed, node, isBehindCore := strings.Cut(string(id), behindCore)
		to, livesOn := movedTo[machine.ID(listed)]
		if isBehindCore {
			to += behindCore + machine.ID(node)
		}
		if livesOn {
			err = errors.Join(err, merge(tx, to, record))
		}
	}
	return err
}

// merge adds what a machine needed under its former ID to its record.
func merge(tx store.Tx, id machine.ID, former machine.Record) error {
	record, _, err := records.Get(tx, string(id))
	if err != nil {
		return err
	}
	for _, item := range former.Items {
		record.Open(item)
	}
	record.Baseline = cmp.Or(record.Baseline, former.Baseline)
	if len(record.Fixes) == 0 {
		record.Fixes = former.Fixes
	}
	return put(tx, id, record)
}
