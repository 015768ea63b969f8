// Package versionage keeps since when each package version or patch has been running on the nodes of a cluster, and says for how long it
// was seen working there. A version's time begins with the first reading that finds it running on a node whose turn ended well.
//
// That time is computed, and never counted up. The store contains when each version arrived, and each machine's outages and faults. Try
// derives the rest, for the present or for a run's time.
//
// An ALS patch counts only when all nodes that need it have it. If staging doesn't answer at a run's start, the time that was seen until
// its last answer decides.
package versionage

import (
	"cmp"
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

// The kinds. Patches belong to an ALS cluster as a whole, for which its core stands.
const (
	Packages Kind = "packages"
	Patches  Kind = "patches"
)

// Node is the software of one node.
type Node struct {
	Name    string     `json:"name"`
	ID      machine.ID `json:"id"`
	Release string     `json:"release,omitempty"`
	// LastFault is when the newest fault of a service began, as far as that was known at the node's last reading.
	LastFault time.Time `json:"last_fault,omitzero"`
	// Stays contains every version that is installed, and those that were replaced in the last month.
	Stays map[model.Software]Stay `json:"-"`
}

// Stay is the period that a version spent on a node.
type Stay struct {
	// Since is zero for a version that doesn't run yet, and Until is zero for a version that is still installed.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// After is a time at which the node didn't have the version yet. The version didn't cause the faults that began by then.
	After time.Time `json:"after,omitzero"`
	// Away is the period in which newer versions replaced this version, before they were undone.
	Away machine.Spell `json:"away,omitzero"`
}

// Installation is what a run just installed, and when it began to. It is the zero value for a reading that follows no installation.
type Installation struct {
	Versions []model.Software
	Began    time.Time
}

// kernelPackage matches the name of a package that belongs to one version of the kernel.
var kernelPackage = regexp.MustCompile(`^(linux|proxmox-kernel|pve-kernel)-.*\d\.\d`)

// rememberFor is how long a replaced version is remembered. That is as long as a request may wait for its time.
const rememberFor = 32 * 24 * time.Hour

// Get returns the nodes of a cluster, as they were last read.
func Get(tx store.Tx, cluster string, kind Kind) ([]Node, error) {
	stored, _, err := records.Get(tx, cluster+"/"+string(kind))
	if err != nil {
		return nil, err
	}
	return stored.unpack(), nil
}

// Forget removes a cluster's record of one kind.
func Forget(tx store.Tx, cluster string, kind Kind) error {
	return records.Delete(tx, cluster+"/"+string(kind))
}

// See records which software a check found on a cluster, so that alsbot knows for how long each version has run there. witnesses are
// the nodes whose software is tracked. A witness that wasn't read keeps its times, and a node that is no witness any more loses them.
// installation is what the same run just installed, if anything.
func See(tx store.Tx, cluster string, kind Kind, witnesses []model.Witness, installation Installation) error {
	key := cluster + "/" + string(kind)
	stored, _, err := records.Get(tx, key)
	if err != nil {
		return err
	}
	suspects, err := Suspects(tx, cluster)
	if err != nil {
		return err
	}

	before := stored.unpack()
	var after []Node
	for _, witness := range witnesses {
		name := machine.Name{Cluster: cluster, Node: witness.Node}
		id, err := machinestore.IDOf(tx, name)
		if err != nil {
			return err
		}
		state, err := machinestore.Get(tx, name)
		if err != nil {
			return err
		}

		// The time of a version doesn't start while a run's work on the machine is unfinished.
		isSettled := !state.Left.IsOut()
		if kind == Patches {
			if isSettled, err = isClusterSettled(tx, cluster); err != nil {
				return err
			}
		}

		node := nodeWithID(before, id)
		node.Name = witness.Node
		if witness.Runs != nil { // The witness was read.
			mayCount := func(software model.Software) bool { return isSettled && !suspects[software.String()] }
			node.see(witness, installation, mayCount)
			node.LastFault = state.Services.LastFault()
		}
		after = append(after, node)
	}

	packed := pack(after)
	if reflect.DeepEqual(packed, stored) {
		return nil
	}
	return records.Put(tx, key, packed)
}

// nodeWithID returns the node of a machine, or a new node for that machine if the list contains none.
func nodeWithID(nodes []Node, id machine.ID) Node {
	for _, node := range nodes {
		if node.ID == id {
			return node
		}
	}
	return Node{ID: id}
}

// see updates the node's record of which versions it has had, and for which periods (stays), with what a check found there: witness.
// It starts the time of each version that runs now, and for which mayCount is true. installation is what the same run just installed.
func (n *Node) see(witness model.Witness, installation Installation, mayCount func(model.Software) bool) {
	now := time.Now().UTC().Round(0)
	if n.Release != witness.Release { // Tests on another release of the operating system don't count.
		n.Stays = nil
	}

	stays := map[model.Software]Stay{}
	installed := map[string]string{} // This contains each package's version by its name.
	for software, isRunning := range witness.Runs {
		installed[software.Name] = software.Version

		stay := n.stayOfInstalled(software, isRunning, installation, now)
		if stay.Since.IsZero() && isRunning && mayCount(software) {
			stay.Since = now
		}
		stays[software] = stay
	}

	// A version that an upgrade replaced is remembered for a while, because its test still counts.
	for software, stay := range n.Stays {
		if !wasUpgraded(software, installed) || stay.Since.IsZero() {
			continue
		}

		successor := model.Software{Name: software.Name, Version: installed[software.Name]}
		if slices.Contains(installation.Versions, successor) {
			stay.Until = cmp.Or(stay.Until, installation.Began)
		}
		stay.Until = cmp.Or(stay.Until, now)

		if now.Sub(stay.Until) < rememberFor {
			stays[software] = stay
		}
	}

	n.Release = witness.Release
	n.Stays = stays
}

// stayOfInstalled returns the period on this node, the stay, of a version that a check found installed. It continues the version's
// earlier stay if it can, and otherwise returns a new stay whose time hasn't started. installation is what the same run just installed.
func (n *Node) stayOfInstalled(software model.Software, isRunning bool, installation Installation, now time.Time) Stay {
	stay, isKnown := n.Stays[software]

	// A replaced version that runs again was brought back by an undo. Its stay continues after a gap.
	if !stay.Until.IsZero() && isRunning {
		stay.Away = machine.Spell{From: cmp.Or(stay.Away.From, stay.Until), Until: now}
		stay.Until = time.Time{}
	}

	continues := isKnown && stay.Until.IsZero() && machine.IsPlausible(stay.Since, now)
	if continues {
		return stay
	}

	// After is a time at which the node didn't have the version yet, so that earlier faults aren't held against it.
	if slices.Contains(installation.Versions, software) {
		return Stay{After: installation.Began}
	}
	return Stay{After: cmp.Or(n.LastFault, machine.LongAgo)}
}

// wasUpgraded reports whether a version left a node because a newer one replaced it. installed contains the node's present version of
// each package. A package that is gone, or has an older version now, was undone. Only the packages of old kernels simply go.
func wasUpgraded(software model.Software, installed map[string]string) bool {
	version, isInstalled := installed[software.Name]
	if !isInstalled {
		return kernelPackage.MatchString(software.Name)
	}
	return apt.CompareVersions(version, software.Version) > 0
}

// isClusterSettled reports whether the new patches of an ALS cluster can be working: no run left one of its machines out of service,
// or with roles that still need a restart to load a patch.
func isClusterSettled(tx store.Tx, cluster string) (bool, error) {
	machines, err := machinestore.States(tx, cluster)
	if err != nil {
		return false, err
	}

	for _, state := range machines {
		if state.Left.IsOut() || state.Left.Has(machine.OldCode) {
			return false, nil
		}
	}
	return true, nil
}

// Suspects returns the set of versions and patches with which a machine of a cluster failed, as model.Software writes them.
func Suspects(tx store.Tx, cluster string) (map[string]bool, error) {
	itemsOf, err := machinestore.Suspects(tx)
	if err != nil {
		return nil, err
	}

	suspects := map[string]bool{}
	for _, item := range itemsOf[cluster] {
		for _, version := range item.Subjects {
			suspects[version] = true
		}
	}
	return suspects, nil
}
