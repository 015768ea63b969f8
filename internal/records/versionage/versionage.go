// Package versionage keeps since when each package version or patch has been running on the nodes of a cluster, and says for how long it
// was seen working there. A version's time begins with the first reading that finds it at work on a node whose turn has ended well.
//
// That time is computed, and never counted up. The store has when each version came, and each machine's outages and faults. Try derives
// the rest, for the present or for a run's time.
//
// An ALS patch counts only when all nodes that need it have it. If staging doesn't answer at a run's start, the time that was seen until
// its last answer decides.
package versionage

import (
	"cmp"
	"errors"
	"reflect"
	"regexp"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

var records = store.Bucket[record]{Name: clusterkeys.Running} // The key is cluster/kind.

// Kind chooses one of the two records of a cluster.
type Kind string

// The kinds. Patches belong to an ALS cluster as a whole, and its core stands for it.
const (
	Packages Kind = "packages"
	Patches  Kind = "patches"
)

// Node is the software of one node.
type Node struct {
	Name    string     `json:"name"`
	ID      machine.ID `json:"id"`
	Release string     `json:"release,omitempty"`
	// LastFault is when the newest fault of a service had begun, as far as that was known at the node's last reading.
	LastFault time.Time `json:"last_fault,omitzero"`
	// Stays has all that is installed, and what was replaced in the last month.
	Stays map[model.Software]Stay `json:"-"`
}

// Stay is the time of a version on a node.
type Stay struct {
	// Since is zero for what doesn't run yet, and Until for what is still installed.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// After is a time at which the node didn't have the version yet. The version hasn't caused the faults that had begun by then.
	After time.Time `json:"after,omitzero"`
	// Away is the time in which newer versions had its place, before they were taken back.
	Away machine.Spell `json:"away,omitzero"`
}

// Installation is what a run has just installed. The zero value belongs to any other reading.
type Installation struct {
	Versions []model.Software
	Began    time.Time
}

var ofKernel = regexp.MustCompile(`^(linux|proxmox-kernel|pve-kernel)-.*\d\.\d`)

// memory is how long a replaced version is remembered. That is as long as a request may wait for its time.
const memory = 32 * 24 * time.Hour

// Get returns the nodes of a cluster, as they were last read.
func Get(tx store.Tx, cluster string, kind Kind) ([]Node, error) {
	r, _, err := records.Get(tx, cluster+"/"+string(kind))
	return r.unpack(), err
}

// Forget removes one record of a cluster.
func Forget(tx store.Tx, cluster string, kind Kind) error {
	return records.Delete(tx, cluster+"/"+string(kind))
}

// See records a reading. A witness that wasn't read keeps its times, and a node that is no witness any more loses them.
func See(tx store.Tx, cluster string, kind Kind, witnesses []model.Witness, by Installation) error {
	stored, _, err := records.Get(tx, cluster+"/"+string(kind))
	suspects, unread := Suspects(tx, cluster)
	err = errors.Join(err, unread)
	before := stored.unpack()
	var after []Node

	for _, w := range witnesses {
		name := machine.Name{Cluster: cluster, Node: w.Node}
		id, unknown := machinestore.IDOf(tx, name)
		state, unread := machinestore.Get(tx, name)
		err = errors.Join(err, unknown, unread)
		settled := !state.Left.IsOut()
		if kind == Patches {
			settled, unread = isSettled(tx, cluster)
			err = errors.Join(err, unread)
		}

		n := Node{ID: id}
		if i := slices.IndexFunc(before, func(old Node) bool { return old.ID == id }); i >= 0 {
			n = before[i]
		}

		n.Name = w.Node
		if w.Runs != nil {
			n.see(w, by, func(one model.Software) bool { return settled && !suspects[one.String()] })
			n.LastFault = state.Services.LastFault()
		}

		after = append(after, n)
	}

	if packed := pack(after); err == nil && !reflect.DeepEqual(packed, stored) {
		return records.Put(tx, cluster+"/"+string(kind), packed)
	}
	return err
}

// see gives a node the software of a reading, and starts the time of what runs now and may count.
func (n *Node) see(w model.Witness, by Installation, mayCount func(model.Software) bool) {
	now := time.Now().UTC().Round(0)
	if n.Release != w.Release {
		n.Stays = nil
	}

	stays := map[model.Software]Stay{}
	installed := map[string]string{}
	for one, runs := range w.Runs {
		installed[one.Name] = one.Version
		stay, known := n.Stays[one]
		if !stay.Until.IsZero() && runs {
			stay.Away = machine.Spell{From: cmp.Or(stay.Away.From, stay.Until), Until: now}
			stay.Until = time.Time{}
		}

		if !known || !stay.Until.IsZero() || !machine.IsPlausible(stay.Since, now) {
			stay = Stay{After: cmp.Or(n.LastFault, machine.LongAgo)}
			if slices.Contains(by.Versions, one) {
				stay.After = by.Began
			}
		}

		if stay.Since.IsZero() && runs && mayCount(one) {
			stay.Since = now
		}

		stays[one] = stay
	}

	for one, stay := range n.Stays {
		// What is gone was taken back, and so was a version with an older one in its place. Only old kernels just go.
		has, isInstalled := installed[one.Name]
		wasReplaced := isInstalled && apt.CompareVersions(has, one.Version) > 0 || !isInstalled && ofKernel.MatchString(one.Name)
		if slices.Contains(by.Versions, model.Software{Name: one.Name, Version: has}) {
			stay.Until = cmp.Or(stay.Until, by.Began)
		}
		stay.Until = cmp.Or(stay.Until, now)
		if wasReplaced && !stay.Since.IsZero() && now.Sub(stay.Until) < memory {
			stays[one] = stay
		}
	}

	n.Release, n.Stays = w.Release, stays
}

// isSettled reports whether runs have left nothing undone that keeps the new patches of an ALS cluster from their work.
func isSettled(tx store.Tx, cluster string) (bool, error) {
	all, err := machinestore.States(tx, cluster)
	for _, s := range all {
		if s.Left.IsOut() || s.Left.Has(machine.OldCode) {
			return false, err
		}
	}
	return true, err
}

// Suspects returns the versions and patches with which a machine of a cluster has failed, as model.Software writes them.
func Suspects(tx store.Tx, cluster string) (map[string]bool, error) {
	all, err := machinestore.Suspects(tx)
	found := map[string]bool{}
	for _, item := range all[cluster] {
		for _, version := range item.Subjects {
			found[version] = true
		}
	}
	return found, err
}
