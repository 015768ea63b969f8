package runs

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/patch/alspatch"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file makes the events of package failedhost from a run that ends.

// recordSuspects records what a run that ends has shown about updates. It comes before the run is written, because the next step of
// a repair becomes the run's advice.
func recordSuspects(tx store.Tx, r *Run) (err error) {
	switch {
	case r.Effect == model.Read || r.Request.Dry || r.Plan == nil || r.Request.Cluster == "":
		return nil
	case osupdates.IsUndo(r.Request):
		err = errors.Join(recordUndo(tx, r), recordOldCode(tx, r))
	case r.State == Succeeded:
		err = errors.Join(recordProofs(tx, r), recordRestartsAnyway(tx, r))
	default:
		err = errors.Join(recordProofs(tx, r), recordOldCode(tx, r), recordFailures(tx, r))
	}

	return errors.Join(err, recordKept(tx, r), recordOldModules(tx, r), reviseBaselines(tx, r), closeRepaired(tx, r), adviseRepair(tx, r))
}

// readNodes returns what the verdict has read of each node.
func (r *Run) readNodes() map[string]model.OSNode {
	read := map[string]model.OSNode{}
	if r.Verdict != nil && r.Verdict.Data.OS != nil {
		for _, n := range r.Verdict.Data.OS.Nodes {
			read[n.Node] = n
		}
	}
	return read
}

// suspectItem returns the beginning of a case that the run opens.
func (r *Run) suspectItem() machine.Item {
	item := r.pendingItem(machine.Suspect)
	item.Pending = false
	return item
}

// recordFailures records each machine that a run has changed, and that wasn't healthy at its end.
func recordFailures(tx store.Tx, r *Run) (err error) {
	if r.State == Failed && r.Started.IsZero() && osupdates.IsPatch(r.Request) {
		return machinestore.Apply(tx, r.Request.Cluster, failedhost.NotReinstalled(r.Request.Args))
	}

	got := r.packagesOfFailedHosts()
	maps.Copy(got, r.patchesOfFailedNodes())
	var failed failedhost.Failed
	traces, read := r.traces(), r.readNodes()

	for _, failedHost := range slices.Sorted(maps.Keys(got)) {
		c := failedhost.Case{Item: r.suspectItem(), FailedHost: failedHost}
		c.Unchecked = r.State != Failed && !traces[failedHost].Relapsed
		for _, one := range got[failedHost] {
			c.Subjects = append(c.Subjects, one.String())
		}

		if c.IsAboutPackages() || r.Cluster.IsHosts() {
			c.Blame = r.blameOf(read[failedHost], failedHost)
		}

		modules, unread := r.failuresOfEarlierModules(tx, c)
		err = errors.Join(err, unread)
		failed = append(append(failed, modules...), failedhost.Failure{Case: failedhost.WithoutOldCode(c), WasFailing: r.wasFailing(failedHost)})
	}

	return errors.Join(err, machinestore.Apply(tx, r.Request.Cluster, failed))
}

// blameOf returns what the verdict says about a failed host, or else what the run's steps say without their output.
func (r *Run) blameOf(read model.OSNode, host string) machine.Blame {
	if read.Blame != nil {
		return *read.Blame
	}
	return osupdates.BlameOf(r.Cluster, *r.Plan, r.resultsOf(r.Steps), host)
}

// wasUnhealthy reports whether a host had already failed before its turn.
func (r *Run) wasUnhealthy(host string) bool {
	return r.Plan.Roll != nil && slices.Contains(r.Plan.Roll.Lacking, host) ||
		slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Unhealthy && s.Step.Turn.Node == host })
}

// wasFailing reports whether a host had already failed before its turn, and the installation itself has gone well.
func (r *Run) wasFailing(host string) bool {
	return r.wasUnhealthy(host) && slices.ContainsFunc(r.Steps, func(s StepRecord) bool {
		return s.Step.Turn.Node == host && osupdates.IsInstallation(s.Step) && s.Exit != nil && *s.Exit == 0
	})
}

// packagesOfFailedHosts returns the nodes that haven't passed their turns or have failed since. Each has the versions that it may have
// got, and those that dpkg has refused there.
func (r *Run) packagesOfFailedHosts() map[string][]model.Software {
	got := map[string][]model.Software{}
	for node, t := range r.traces() {
		if t.Changed && (!t.Healthy || t.Relapsed) {
			got[node] = nil
		}
	}

	read := r.readNodes()
	for _, s := range r.Steps {
		node := s.Step.Turn.Node
		if _, hasFailed := got[node]; hasFailed && osupdates.IsInstallation(s.Step) && s.Sent {
			refused := cmp.Or(read[node].Blame, &machine.Blame{}).Refused
			got[node] = slices.DeleteFunc(osupdates.InstalledBy(s.Step), func(one model.Software) bool {
				return slices.Contains(read[node].Untouched, one.Name) && !slices.Contains(refused, one.Name)
			})
		}
	}

	return got
}

// patchesOfFailedNodes returns the patches that each ALS node may have got, if the run has left one of its roles down.
func (r *Run) patchesOfFailedNodes() map[string][]model.Software {
	hasPatched := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.OnNode() && alspatch.Patches(s.Step) })
	if !hasPatched || !ops.InstallsSoftware(r.Request) {
		return nil
	}

	patches := ops.SoftwareOf(*r.Plan)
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

// recordProofs records the hosts that have passed with suspect versions which the run was allowed to install.
func recordProofs(tx store.Tx, r *Run) (err error) {
	if len(r.Cluster.Suspects.Allowed) == 0 {
		return nil
	}

	traces := r.traces()
	for host, n := range r.readNodes() {
		b := r.baselineOf(host)
		proved := failedhost.Proved{Began: r.Started, Runs: func(service string) bool { return b == nil || b.Has(service) }}
		for _, one := range r.Cluster.Suspects.Allowed {
			switch version := one.String(); {
			case !traces[host].Healthy || traces[host].Relapsed || !slices.Contains(n.SuspectsInstalled, version):
			case slices.Contains(r.notLoadedOn(host), version):
			case r.Cluster.Suspects.Trials[version] == host:
				proved.Tried = append(proved.Tried, version)
			case r.Request.NamesPackages() && r.State == Succeeded:
				proved.Named = append(proved.Named, version)
			}
		}

		if len(proved.Tried)+len(proved.Named) > 0 {
			err = errors.Join(err, machinestore.ApplyEverywhere(tx, proved))
		}
	}

	return err
}

// recordKept notes on which machines a run has kept old packages, so that those expire.
func recordKept(tx store.Tx, r *Run) (err error) {
	for _, s := range r.Steps {
		if set := osupdates.KeptSetOf(s.Step); set != "" && s.Sent {
			kept := machine.KeptSet{Name: set, Run: r.ID, At: time.Now().UTC().Round(0)}
			err = errors.Join(err, machinestore.Update(tx, r.machineName(s.Step.Node), func(state *machine.State) { state.Keep(kept) }))
		}
	}
	return err
}

// hasSuspects reports whether updates are still suspect because of the run.
func (r *Run) hasSuspects(tx store.Tx) (bool, error) {
	if r.Effect == model.Read || osupdates.IsUndo(r.Request) {
		return false, nil
	}
	return machinestore.HasSuspects(tx, r.ID)
}
