package machinestore

import (
	"errors"
	"reflect"
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/patch/failedhost"
	"alsbot/store"
)

// This file keeps the items about suspect updates. They belong to the cluster of their victim.

// Suspects returns the items about suspect updates, by cluster.
func Suspects(tx store.Tx) (map[string][]machine.ClusterItem, error) {
	all := map[string][]machine.ClusterItem{}
	return all, ClusterItems.Scan(tx, store.Range{}, func(cluster string, items []machine.ClusterItem) bool {
		for _, item := range items {
			if item.Kind == machine.Suspect {
				all[cluster] = append(all[cluster], item)
			}
		}
		return true
	})
}

// SuspectsOf returns one cluster's items about suspect updates, the oldest first.
func SuspectsOf(tx store.Tx, cluster string) (failedhost.State, error) {
	items, _, err := ClusterItems.Get(tx, cluster)
	return slices.DeleteFunc(items, func(item machine.ClusterItem) bool { return item.Kind != machine.Suspect }), err
}

// HasSuspects reports whether updates are still suspect because of a run.
func HasSuspects(tx store.Tx, run string) (bool, error) {
	all, err := Suspects(tx)
	for _, items := range all {
		if slices.ContainsFunc(items, func(item machine.ClusterItem) bool { return item.Run == run || item.Blame.From == run }) {
			return true, err
		}
	}
	return false, err
}

// Apply records an event of a repair for one cluster.
func Apply(tx store.Tx, cluster string, e failedhost.Event) error {
	return update(tx, cluster, func(s failedhost.State) failedhost.State { return failedhost.Apply(s, e) })
}

// ApplyEverywhere records an event for all clusters.
func ApplyEverywhere(tx store.Tx, e failedhost.Event) error {
	all, err := Suspects(tx)
	for cluster := range all {
		err = errors.Join(err, Apply(tx, cluster, e))
	}
	return err
}

// update replaces a cluster's items about suspect updates. It writes nothing if they stay the same.
func update(tx store.Tx, cluster string, change func(failedhost.State) failedhost.State) error {
	all, _, err := ClusterItems.Get(tx, cluster)
	isOfOtherKind := func(item machine.ClusterItem) bool { return item.Kind != machine.Suspect }
	before := failedhost.State(slices.DeleteFunc(slices.Clone(all), isOfOtherKind))
	after := change(slices.Clone(before))
	if err != nil || reflect.DeepEqual(after, before) {
		return err
	}
	others := slices.DeleteFunc(all, func(item machine.ClusterItem) bool { return item.Kind == machine.Suspect })
	return ClusterItems.Put(tx, cluster, append(others, after...))
}

// ReviseSuspects changes the items about suspect updates, and closes those that have no version left. revise must replace a slice
// and not edit it.
func ReviseSuspects(tx store.Tx, revise func(cluster string, item *machine.ClusterItem)) error {
	all, err := Suspects(tx)
	for cluster := range all {
		err = errors.Join(err, update(tx, cluster, func(s failedhost.State) failedhost.State {
			for i := range s {
				revise(cluster, &s[i])
			}
			return slices.DeleteFunc(s, func(item machine.ClusterItem) bool { return len(item.Subjects) == 0 })
		}))
	}
	return err
}

// Current returns some items of a cluster with only the versions that a host has or is offered. The others stay held back, because
// a mirror may offer them again, but nobody is warned of them.
func Current(tx store.Tx, cluster string, items []machine.ClusterItem) (current []machine.ClusterItem, err error) {
	var seen map[string]bool
	for _, item := range items {
		onFailedHost := item.OnFailedHost()
		if item.Machine != "" {
			_, isListed, unread := lookUp(tx, machine.Name{Cluster: cluster, Node: item.FailedHost})
			err = errors.Join(err, unread)
			if !isListed { // The victim has left the config.
				onFailedHost = nil
			}
		}

		if len(onFailedHost) < len(item.Subjects) {
			if seen == nil {
				seen = map[string]bool{}
				err = errors.Join(err, addSeen(tx, seen))
			}
			failedHost, unread := Get(tx, machine.Name{Cluster: cluster, Node: item.FailedHost})
			err = errors.Join(err, unread)
			mayBeOffered := !failedHost.Updates.At.IsZero() && failedHost.Updates.At.Before(item.Blame.WithdrawnAt)
			item = failedhost.Only(item, func(version string) bool {
				return seen[version] || slices.Contains(onFailedHost, version) || mayBeOffered && slices.Contains(item.Blame.Withdrawn, version)
			})
		}

		if len(item.Subjects) > 0 {
			current = append(current, item)
		}
	}

	return current, err
}

// addSeen adds the suspect versions in the last reading of each machine.
func addSeen(tx store.Tx, seen map[string]bool) error {
	return states.Scan(tx, store.Range{}, func(_ string, s machine.State) bool {
		for _, version := range s.Updates.Suspects {
			seen[version] = true
		}
		return true
	})
}

// RollbackPlans returns the way back of each victim of a cluster that is out of service, by the victim's name as steps have it.
func RollbackPlans(tx store.Tx, cluster string) (map[string]machine.RollbackPlan, error) {
	cases, err := SuspectsOf(tx, cluster)
	offered := map[string][]string{}
	ways := cases.RollbackPlans(cluster, func(host string) bool {
		s, unread := Get(tx, machine.Name{Cluster: cluster, Node: host})
		err = errors.Join(err, unread)
		offered[host] = s.Updates.Offers.Versions()
		return s.Left.IsOut()
	})

	for host, w := range ways {
		ways[host] = cases.WithOffers(w, offered[host])
	}

	return ways, err
}

// followFailedHosts gives each item about packages the present name of its machine, also in another cluster. before has the IDs of the
// earlier config by their keys. If the machine has left, the item keeps the name, because the address may have changed.
func followFailedHosts(tx store.Tx, before map[string]machine.ID, config map[machine.Name]machine.ID) error {
	moved := map[string][]machine.ClusterItem{}
	err := ReviseSuspects(tx, func(cluster string, item *machine.ClusterItem) {
		name := machine.Name{Cluster: cluster, Node: item.FailedHost}
		if id, wasListed := before[keyOf(name)]; wasListed && item.IsAboutPackages() {
			item.Machine = id
		}

		if item.Machine == "" || config[name] == item.Machine {
			item.Machine = ""
			return
		}

		now, isListed := nameFor(item.Machine, cluster, config)
		if !isListed {
			return
		}

		item.FailedHost, item.Machine = now.Node, ""
		if now.Cluster != cluster {
			moved[now.Cluster] = append(moved[now.Cluster], *item)
			item.Subjects = nil
		}
	})

	for cluster, items := range moved {
		err = errors.Join(err, UpdateCluster(tx, cluster, func(machine.ClusterItem) bool { return false }, items...))
	}

	return err
}

// nameFor returns a name of a plain host, in a certain cluster if it has one there.
func nameFor(id machine.ID, cluster string, config map[machine.Name]machine.ID) (best machine.Name, found bool) {
	for name, other := range config {
		switch {
		case other != id || name.Node == kato.Core:
		case name.Cluster == cluster:
			return name, true
		case !found || keyOf(name) < keyOf(best):
			best, found = name, true
		}
	}
	return best, found
}
