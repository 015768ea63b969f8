package runs

import (
	"maps"
	"slices"

	"alsbot/als"
	"alsbot/internal/alsroles/leftroles"
	"alsbot/internal/machine"
	"alsbot/internal/machine/machinestore"
	"alsbot/internal/model"
	"alsbot/internal/ops/katopatch"
	"alsbot/internal/ops/ospatch"
	"alsbot/store"
)

// This file records which updates are suspect after a run. Package suspect says what follows from that, and when it ends.

// recordSuspects opens an item for each machine that has got updates in an ended run, and wasn't healthy at its end. If many machines
// have failed with the same versions, the first few stand for all, so that the record stays small.
func recordSuspects(tx store.Tx, r *Run) error {
	if r.State == Succeeded || r.Started.IsZero() || r.Plan == nil || !als.InstallsSoftware(r.Request) {
		return nil
	}
	got := r.packagesOfVictims()
	maps.Copy(got, r.patchesOfVictims())
	var items []machine.ClusterItem
	traces := r.traces()
	blamed := map[string]bool{}
	for _, victim := range slices.Sorted(maps.Keys(got)) {
		item := machine.ClusterItem{Item: r.owedItem(machine.Suspect), Victim: victim}
		item.Owed = false
		item.Unchecked = r.State != Failed && !traces[victim].Relapsed
		for _, one := range got[victim] {
			if len(items) < model.FewHosts || !blamed[one.String()] {
				item.Subjects = append(item.Subjects, one.String())
				blamed[one.String()] = true
			}
		}
		if len(item.Subjects) > 0 {
			items = append(items, item)
		}
	}
	return machinestore.UpdateCluster(tx, r.Request.Cluster, func(machine.ClusterItem) bool { return false }, items...)
}

// packagesOfVictims returns the versions that each node may have got, if it hasn't passed its turn or has failed since.
func (r *Run) packagesOfVictims() map[string][]model.Software {
	untouched := map[string][]string{}
	if r.Verdict != nil && r.Verdict.Data.OS != nil {
		for _, n := range r.Verdict.Data.OS.Nodes {
			untouched[n.Node] = n.Untouched
		}
	}
	got := map[string][]model.Software{}
	traces := r.traces()
	for _, s := range r.Steps {
		node := s.Step.Turn.Node
		if t := traces[node]; ospatch.IsInstallation(s.Step) && s.Sent && t.Changed && (!t.Healthy || t.Relapsed) {
			got[node] = slices.DeleteFunc(ospatch.InstalledBy(s.Step), func(one model.Software) bool {
				return slices.Contains(untouched[node], one.Name)
			})
		}
	}
	return got
}

// patchesOfVictims returns the patches that each ALS node may have got, if the run has left one of its roles down.
func (r *Run) patchesOfVictims() map[string][]model.Software {
	if !slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.OnNode() && katopatch.Patches(s.Step) }) {
		return nil
	}
	patches := als.SoftwareOf(*r.Plan)
	// Without a list by node, a patch that is called missing may be on some nodes.
	if r.Verdict != nil && r.Verdict.Data.PatchInventory != nil && r.Cluster.Generation != model.ALS10 {
		missing := r.Verdict.Data.PatchInventory.Missing
		patches = slices.DeleteFunc(patches, func(one model.Software) bool { return slices.Contains(missing, one) })
	}
	got := map[string][]model.Software{}
	for _, node := range leftroles.NodesLeftDown(*r.Plan, r.Verdict) {
		got[node] = patches
	}
	return got
}

// hasSuspects reports whether updates are still suspect because of the run.
func (r *Run) hasSuspects(tx store.Tx) (bool, error) {
	if r.Request.Cluster == "" || r.State == Succeeded {
		return false, nil
	}
	items, _, err := machinestore.ClusterItems.Get(tx, r.Request.Cluster)
	return slices.ContainsFunc(items, func(item machine.ClusterItem) bool { return item.Kind == machine.Suspect && item.Run == r.ID }), err
}
