// Package machine says what a machine is, and what it still needs. A machine may have several names in the config, and has one
// State, with what runs left there and what readings found. State.Record derives the open items from that state.
// The package is pure: package machinestore stores the states.
//
// Cluster.Items makes a cluster's open items from its present nodes and their states, to which the changelogs were applied. An item whose
// run is still open is work in progress, and plans ignore it. Package failedhost derives the rollback plan from a failed host's items.
package machine

import (
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
)

// ID identifies a machine by its address, its port and its bastions.
type ID string

// Name is one name of a machine: a node of a cluster. The core of an ALS cluster has the node name "core".
type Name struct {
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
}

// Kind is the kind of an open item.
type Kind string

// The kinds of open item.
const (
	Drained       Kind = "drained"    // The machine is out of service until the undrain steps have succeeded.
	Unfinished    Kind = "unfinished" // A change began on the machine, and didn't end with a healthy machine.
	FailedService Kind = "service"    // A lasting service failed that alsbot saw running before.
	LeftOut       Kind = "left_out"   // A rolling procedure skipped the machine.
	LeakingPin    Kind = "pin"        // apt would install a version that alsbot's pins should keep out.
	Suspect       Kind = "suspect"    // The machine failed after it got some versions or patches. This is an item of its cluster.
	NeedsReboot   Kind = "reboot"
	OldCode       Kind = "old_code" // Services or ALS roles run code that an update replaced.
	Updates       Kind = "updates"  // Security updates are waiting.
)

// Kinds lists the kinds of open item, the most urgent first.
var Kinds = []Kind{Drained, Unfinished, FailedService, LeftOut, LeakingPin, Suspect, NeedsReboot, OldCode, Updates}

// Item is something that a machine still needs.
type Item struct {
	Kind  Kind      `json:"kind"`
	Since time.Time `json:"since"`
	// Run is the last run that left the item open, and Command is what that run did, without its cluster, time and reason.
	// Both are empty if a reading found the item. While that run is open, it is still working on the machine.
	Run     string `json:"run,omitempty"`
	Command string `json:"command,omitempty"`
	// Procedure is the name of the procedure that Command runs, or "" for one of alsbot's own commands.
	Procedure string `json:"procedure,omitempty"`
	// OfRepair is true if the run was to put back what an automatic undo had taken off.
	OfRepair bool `json:"of_repair,omitempty"`
	// Repair is the command that a machine needs next, if the run left it out of service with other images of its stacks.
	Repair string `json:"repair,omitempty"`
	// CatchUp is the command with which that procedure last succeeded on other hosts, if this machine missed that run.
	CatchUp string `json:"catch_up,omitempty"`
	// Pending is true if the run's plan promised a machine without this item. A retry can't succeed while such an item is open.
	Pending bool `json:"owed,omitempty"`
	// WasUnhealthy is true if the machine was already unhealthy when it was drained, so somebody else may have taken it out.
	WasUnhealthy bool `json:"was_unwell,omitempty"`
	// Subjects contains the packages, services or roles that the item is about. A container has the suffix ".container", and a
	// site ".site".
	Subjects []string `json:"subjects,omitempty"`
	// Status is the HTTP status with which all failed sites answer, or 0.
	Status int `json:"status,omitempty"`
	// Looping is true if the failed services all keep restarting.
	Looping bool `json:"looping,omitempty"`
	// ALS is set if the item is about ALS roles. Package leftroles opens and closes those items.
	ALS *ALS `json:"als,omitempty"`
	// BootID is the boot ID with which the machine needed its reboot, if that is known.
	BootID string `json:"boot_id,omitempty"`
	// Futile is true if a reboot didn't help: the machine still needs one. alsbot orders no further reboot for the same Subjects.
	Futile bool `json:"futile,omitempty"`
	// Blockers contains the services and mounts because of which `os patch` left the reboot out: they wouldn't have come back.
	Blockers []string `json:"blockers,omitempty"`
	// Unread is true if it isn't certain that the machine lacks security updates: Run left it out, and nothing read its updates since.
	Unread bool `json:"unread,omitempty"`
	// Unchecked is true if an update is suspect only because its run ended before the machine had passed.
	Unchecked bool `json:"unchecked,omitempty"`
	// Remedy says what ends the old code of services. It is empty if `os patch` restarts at least one of them.
	Remedy Remedy `json:"remedy,omitempty"`
}

