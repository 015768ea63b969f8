// Package machinestore keeps the state of each machine, and finds it under each of the machine's names. Its functions take a
// transaction, so that a state changes together with the step or the reading that changes it.
package machinestore

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/records/changelogstore"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

var (
	states = store.Bucket[machine.State]{Name: "machines.states"}     // The key is the machine's ID.
	names  = store.Bucket[machine.ID]{Name: clusterkeys.MachineNames} // cluster/node → ID
)

// behindCore joins the ID of an ALS core and the name of another node of its cluster, which gives that node's ID. The config
// doesn't list those nodes.
const behindCore = " node "

// provisional begins the ID of a name that Register hasn't seen.
const provisional = "unregistered "

func keyOf(name machine.Name) string { return name.Cluster + "/" + name.Node }

func nameOf(key string) machine.Name {
	cluster, node, _ := strings.Cut(key, "/")
	return machine.Name{Cluster: cluster, Node: node}
}

// Of returns the records of a cluster's machines that have open items, by node.
func Of(tx store.Tx, cluster string) (map[string]machine.Record, error) {
	all, err := States(tx, cluster)
	return all.Records(), err
}

// States returns the states of a cluster's machines, with what the changelogs have named since their readings.
func States(tx store.Tx, cluster string) (machine.Cluster, error) {
	found := machine.Cluster{}
	changelogs := map[changelog.Span]changelog.Fixes{}
	ids, err := idsOf(tx, cluster+"/")
	add := func(node string, s machine.State) {
		for _, p := range s.Updates.Pending {
			if _, known := changelogs[p.Span]; !known {
				fixes, unread := changelogstore.Get(tx, p.Span)
				changelogs[p.Span] = fixes
				err = errors.Join(err, unread)
			}
		}
		found[node] = s.WithChangelogs(changelogs)
	}

	for key, id := range ids {
		s, stored, unread := states.Get(tx, string(id))
		if unread != nil {
			return nil, unread
		}
		if stored {
			add(strings.TrimPrefix(key, cluster+"/"), s)
		}
	}

	core, isALS := ids[keyOf(machine.Name{Cluster: cluster, Node: kato.Core})]
	if !isALS {
		return found, err
	}

	prefix := string(core) + behindCore
	unread := states.Scan(tx, store.Range{Prefix: prefix}, func(id string, s machine.State) bool {
		add(strings.TrimPrefix(id, prefix), s)
		return true
	})

	return found, errors.Join(err, unread)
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

// IDOf returns the machine that a name stands for.
func IDOf(tx store.Tx, name machine.Name) (machine.ID, error) {
	id, _, err := lookUp(tx, name)
	return id, err
}

// Get returns the state of the machine that has a name, as it is stored.
func Get(tx store.Tx, name machine.Name) (machine.State, error) {
	id, _, err := lookUp(tx, name)
	if err != nil {
		return machine.State{}, err
	}
	s, _, err := states.Get(tx, string(id))
	return s, err
}

// Update changes the state of the machine that has a name. It writes nothing if change leaves the state as it is, so change must
// replace a slice and not edit it.
func Update(tx store.Tx, name machine.Name, change func(*machine.State)) error {
	id, known, err := lookUp(tx, name)
	if err == nil && !known {
		err = names.Put(tx, keyOf(name), id)
	}
	if err != nil {
		return err
	}
	return UpdateID(tx, id, change)
}

// UpdateID is Update for a machine's ID.
func UpdateID(tx store.Tx, id machine.ID, change func(*machine.State)) error {
	before, _, err := states.Get(tx, string(id))
	if err != nil {
		return err
	}
	after := before
	change(&after)
	if reflect.DeepEqual(after, before) {
		return nil
	}
	return states.Put(tx, string(id), after)
}

// CloseAll closes the items for which over is true, on whichever machine, and reports whether there were any.
func CloseAll(tx store.Tx, over func(machine.Item) bool) (found bool, err error) {
	var ids []machine.ID
	err = states.Scan(tx, store.Range{}, func(id string, s machine.State) bool {
		if slices.ContainsFunc(s.Left.Items, over) {
			ids = append(ids, machine.ID(id))
		}
		return true
	})

	for _, id := range ids {
		err = errors.Join(err, UpdateID(tx, id, func(s *machine.State) { s.Left.CloseIf(over) }))
	}

	return len(ids) > 0, err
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
	return machine.ID(provisional + keyOf(name)), false, err
}

// Register stores which machine each name of the config stands for: each plain host, and each core. If a name has got a new address
// and the old one has left the config, the open items follow the name. The records of other machines that have left are removed.
func Register(tx store.Tx, config map[machine.Name]machine.ID) error {
	before, err := idsOf(tx, "")
	if err == nil {
		err = errors.Join(recordStays(tx, before, config), followFailedHosts(tx, before, config))
	}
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

	return moveOrRemove(tx, present, movedTo)
}

// moveOrRemove handles the records of the machines that aren't present. movedTo has the new IDs of those that live on.
func moveOrRemove(tx store.Tx, present map[machine.ID]bool, movedTo map[machine.ID]machine.ID) error {
	gone := map[machine.ID]machine.State{}
	err := states.Scan(tx, store.Range{}, func(id string, state machine.State) bool {
		if listed, _, _ := strings.Cut(id, behindCore); !present[machine.ID(listed)] {
			gone[machine.ID(id)] = state
		}
		return true
	})

	for id, former := range gone {
		err = errors.Join(err, states.Delete(tx, string(id)))
		listed, node, isBehindCore := strings.Cut(string(id), behindCore)
		to, livesOn := movedTo[machine.ID(listed)]
		if isBehindCore {
			to += behindCore + machine.ID(node)
		}
		if !strings.HasPrefix(listed, provisional) { // The new address may be another machine's, so the reading proves nothing good.
			former.Updates.At = time.Time{}
		}
		if livesOn {
			err = errors.Join(err, UpdateID(tx, to, func(s *machine.State) { s.Merge(former) }))
		}
	}

	return err
}
