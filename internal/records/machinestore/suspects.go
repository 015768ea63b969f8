package machinestore

import (
	"reflect"
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/patch/failedhost"
	"alsbot/store"
)

// This file keeps the items about suspect updates. Each belongs to the cluster of the host that failed with the update.

// Suspects returns, by cluster, the records of package versions that are suspect because a host failed with them.
func Suspects(tx store.Tx) (map[string][]machine.ClusterItem, error) {
	itemsOf := map[string][]machine.ClusterItem{}
	err := ClusterItems.Scan(tx, store.Range{}, func(cluster string, items []machine.ClusterItem) bool {
		for _, item := range items {
			if item.Kind == machine.Suspect {
				itemsOf[cluster] = append(itemsOf[cluster], item)
			}
		}
		return true
	})
	return itemsOf, err
}

// SuspectsOf returns one cluster's records of package versions that are suspect because a host failed with them, the oldest first.
func SuspectsOf(tx store.Tx, cluster string) (failedhost.State, error) {
	items, _, err := ClusterItems.Get(tx, cluster)
	if err != nil {
		return nil, err
	}

	isOfOtherKind := func(item machine.ClusterItem) bool { return item.Kind != machine.Suspect }
	return slices.DeleteFunc(items, isOfOtherKind), nil
}

// HasSuspects reports whether package versions are still suspect because a host failed with them in a run, or got them from that run.
// With an error, the answer covers the records that were read.
func HasSuspects(tx store.Tx, run string) (bool, error) {
	itemsOf, err := Suspects(tx)
	for _, items := range itemsOf {
		for _, item := range items {
			if item.Run == run || item.Blame.From == run {
				return true, err
			}
		}
	}
	return false, err
}

// Apply changes one cluster's items about suspect updates by an event, such as a failure or an undo.
func Apply(tx store.Tx, cluster string, event failedhost.Event) error {
	return updateSuspects(tx, cluster, func(state failedhost.State) failedhost.State { return failedhost.Apply(state, event) })
}

// ApplyEverywhere applies an event to the records of suspect package versions in all clusters. For example, a host that works with
// a version may clear it of a suspicion that arose in another cluster.
func ApplyEverywhere(tx store.Tx, event failedhost.Event) error {
	itemsOf, err := Suspects(tx)
	if err != nil {
		return err
	}

	for cluster := range itemsOf {
		if err := Apply(tx, cluster, event); err != nil {
			return err
		}
	}
	return nil
}

// updateSuspects replaces a cluster's records of suspect package versions, with which a host failed, by what change returns.
// It writes nothing if they stay the same.
func updateSuspects(tx store.Tx, cluster string, change func(failedhost.State) failedhost.State) error {
	before, err := SuspectsOf(tx, cluster)
	if err != nil {
		return err
	}

	after := change(slices.Clone(before))
	if reflect.DeepEqual(after, before) {
		return nil
	}

	// The same record contains the cluster's items of other kinds, which stay.
	items, _, err := ClusterItems.Get(tx, cluster)
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(items, func(item machine.ClusterItem) bool { return item.Kind == machine.Suspect })
	return ClusterItems.Put(tx, cluster, append(others, after...))
}

// ReviseSuspects lets revise change each record of package versions with which a host failed, in all clusters. It closes the records
// that have no version left in Subjects. A change is detected by comparing with a shallow copy, so revise must replace a slice and
// not edit it.
func ReviseSuspects(tx store.Tx, revise func(cluster string, item *machine.ClusterItem)) error {
	itemsOf, err := Suspects(tx)
	if err != nil {
		return err
	}

	for cluster := range itemsOf {
		if err := updateSuspects(tx, cluster, func(items failedhost.State) failedhost.State {
			for i := range items {
				revise(cluster, &items[i])
			}
			return slices.DeleteFunc(items, func(item machine.ClusterItem) bool { return len(item.Subjects) == 0 })
		}); err != nil {
			return err
		}
	}
	return nil
}

// Current returns the suspect package versions that people should still be warned of. Each item lists the versions with which one host
// failed. Current keeps those that some host has installed or is offered by apt, and drops an item without such a version.
// The other versions stay held back, because a mirror may offer them again.
func Current(tx store.Tx, cluster string, items []machine.ClusterItem) (current []machine.ClusterItem, err error) {
	var seen map[string]bool // Filling it reads all machines, so that happens only when it is needed.
	for _, item := range items {
		onFailedHost, err := versionsOnFailedHost(tx, cluster, item)
		if err != nil {
			return nil, err
		}

		// Subjects lists the item's versions. Some of them are no longer on the failed host.
		if len(onFailedHost) < len(item.Subjects) {
			if seen == nil {
				if seen, err = suspectsInReadings(tx); err != nil {
					return nil, err
				}
			}
			if item, err = withCurrentVersions(tx, cluster, item, onFailedHost, seen); err != nil {
				return nil, err
			}
		}

		if len(item.Subjects) > 0 {
			current = append(current, item)
		}
	}

	return current, nil
}