// Record is what a machine still needs. A machine without open items has the zero Record.
type Record struct {
	// Items is sorted with the most urgent item first. Each unfinished command or procedure has its own item, and so has each run that
	// left ALS roles, and each cluster that drained the machine. The other kinds occur once.
	Items []Item `json:"items,omitempty"`
	// Fixes contains the clocks of the security fixes that don't run yet, the oldest first.
	Fixes []Fix `json:"fixes,omitempty"`
	// Baseline is what the machine ran before a change that is unfinished. It ends when the machine passes a turn's checks, when a
	// person accepts the machine as it is, or with the last unfinished change.
	Baseline *baseline.Baseline `json:"baseline,omitempty"`

	reboot RebootReading
}

// Find returns the first open item of a kind.
func (r Record) Find(kind Kind) (item Item, open bool) {
	for _, item := range r.Items {
		if item.Kind == kind {
			return item, true
		}
	}
	return Item{}, false
}

// Has reports whether an item of a kind is open.
func (r Record) Has(kind Kind) bool {
	_, open := r.Find(kind)
	return open
}

// Open adds something that the machine still needs, such as a reboot, and keeps the most urgent item first. If the record already has
// that item, it is replaced and keeps its age.
func (r *Record) Open(item Item) {
	r.Items = slices.Clone(r.Items)
	for i, old := range r.Items {
		if item.replaces(old) {
			item.Since = old.Since
			r.Items[i] = item
			return
		}
	}

	r.Items = append(r.Items, item)
	slices.SortStableFunc(r.Items, func(a, b Item) int { return slices.Index(Kinds, a.Kind) - slices.Index(Kinds, b.Kind) })
}

// Close removes all items of a kind.
func (r *Record) Close(kind Kind) {
	r.CloseIf(func(item Item) bool { return item.Kind == kind })
}

// CloseIf removes the items for which isOver is true. The record's baseline ends with its last unfinished change.
func (r *Record) CloseIf(isOver func(Item) bool) {
	r.Items = slices.DeleteFunc(slices.Clone(r.Items), isOver)
	if !r.Has(Unfinished) {
		r.Baseline = nil
	}
}

// SeeReboot changes the record as State.SeeReboot changes the state behind it. A plan uses this for a reading that isn't stored yet.
func (r *Record) SeeReboot(seen RebootNeed, at time.Time) {
	r.reboot = r.reboot.after(seen, at)
	r.Close(NeedsReboot)
	if r.reboot.Need == Needed {
		r.Open(r.reboot.item())
	}
}

// ClusterItem is an unfinished change that belongs to a whole cluster, such as a failed restore, or a suspect update.
type ClusterItem struct {
	Item
	// FailedHost is the node that failed with a suspect update. The item stays if that node leaves the cluster.
	FailedHost string `json:"victim,omitempty"`
	// Machine is set while the failed host has no name in the config. The item follows that machine if it returns.
	Machine ID    `json:"machine,omitempty"`
	Blame   Blame `json:"blame,omitzero"`
	// Operation, Target and Source say which later success ends the item. Target is "" for the whole cluster, and Source
	// identifies the data of a run that replaces data.
	Operation string `json:"operation"`
	Target    string `json:"target,omitempty"`
	Source    string `json:"source,omitempty"`
	// Expires is when screens stop showing the item. Even then, the item keeps retention away from the backups that its run needs.
	Expires time.Time `json:"expires,omitzero"`
}

// replaces reports whether a new item, which is something that a machine needs, takes the place of an older one in its record.
// Most kinds, such as a reboot, occur once. ALS roles and drains have an item for each run. Unfinished or skipped work has an item for
// each command or procedure.
func (item Item) replaces(old Item) bool {
	isAboutRoles := item.ALS != nil
	wasAboutRoles := old.ALS != nil
	switch {
	case item.Kind != old.Kind, isAboutRoles != wasAboutRoles:
		return false
	case isAboutRoles:
		return item.Run == old.Run && item.ALS.Node == old.ALS.Node
	case item.Kind == Drained:
		return item.Run == old.Run
	case item.Kind == Unfinished, item.Kind == LeftOut:
		return item.Command == old.Command || item.IsOfProcedure(old.Procedure)
	}

	return true
}

// IsOfProcedure reports whether the named procedure left the item, with whichever arguments.
func (item Item) IsOfProcedure(name string) bool { return name != "" && item.Procedure == name }

// IsOldService reports whether an item is about old code in the services of the operating system, and not in ALS roles.
func (item Item) IsOldService() bool { return item.Kind == OldCode && item.ALS == nil }

// AwaitsRepair reports whether an item says that its machine hasn't passed its checks since a run changed its images.
func (item Item) AwaitsRepair() bool { return item.Kind == Unfinished && item.Repair != "" }
