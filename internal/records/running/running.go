// Package running keeps since when each package version or patch has been running on the nodes of a cluster. A version's time begins
// with the first reading that finds it at work on a node whose turn has ended well, and ends when that node no longer has it.
package running

import (
	"errors"
	"reflect"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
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
	// Since has all that is installed. The time is zero for what doesn't run yet.
	Since map[model.Software]time.Time `json:"-"`
}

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
func See(tx store.Tx, cluster string, kind Kind, witnesses []model.Witness) error {
	stored, _, err := records.Get(tx, cluster+"/"+string(kind))
	suspects, unread := Suspects(tx, cluster)
	err = errors.Join(err, unread)
	before := stored.unpack()
	now := time.Now().UTC().Round(0)
	var after []Node
	for _, w := range witnesses {
		name := machine.Name{Cluster: cluster, Node: w.Node}
		id, unknown := machinestore.IDOf(tx, name)
		settled, unread := isSettled(tx, name, kind)
		err = errors.Join(err, unknown, unread)
		n := Node{ID: id}
		if i := slices.IndexFunc(before, func(old Node) bool { return old.ID == id }); i >= 0 {
			n = before[i]
		}
		n.Name = w.Node
		if w.Runs != nil {
			n.see(w, now, func(one model.Software) bool { return settled && !suspects[one.String()] })
		}
		after = append(after, n)
	}
	if packed := pack(after); err == nil && !reflect.DeepEqual(packed, stored) {
		return records.Put(tx, cluster+"/"+string(kind), packed)
	}
	return err
}

// see gives a node the software of a reading, and starts the time of what runs now and may count.
func (n *Node) see(w model.Witness, now time.Time, mayCount func(model.Software) bool) {
	since := map[model.Software]time.Time{}
	for one, runs := range w.Runs {
		switch was := n.Since[one]; {
		case !was.IsZero() && machine.IsPlausible(was, now) && n.Release == w.Release:
			since[one] = was
		case runs && mayCount(one):
			since[one] = now
		default:
			since[one] = time.Time{}
		}
	}
	n.Release, n.Since = w.Release, since
}

// isSettled reports whether runs have left nothing undone that keeps new software from its work.
func isSettled(tx store.Tx, name machine.Name, kind Kind) (bool, error) {
	if kind == Packages {
		s, err := machinestore.Get(tx, name)
		return !s.Left.IsOut(), err
	}
	all, err := machinestore.States(tx, name.Cluster)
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