// versionsOnFailedHost returns the suspect package versions that are still installed on the host that failed with them, which item
// names. It returns none if that host was removed from the config.
func versionsOnFailedHost(tx store.Tx, cluster string, item machine.ClusterItem) ([]string, error) {
	if item.Machine == "" { // Machine is set only while the config lacks the host's machine.
		return item.OnFailedHost(), nil
	}

	_, isListed, err := lookUp(tx, machine.Name{Cluster: cluster, Node: item.FailedHost})
	if err != nil || !isListed {
		return nil, err
	}
	return item.OnFailedHost(), nil
}

// withCurrentVersions reduces the record of a failed host's suspect package versions to those that still matter. They are on that host
// (onFailedHost), were in the last check of any machine's updates (seen), or may be offered to the failed host again.
func withCurrentVersions(tx store.Tx, cluster string, item machine.ClusterItem, onFailedHost []string,
	seen map[string]bool) (machine.ClusterItem, error) {
	state, err := Get(tx, machine.Name{Cluster: cluster, Node: item.FailedHost})
	if err != nil {
		return item, err
	}

	// A withdrawn version was undone or downgraded. A check from before that can't show whether apt offers the version again.
	isReadingStale := !state.Updates.At.IsZero() && state.Updates.At.Before(item.Blame.WithdrawnAt)
	return failedhost.Only(item, func(version string) bool {
		mayBeOffered := isReadingStale && slices.Contains(item.Blame.Withdrawn, version)
		return seen[version] || slices.Contains(onFailedHost, version) || mayBeOffered
	}), nil
}

// suspectsInReadings returns the package versions that are suspected of breaking hosts, and that the last check of any machine's updates
// found. The set is never nil.
func suspectsInReadings(tx store.Tx) (map[string]bool, error) {
	seen := map[string]bool{}
	err := states.Scan(tx, store.Range{}, func(_ string, state machine.State) bool {
		for _, version := range state.Updates.Suspects {
			seen[version] = true
		}
		return true
	})
	return seen, err
}

// RollbackPlans returns how to repair each host of a cluster that failed with an update and is still out of service, for example by an
// undo. The keys are the hosts' names as steps use them.
func RollbackPlans(tx store.Tx, cluster string) (map[string]machine.RollbackPlan, error) {
	cases, err := SuspectsOf(tx, cluster)
	if err != nil {
		return nil, err
	}

	var readErr error
	offeredTo := map[string][]string{}
	isOutOfService := func(host string) bool {
		state, err := Get(tx, machine.Name{Cluster: cluster, Node: host})
		if err != nil {
			readErr = err
			return false
		}
		offeredTo[host] = state.Updates.Offers.Versions()
		return state.Left.IsOut()
	}

	plans := cases.RollbackPlans(cluster, isOutOfService)
	if readErr != nil {
		return nil, readErr
	}

	// Each plan also considers the versions that apt now offers to its host.
	for host, plan := range plans {
		plans[host] = cases.WithOffers(plan, offeredTo[host])
	}
	return plans, nil
}

// followFailedHosts keeps the records of suspect package versions attached to their failed hosts when the config changes. Each record
// gets its host's new name, and moves if the host is in another cluster now. registered contains the IDs of the earlier config by their
// keys. If the new config lacks the machine, the record keeps the name, because only the address may have changed. It then keeps the
// machine's ID in Machine too.
func followFailedHosts(tx store.Tx, registered map[string]machine.ID, config map[machine.Name]machine.ID) error {
	movedTo := map[string][]machine.ClusterItem{}
	if err := ReviseSuspects(tx, func(cluster string, item *machine.ClusterItem) {
		oldName := machine.Name{Cluster: cluster, Node: item.FailedHost}
		if id, wasListed := registered[keyOf(oldName)]; wasListed && item.IsAboutPackages() {
			item.Machine = id
		}

		if item.Machine == "" || config[oldName] == item.Machine { // There is nothing to follow.
			item.Machine = ""
			return
		}

		newName, isListed := nameFor(item.Machine, cluster, config)
		if !isListed {
			return
		}

		item.FailedHost = newName.Node
		item.Machine = ""
		if newName.Cluster != cluster {
			movedTo[newName.Cluster] = append(movedTo[newName.Cluster], *item)
			item.Subjects = nil // ReviseSuspects closes an item without versions.
		}
	}); err != nil {
		return err
	}

	closeNone := func(machine.ClusterItem) bool { return false }
	for cluster, items := range movedTo {
		if err := UpdateCluster(tx, cluster, closeNone, items...); err != nil {
			return err
		}
	}

	return nil
}

// nameFor returns a name that a config gives to a machine as a plain host. It prefers a name in the given cluster, and otherwise
// takes the first name in alphabetical order.
func nameFor(id machine.ID, cluster string, config map[machine.Name]machine.ID) (best machine.Name, found bool) {
	for name, otherID := range config {
		if otherID != id || name.Node == kato.Core {
			continue
		}

		if name.Cluster == cluster {
			return name, true
		}
		if !found || keyOf(name) < keyOf(best) {
			best, found = name, true
		}
	}
	return best, found
}
