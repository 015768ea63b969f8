package report

import (
	"cmp"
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

// inventories holds two records for each cluster. The key is cluster/patches or cluster/packages.
var inventories = store.Bucket[inventory]{Name: clusterkeys.Inventories}

// inventory is the record of a cluster's patches, or of its package versions. Its entries are sorted by name and version.
type inventory struct {
	Core    []string  `json:"core,omitempty"`
	At      time.Time `json:"at"` // At is the time of the newest reading that changed the record.
	Entries []entry   `json:"entries,omitempty"`
}

// entry says that a cluster has a patch or a package version, or that it lacks a patch.
type entry struct {
	model.Software
	Since time.Time `json:"since"`
	// Run is the run that installed or reverted the software. Without a run, Since is when alsbot first saw this state.
	Run     string `json:"run,omitempty"`
	Partly  bool   `json:"partly,omitempty"` // Only some nodes are known to have the software.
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

// readInventory returns the record of which package versions a cluster has, or of which ALS patches if packages is false.
// The record is empty if the cluster's name now belongs to other machines than when it was written. Core identifies the machines.
func readInventory(tx store.Tx, cluster string, packages bool) (inventory, error) {
	inv, _, err := inventories.Get(tx, inventoryKey(cluster, packages))
	if err != nil {
		return inventory{}, err
	}

	core, err := runs.Core(tx, cluster)
	if err != nil {
		return inventory{}, err
	}

	if !runs.SameCore(inv.Core, core) {
		inv = inventory{}
	}
	inv.Core = core
	return inv, nil
}

// RecordInstalled is the EndHook that records which patches and packages a run installed, reverted or saw.
func RecordInstalled(tx store.Tx, r *runs.Run) error {
	hasStarted := r.Plan != nil && !r.Started.IsZero()
	isProcedure := r.Request.Definition != ""
	if !hasStarted || isProcedure {
		return nil
	}

	isUpgrade := r.Effect != model.Read && strings.HasPrefix(ops.OperationOf(r.Request).Name, "upgrade ")
	if isUpgrade { // The new release has other patches.
		return forgetPatches(tx, r.Request.Cluster)
	}

	var data model.Data
	if r.Verdict != nil {
		data = r.Verdict.Data
	}
	data.PatchInventory = patchesAfterRun(*r, data.PatchInventory)

	return recordInventories(tx, r.Request.Cluster, data, origin{
		at:       r.Ended,
		run:      r.ID,
		planned:  ops.SoftwareOf(*r.Plan),
		installs: ops.InstallsSoftware(r.Request),
		began:    r.Started,
	})
}

// forgetPatches removes the record of which ALS patches a cluster has, and of how long each has run there.
func forgetPatches(tx store.Tx, cluster string) error {
	if err := inventories.Delete(tx, inventoryKey(cluster, ofPatches)); err != nil {
		return err
	}
	return versionage.Forget(tx, cluster, versionage.Patches)
}

// patchesAfterRun returns what can be recorded about the installed and missing ALS patches of a cluster after a run that has a plan.
// seen is the list of patches that the run itself read. Both it and the result may be nil.
func patchesAfterRun(r runs.Run, seen *model.Inventory) *model.Inventory {
	if seen == nil && r.Request.Action().Patches == model.RevertsPatches {
		seen = &model.Inventory{Missing: ops.SoftwareOf(*r.Plan)} // Nobody knows whether the patches are still there.
	}

	// With --only-this-node, the list from kato on ALS 1.0 may be true only of the node on which it ran.
	isOfOneNode := r.Cluster.Generation == model.ALS10 && r.Request.Has("only-this-node")
	if seen == nil || !isOfOneNode {
		return seen
	}

	var onThisNode []model.Software
	for _, patch := range ops.SoftwareOf(*r.Plan) {
		if slices.Contains(seen.Installed, patch) {
			onThisNode = append(onThisNode, patch)
		}
	}
	return &model.Inventory{Partly: onThisNode, Missing: seen.Missing}
}

// origin says where a reading comes from.
type origin struct {
	at       time.Time
	run      string
	planned  []model.Software // planned is what the run was to install or to revert.
	installs bool
	began    time.Time
}

// recordInventories stores which ALS patches and which package versions were just seen on a cluster, as far as data lists them.
// from names the run that saw them, if any. from.at counts only if data has no time of its own.
func recordInventories(tx store.Tx, cluster string, data model.Data, from origin) error {
	if data.Patches != nil {
		from.at = cmp.Or(data.Patches.At, from.at)
	} else if data.OS != nil {
		from.at = cmp.Or(data.OS.At, from.at)
	}

	if data.PatchInventory != nil {
		if err := recordInventory(tx, cluster, ofPatches, *data.PatchInventory, from); err != nil {
			return err
		}
	}
	if data.PackageInventory != nil {
		return recordInventory(tx, cluster, ofPackages, *data.PackageInventory, from)
	}
	return nil
}

// recordInventory stores which package versions were just seen on a cluster, or which ALS patches if packages is false.
// It does nothing if the stored record is newer. It also informs package versionage, which tracks for how long each version has run.
func recordInventory(tx store.Tx, cluster string, packages bool, seen model.Inventory, from origin) error {
	inv, err := readInventory(tx, cluster, packages)
	if err != nil {
		return err
	}

	isFromFuture := inv.At.After(time.Now().Add(time.Minute)) // Such a time is wrong, and must not block later readings.
	if inv.At.After(from.at) && !isFromFuture {
		return nil
	}

	entries := inv.updatedEntries(seen, packages, from)
	if packages {
		installation := versionage.Installation{Versions: from.planned, Began: from.began}
		err = versionage.See(tx, cluster, versionage.Packages, seen.Witnesses, installation)
	} else {
		err = versionage.See(tx, cluster, versionage.Patches, []model.Witness{patchWitness(entries)}, versionage.Installation{})
	}
	if err != nil {
		return err
	}

	if slices.Equal(entries, inv.Entries) {
		return nil
	}
	inv.At = from.at
	inv.Entries = entries
	return inventories.Put(tx, inventoryKey(cluster, packages), inv)
}

// patchWitness lists the ALS patches that are on every node that needs them, in the form in which package versionage tracks their age.
// That form describes one node, so the core stands for the whole cluster.
func patchWitness(entries []entry) model.Witness {
	w := model.Witness{Node: model.Core, Runs: map[model.Software]bool{}}
	for _, e := range entries {
		if !e.Missing && !e.Partly {
			w.Runs[e.Software] = true
		}
	}
	return w
}

// updatedEntries merges what was just seen on a cluster into the stored list of its package versions, or of its ALS patches.
// The result is sorted. An entry whose state stays the same keeps its time and its run. seen.Whole is true if all nodes were fully read.
func (inv inventory) updatedEntries(seen model.Inventory, packages bool, from origin) (entries []entry) {
	unseen := map[model.Software]entry{}
	for _, e := range inv.Entries {
		unseen[e.Software] = e
	}

	// add adds an entry for each element of a list, with the values of Partly and Missing that state has.
	add := func(list []model.Software, state entry) {
		for _, software := range list {
			e := from.newEntry(software, state)
			if previous, ok := unseen[software]; ok && previous.isStillTrue(e, packages) {
				e = previous
			}
			entries = append(entries, e)
			delete(unseen, software)
		}
	}

	add(seen.Installed, entry{Partly: packages && !seen.Whole})
	add(seen.Partly, entry{Partly: true})
	add(seen.Missing, entry{Missing: true})

	for _, e := range unseen {
		switch {
		case !seen.Whole: // An incomplete reading says nothing about the entries that it lacks.
			entries = append(entries, e)
		case packages: // No node has that version any more, so its entry is dropped.
		case e.Missing || e.Partly: // kato's usual list contains only the missing patches, so this patch is now installed.
			add([]model.Software{e.Software}, entry{})
		default:
			entries = append(entries, e)
		}
	}

	slices.SortFunc(entries, func(a, b entry) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Version, b.Version)) })
	return entries
}

