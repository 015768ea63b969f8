package report

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/patch/apt"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/records/versionage"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file keeps which patches and package versions each cluster has, and since when. The record outlives the runs.

// inventories has two records for each cluster. The key is cluster/patches or cluster/packages.
var inventories = store.Bucket[inventory]{Name: clusterkeys.Inventories}

type inventory struct {
	Core    []string  `json:"core,omitempty"`
	At      time.Time `json:"at"` // At is the time of the newest reading that has changed the record.
	Entries []entry   `json:"entries,omitempty"`
}

// entry says that a cluster has a patch or a package version, or that it lacks a patch.
type entry struct {
	model.Software
	Since time.Time `json:"since"`
	// Run is the run that has installed or reverted it. Without a run, Since is when alsbot first saw this state.
	Run     string `json:"run,omitempty"`
	Partly  bool   `json:"partly,omitempty"` // Only some nodes are known to have it.
	Missing bool   `json:"missing,omitempty"`
}

// These are the values of the argument packages, which chooses one of the two records of a cluster.
const (
	ofPatches  = false
	ofPackages = true
)

func inventoryKey(cluster string, packages bool) string {
	if packages {
		return cluster + "/packages"
	}
	return cluster + "/patches"
}

// readInventory returns a record of a cluster. It is empty if the cluster's name has since been given to other machines.
func readInventory(tx store.Tx, cluster string, packages bool) (inventory, error) {
	inv, _, err := inventories.Get(tx, inventoryKey(cluster, packages))
	core, unknown := runs.Core(tx, cluster)
	if !runs.SameCore(inv.Core, core) {
		inv = inventory{}
	}
	inv.Core = core
	return inv, errors.Join(err, unknown)
}

// RecordInstalled is the EndHook that records which patches and packages a run has installed, reverted or seen.
func RecordInstalled(tx store.Tx, r *runs.Run) error {
	isProcedure := r.Request.Definition != ""
	if r.Plan == nil || r.Started.IsZero() || isProcedure {
		return nil
	}

	if op := ops.OperationOf(r.Request); r.Effect != model.Read && strings.HasPrefix(op.Name, "upgrade ") {
		// The new release has other patches.
		return errors.Join(inventories.Delete(tx, inventoryKey(r.Request.Cluster, ofPatches)),
			versionage.Forget(tx, r.Request.Cluster, versionage.Patches))
	}

	var d model.Data
	if r.Verdict != nil {
		d = r.Verdict.Data
	}
	if r.Request.Action().Patches == model.RevertsPatches && d.PatchInventory == nil {
		d.PatchInventory = &model.Inventory{Missing: ops.SoftwareOf(*r.Plan)} // Nobody knows whether the patches are still there.
	}

	if seen := d.PatchInventory; seen != nil && r.Cluster.Generation == model.ALS10 && r.Request.Has("only-this-node") {
		// This kato's list may be true only of the node on which it ran.
		planned := ops.SoftwareOf(*r.Plan)
		here := slices.DeleteFunc(planned, func(one model.Software) bool { return !slices.Contains(seen.Installed, one) })
		d.PatchInventory = &model.Inventory{Partly: here, Missing: seen.Missing}
	}

	return recordInventories(tx, r.Request.Cluster, d, source{run: r.ID, planned: ops.SoftwareOf(*r.Plan), at: r.Ended,
		installs: ops.InstallsSoftware(r.Request), began: r.Started})
}

// source says where a reading comes from.
type source struct {
	at       time.Time
	run      string
	planned  []model.Software // planned is what the run was to install or to revert.
	installs bool
	began    time.Time
}

// recordInventories records the inventories of a reading. from.at counts only if the reading has no time of its own.
func recordInventories(tx store.Tx, cluster string, d model.Data, from source) (err error) {
	if d.Patches != nil {
		from.at = cmp.Or(d.Patches.At, from.at)
	} else if d.OS != nil {
		from.at = cmp.Or(d.OS.At, from.at)
	}

	if d.PatchInventory != nil {
		err = recordInventory(tx, cluster, ofPatches, *d.PatchInventory, from)
	}
	if d.PackageInventory != nil {
		err = errors.Join(err, recordInventory(tx, cluster, ofPackages, *d.PackageInventory, from))
	}

	return err
}

