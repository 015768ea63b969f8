// Package machinestore keeps the state of each machine, and finds it under each of the machine's names. Its functions take a
// transaction, so that a state changes together with the step or the reading that changes it.
package machinestore

import (
	"errors"
	"maps"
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

// behindCore is the middle of the ID of an ALS node other than the core: the core's ID, behindCore, and the node's name. The config
// doesn't list those nodes, so they have no IDs of their own.
const behindCore = " node "

// provisional begins the ID of a name that Register hasn't seen.
const provisional = "unregistered "

// keyOf returns the key of a machine's name in the bucket names.
func keyOf(name machine.Name) string { return name.Cluster + "/" + name.Node }

// nameOf is the reverse of keyOf.
func nameOf(key string) machine.Name {
	cluster, node, _ := strings.Cut(key, "/")
	return machine.Name{Cluster: cluster, Node: node}
}

// Of returns, by node, the records of a cluster's machines that still need something, such as a reboot or the end of a drain.
func Of(tx store.Tx, cluster string) (map[string]machine.Record, error) {
	machines, err := States(tx, cluster)
	return machines.Records(), err
}

// States returns the states of a cluster's machines, by node. The waiting updates in each state are completed with the changelogs
// that arrived since the machine's last reading. The states that were read are returned along with an error.
func States(tx store.Tx, cluster string) (machine.Cluster, error) {
	machines, err := storedStates(tx, cluster)
	errs := []error{err}

	changelogs := map[changelog.Span]changelog.Fixes{} // Many machines wait for the same updates, so each changelog is read once.
	for node, state := range machines {
		for _, update := range state.Updates.Pending {
			if _, isRead := changelogs[update.Span]; !isRead {
				fixes, err := changelogstore.Get(tx, update.Span)
				changelogs[update.Span] = fixes
				errs = append(errs, err)
			}
		}
		machines[node] = state.WithChangelogs(changelogs)
	}

	return machines, errors.Join(errs...)
}

// storedStates returns the states of a cluster's machines as they are stored, by node. The config names only the main node of an ALS
// cluster, its core. The other nodes have IDs that begin with the core's, and are found by that prefix.
func storedStates(tx store.Tx, cluster string) (machine.Cluster, error) {
	ids, err := idsOf(tx, cluster+"/")
	if err != nil {
		return nil, err
	}

	machines := machine.Cluster{}
	for key, id := range ids {
		state, isStored, err := states.Get(tx, string(id))
		if err != nil {
			return nil, err
		}
		if isStored {
			machines[strings.TrimPrefix(key, cluster+"/")] = state
		}
	}

	core, isALS := ids[keyOf(machine.Name{Cluster: cluster, Node: kato.Core})]
	if !isALS {
		return machines, nil
	}

	prefix := string(core) + behindCore
	err = states.Scan(tx, store.Range{Prefix: prefix}, func(id string, state machine.State) bool {
		machines[strings.TrimPrefix(id, prefix)] = state
		return true
	})
	return machines, err
}

// idsOf returns the ID of the machine for each registered name whose key has a prefix, by that key.
func idsOf(tx store.Tx, prefix string) (map[string]machine.ID, error) {
	ids := map[string]machine.ID{}
	err := names.Scan(tx, store.Range{Prefix: prefix}, func(key string, id machine.ID) bool {
		ids[key] = id
		return true
	})
	return ids, err
}

// IDOf returns the ID of the machine that a name stands for.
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
	state, _, err := states.Get(tx, string(id))
	return state, err
}

// Update changes the state of the machine that has a name, and stores the name if it is new. It writes the state only if change made
// a difference. It compares with a shallow copy, so change must replace a slice or a map, and not edit it.
func Update(tx store.Tx, name machine.Name, change func(*machine.State)) error {
	id, isKnown, err := lookUp(tx, name)
	if err != nil {
		return err
	}

	if !isKnown {
		if err := names.Put(tx, keyOf(name), id); err != nil {
			return err
		}
	}
	return UpdateID(tx, id, change)
}

// UpdateID changes the state of the machine with an ID, and writes it only if change made a difference. It compares with a shallow
// copy, so change must replace a slice or a map, and not edit it.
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

// CloseAll closes the open items, such as a drain, for which isOver is true, on all machines. It reports whether there were any.
func CloseAll(tx store.Tx, isOver func(machine.Item) bool) (closedAny bool, err error) {
	var ids []machine.ID
	if err := states.Scan(tx, store.Range{}, func(id string, state machine.State) bool {
		if slices.ContainsFunc(state.Left.Items, isOver) {
			ids = append(ids, machine.ID(id))
		}
		return true
	}); err != nil {
		return false, err
	}

	for _, id := range ids {
		if err := UpdateID(tx, id, func(state *machine.State) { state.Left.CloseIf(isOver) }); err != nil {
			return false, err
		}
	}

	return len(ids) > 0, nil
}