// newEntry returns the record of a patch or package version that was just seen, with the values of Partly and Missing that state has.
// The entry names the run of o if that run installed or reverted the software.
func (o origin) newEntry(software model.Software, state entry) entry {
	e := entry{Software: software, Since: o.at, Partly: state.Partly, Missing: state.Missing}

	// An installation explains only what is there now, and a revert only what is missing.
	isInstalledByRun := o.installs && !e.Missing
	isRevertedByRun := !o.installs && e.Missing
	fitsRun := isInstalledByRun || isRevertedByRun
	if fitsRun && slices.Contains(o.planned, software) {
		e.Run = o.run
	}
	return e
}

// isStillTrue reports whether the stored entry of a patch or package version can be kept, because what was just seen (current)
// adds nothing to it. packages is true if the entries are about package versions. Partly means that only some nodes are known to have it.
func (e entry) isStillTrue(current entry, packages bool) bool {
	wasJustReverted := current.Missing && current.Run != ""
	if e.Missing != current.Missing || wasJustReverted {
		return false
	}

	// A reading of some nodes can't show that a version is no longer on all of them.
	isPartialReading := packages && current.Partly
	return e.Partly == current.Partly || isPartialReading
}

// named returns the entries of a patch, or of all versions of a package.
func (inv inventory) named(name string) []entry {
	start, _ := slices.BinarySearchFunc(inv.Entries, name, func(e entry, name string) int { return cmp.Compare(e.Name, name) })
	end := start
	for end < len(inv.Entries) && inv.Entries[end].Name == name {
		end++
	}
	return inv.Entries[start:end]
}

// Reverted returns the software that a run installed and verified (proof), and that its cluster has lost since.
// That is each patch that is missing again, and each version in whose place every node has an older one. A newer version is no loss.
func Reverted(tx store.Tx, r runs.Run, proof model.Proof) (gone []string, err error) {
	proved := proof.Software()
	arePackages := proved[0].Version != "" // A patch has no version.
	inv, err := readInventory(tx, r.Request.Cluster, arePackages)
	if err != nil {
		return nil, err
	}
	if inv.At.Before(r.Started) { // The record hasn't changed since the run.
		return nil, nil
	}

	// After a run on one node, the patch is rightly missing on the others, and some lists of kato don't say on which.
	wasOnOneNode := r.Request.Has("node") || r.Request.Has("only-this-node")
	for _, software := range proved {
		keepsProof := func(e entry) bool {
			switch {
			case software.Version != "":
				return apt.CompareVersions(e.Version, software.Version) >= 0
			case wasOnOneNode:
				return !e.Missing || e.Run == "" // The patch counts as lost only if a run reverted it.
			default:
				return !e.Missing && !e.Partly
			}
		}

		entries := inv.named(software.Name)
		if len(entries) > 0 && !slices.ContainsFunc(entries, keepsProof) {
			gone = append(gone, software.String())
		}
	}

	return gone, nil
}