// recordInventory updates a cluster's record of patches, or of packages, with a reading, unless the record is newer.
func recordInventory(tx store.Tx, cluster string, packages bool, seen model.Inventory, from source) error {
	inv, err := readInventory(tx, cluster, packages)
	if err != nil || inv.At.After(from.at) && !inv.At.After(time.Now().Add(time.Minute)) {
		return err // The record is newer than the reading, and its time is plausible.
	}

	entries := inv.after(seen, packages, from)
	if packages {
		err = versionage.See(tx, cluster, versionage.Packages, seen.Witnesses, versionage.Installation{Versions: from.planned, Began: from.began})
	} else {
		err = versionage.See(tx, cluster, versionage.Patches, []model.Witness{patchWitness(entries)}, versionage.Installation{})
	}
	if err != nil || slices.Equal(entries, inv.Entries) {
		return err
	}

	inv.At = from.at
	inv.Entries = entries
	return inventories.Put(tx, inventoryKey(cluster, packages), inv)
}

// patchWitness returns the patches that are on every node that needs them.
func patchWitness(entries []entry) model.Witness {
	w := model.Witness{Node: model.Core, Runs: map[model.Software]bool{}}
	for _, e := range entries {
		if !e.Missing && !e.Partly {
			w.Runs[e.Software] = true
		}
	}
	return w
}

// after returns the entries of a record after a reading. An entry whose state stays the same keeps its time.
func (inv inventory) after(seen model.Inventory, packages bool, from source) (entries []entry) {
	unseen := map[model.Software]entry{}
	for _, e := range inv.Entries {
		unseen[e.Software] = e
	}

	note := func(list []model.Software, now entry) {
		for _, one := range list {
			e := now
			e.Software = one
			e.Since = from.at

			// An installation explains only what is there now, and a revert only what is missing.
			explained := from.installs && !now.Missing || !from.installs && now.Missing
			if explained && slices.Contains(from.planned, one) {
				e.Run = from.run
			}

			was, known := unseen[one]
			// A reading of some nodes can't show that a version is no longer on all of them.
			sameExtent := was.Partly == e.Partly || packages && e.Partly
			justReverted := e.Missing && e.Run != ""
			if known && was.Missing == e.Missing && sameExtent && !justReverted {
				e = was
			}

			entries = append(entries, e)
			delete(unseen, one)
		}
	}

	note(seen.Installed, entry{Partly: packages && !seen.Whole})
	note(seen.Partly, entry{Partly: true})
	note(seen.Missing, entry{Missing: true})
	for _, e := range unseen {
		switch {
		case !seen.Whole: // An incomplete reading says nothing about the entries that it lacks.
			entries = append(entries, e)
		case packages: // No node has that version any more.
		case e.Missing || e.Partly: // kato's usual list has only the missing patches.
			note([]model.Software{e.Software}, entry{})
		default:
			entries = append(entries, e)
		}
	}

	slices.SortFunc(entries, func(a, b entry) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Version, b.Version)) })
	return entries
}

// named returns the entries of a patch, or of all versions of a package.
func (inv inventory) named(name string) []entry {
	from, _ := slices.BinarySearchFunc(inv.Entries, name, func(e entry, name string) int { return cmp.Compare(e.Name, name) })
	to := from
	for to < len(inv.Entries) && inv.Entries[to].Name == name {
		to++
	}
	return inv.Entries[from:to]
}

// Reverted returns what a run has proved and its cluster has lost since: patches that are missing again, and versions in whose place
// every node has an older one. A newer version doesn't take the proof away.
func Reverted(tx store.Tx, r runs.Run, proof model.Proof) (gone []string, err error) {
	all := proof.Software()
	arePackages := all[0].Version != "" // A patch has no version.
	inv, err := readInventory(tx, r.Request.Cluster, arePackages)

	// After a run on one node, the patch is rightly missing on the others, and some lists of kato don't say on which.
	oneNode := r.Request.Has("node") || r.Request.Has("only-this-node")
	for _, one := range all {
		stays := func(e entry) bool {
			switch {
			case one.Version != "":
				return apt.CompareVersions(e.Version, one.Version) >= 0
			case oneNode:
				return !e.Missing || e.Run == "" // The patch counts as lost only if a run has reverted it.
			}
			return !e.Missing && !e.Partly
		}

		if entries := inv.named(one.Name); len(entries) > 0 && !inv.At.Before(r.Started) && !slices.ContainsFunc(entries, stays) {
			gone = append(gone, one.String())
		}
	}

	return gone, err
}