// lookUp returns the ID of the machine that a cluster and node name stand for. The config lists only the main node of an ALS cluster,
// its core, so the ID of any other ALS node is derived from the core's. Any other name that Register hasn't seen gets a provisional ID,
// and isKnown is false. That happens in a migration, which has no config. The next Register moves the record to its machine.
func lookUp(tx store.Tx, name machine.Name) (id machine.ID, isKnown bool, err error) {
	id, isKnown, err = names.Get(tx, keyOf(name))
	if err != nil || isKnown {
		return id, isKnown, err
	}

	core, isALS, err := names.Get(tx, keyOf(machine.Name{Cluster: name.Cluster, Node: kato.Core}))
	if err != nil {
		return "", false, err
	}
	if isALS && kato.IsIP(name.Node) {
		return core + behindCore + machine.ID(name.Node), true, nil
	}
	return machine.ID(provisional + keyOf(name)), false, nil
}

// Register stores which machine each name of the config stands for: each plain host, and the main node of each ALS cluster. If a name
// got a new address and the old address is no longer in the config, the machine's state, such as a pending reboot, follows the name.
// The records of other machines that are no longer in the config are removed.
func Register(tx store.Tx, config map[machine.Name]machine.ID) error {
	registered, err := idsOf(tx, "")
	if err != nil {
		return err
	}

	// A stay is the period in which a name stood for one machine.
	if err := recordStays(tx, registered, config); err != nil {
		return err
	}
	if err := followFailedHosts(tx, registered, config); err != nil {
		return err
	}

	movedTo, err := replaceNames(tx, registered, config)
	if err != nil {
		return err
	}

	present := map[machine.ID]bool{}
	for _, id := range config {
		present[id] = true
	}
	return moveOrRemove(tx, present, movedTo)
}

// replaceNames makes the stored names equal to those of the config. registered contains the IDs that were stored so far, by key.
// The result maps the old ID of each name that now stands for another machine to the new ID.
func replaceNames(tx store.Tx, registered map[string]machine.ID, config map[machine.Name]machine.ID) (map[machine.ID]machine.ID, error) {
	movedTo := map[machine.ID]machine.ID{}
	obsolete := maps.Clone(registered)
	for name, id := range config {
		key := keyOf(name)
		delete(obsolete, key)

		oldID, wasRegistered := registered[key]
		if oldID == id {
			continue
		}
		if wasRegistered {
			movedTo[oldID] = id
		}
		if err := names.Put(tx, key, id); err != nil {
			return nil, err
		}
	}

	for key, oldID := range obsolete {
		// The config doesn't list this ALS node. It had a provisional ID, and now gets one derived from its cluster's main node.
		name := nameOf(key)
		core, isALS := config[machine.Name{Cluster: name.Cluster, Node: kato.Core}]
		if isALS && kato.IsIP(name.Node) {
			movedTo[oldID] = core + behindCore + machine.ID(name.Node)
		}

		if err := names.Delete(tx, key); err != nil {
			return nil, err
		}
	}

	return movedTo, nil
}

// moveOrRemove removes the states of the machines whose IDs aren't present in the config. If movedTo contains a new ID for such a
// machine, its state is merged into the state with that ID. The nodes of an ALS cluster follow its main node, the core.
func moveOrRemove(tx store.Tx, present map[machine.ID]bool, movedTo map[machine.ID]machine.ID) error {
	gone := map[machine.ID]machine.State{}
	if err := states.Scan(tx, store.Range{}, func(id string, state machine.State) bool {
		// The ID of an ALS node begins with that of its core, which is what the config lists.
		configID, _, _ := strings.Cut(id, behindCore)
		if !present[machine.ID(configID)] {
			gone[machine.ID(id)] = state
		}
		return true
	}); err != nil {
		return err
	}

	for id, former := range gone {
		if err := states.Delete(tx, string(id)); err != nil {
			return err
		}

		configID, node, isBehindCore := strings.Cut(string(id), behindCore)
		newID, hasMoved := movedTo[machine.ID(configID)]
		if !hasMoved {
			continue
		}
		if isBehindCore {
			newID += behindCore + machine.ID(node)
		}

		// The new address may belong to another machine, so the old reading of updates can't prove that the machine is up to date.
		if !strings.HasPrefix(configID, provisional) {
			former.Updates.At = time.Time{}
		}
		if err := UpdateID(tx, newID, func(state *machine.State) { state.Merge(former) }); err != nil {
			return err
		}
	}

	return nil
}
