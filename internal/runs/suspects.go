package runs

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/alspatch"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file turns the end of a run into the events of package failedhost, which decides which package versions are suspect.

// recordSuspects records what an ended run showed about package versions: which may have broken a host and so are suspect, which proved
// to work, and which were undone. It is called before the run is written, because the next step of a repair becomes the run's advice.
func recordSuspects(tx store.Tx, r *Run) error {
	changesNothing := r.Effect == model.Read || r.Request.Dry
	if changesNothing || r.Plan == nil || r.Request.Cluster == "" {
		return nil
	}

	var recorders []EndHook
	switch {
	case stacks.ChangesImages(r.Request):
		recorders = []EndHook{recordImageHolds, recordKeptImages, adviseImageRepair}
	case osupdates.IsUndo(r.Request):
		recorders = []EndHook{recordUndo, recordOldCode}
	case r.State == Succeeded:
		recorders = []EndHook{recordProofs, recordRestartsAnyway}
	default:
		recorders = []EndHook{recordProofs, recordOldCode, recordFailures}
	}
	recorders = append(recorders, recordKept, recordOldModules, reviseBaselines, closeRepaired, adviseRepair)

	for _, record := range recorders {
		if err := record(tx, r); err != nil {
			return err
		}
	}
	return nil
}

// readNodes returns what the run's verdict says about the operating system of each node, by the node's name.
func (r *Run) readNodes() map[string]model.OSNode {
	byName := map[string]model.OSNode{}
	if r.Verdict != nil && r.Verdict.Data.OS != nil {
		for _, node := range r.Verdict.Data.OS.Nodes {
			byName[node.Node] = node
		}
	}
	return byName
}

// suspectItem returns a new item for a case about suspect versions that the run opens. The caller adds the versions.
func (r *Run) suspectItem() machine.Item {
	item := r.pendingItem(machine.Suspect)
	item.Pending = false
	return item
}

// recordFailures makes the versions suspect that a machine got in a run, if the machine wasn't healthy at the run's end. Suspect versions
// are held back from other hosts. Each failed machine gets a case, which is the stored record of that suspicion.
func recordFailures(tx store.Tx, r *Run) error {
	failedBeforeStart := r.State == Failed && r.Started.IsZero()
	if failedBeforeStart && osupdates.IsPatch(r.Request) {
		// The patch never started, so the packages that it names weren't installed again after an undo.
		return machinestore.Apply(tx, r.Request.Cluster, failedhost.NotReinstalled(r.Request.Args))
	}

	softwareOf := r.packagesOfFailedHosts()
	maps.Copy(softwareOf, r.patchesOfFailedNodes())
	traces := r.traces()
	inspected := r.readNodes()

	var failed failedhost.Failed
	for _, host := range slices.Sorted(maps.Keys(softwareOf)) {
		hostCase := failedhost.Case{Item: r.suspectItem(), FailedHost: host}
		// A run that didn't fail, such as a cancelled one, ended before it could check the host. Relapsed means that a later check failed.
		hostCase.Unchecked = r.State != Failed && !traces[host].Relapsed
		for _, software := range softwareOf[host] {
			hostCase.Subjects = append(hostCase.Subjects, software.String())
		}
		if hostCase.IsAboutPackages() || r.Cluster.IsHosts() {
			hostCase.Blame = r.blameOf(inspected[host], host)
		}

		// A service may also have failed with modules that an earlier run had updated.
		ofModules, err := r.failuresOfEarlierModules(tx, hostCase)
		if err != nil {
			return err
		}
		failed = append(failed, ofModules...)
		failed = append(failed, failedhost.Failure{Case: failedhost.WithoutOldCode(hostCase), WasFailing: r.wasFailing(host)})
	}

	return machinestore.Apply(tx, r.Request.Cluster, failed)
}

// blameOf returns what is known about why a host failed, such as the services that went down and the packages that they use.
// inspected is what the inspection after the run found on the host. If that has no answer, blameOf derives one from the run's steps,
// without their output.
func (r *Run) blameOf(inspected model.OSNode, host string) machine.Blame {
	if inspected.Blame != nil {
		return *inspected.Blame
	}
	return osupdates.BlameOf(r.Cluster, *r.Plan, r.resultsOf(r.Steps), host)
}

// wasUnhealthy reports whether a host was already unhealthy before this run changed it, according to the plan or to its first step.
func (r *Run) wasUnhealthy(host string) bool {
	// Lacking lists the hosts that still missed services after an earlier run.
	if r.Plan.Roll != nil && slices.Contains(r.Plan.Roll.Lacking, host) {
		return true
	}
	return slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Unhealthy && s.Step.Turn.Node == host })
}

// wasFailing reports whether a host was already unhealthy before this run changed it, and the run's installation on it succeeded.
// If such a host is still unhealthy, the new packages needn't be the cause.
func (r *Run) wasFailing(host string) bool {
	if !r.wasUnhealthy(host) {
		return false
	}
	return slices.ContainsFunc(r.Steps, func(s StepRecord) bool {
		return s.Step.Turn.Node == host && osupdates.IsInstallation(s.Step) && s.exitedWithZero()
	})
}

// packagesOfFailedHosts returns the hosts that the run changed, and that didn't pass their checks or failed later in the run (relapsed).
// The value for each host lists the versions that it may have got, and those that dpkg refused there.
func (r *Run) packagesOfFailedHosts() map[string][]model.Software {
	packagesOf := map[string][]model.Software{}
	for host, trace := range r.traces() {
		stayedHealthy := trace.Healthy && !trace.Relapsed
		if trace.Changed && !stayedHealthy {
			packagesOf[host] = nil
		}
	}

	inspected := r.readNodes()
	for _, s := range r.Steps {
		host := s.Step.Turn.Node
		_, hasFailed := packagesOf[host]
		isSentInstallation := osupdates.IsInstallation(s.Step) && s.Sent
		if !hasFailed || !isSentInstallation {
			continue
		}

		var refused []string
		if blame := inspected[host].Blame; blame != nil {
			refused = blame.Refused
		}
		wasNotAttempted := func(pkg model.Software) bool {
			return slices.Contains(inspected[host].Untouched, pkg.Name) && !slices.Contains(refused, pkg.Name)
		}
		packagesOf[host] = slices.DeleteFunc(osupdates.InstalledBy(s.Step), wasNotAttempted)
	}

	return packagesOf
}

// patchesOfFailedNodes returns the ALS nodes on which the run left a role down, each with the patches that it may have got.
func (r *Run) patchesOfFailedNodes() map[string][]model.Software {
	hasPatched := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.OnNode() && alspatch.IsPatchStep(s.Step) })
	if !hasPatched || !ops.InstallsSoftware(r.Request) {
		return nil
	}

	patches := ops.SoftwareOf(*r.Plan)
	hasInventory := r.Verdict != nil && r.Verdict.Data.PatchInventory != nil
	// ALS 10 doesn't list the patches by node, so a patch that it calls missing may still be on some nodes.
	if hasInventory && r.Cluster.Generation != model.ALS10 {
		missing := r.Verdict.Data.PatchInventory.Missing
		patches = slices.DeleteFunc(patches, func(patch model.Software) bool { return slices.Contains(missing, patch) })
	}

	patchesOf := map[string][]model.Software{}
	for _, node := range leftroles.NodesLeftDown(*r.Plan, r.Verdict) {
		patchesOf[node] = patches
	}

	return patchesOf
}

// recordProofs clears package versions of the suspicion that they break hosts. It applies if the run was allowed to install such
// versions, and a host stayed healthy with them.
func recordProofs(tx store.Tx, r *Run) error {
	if len(r.Cluster.Suspects.Allowed) == 0 {
		return nil
	}

	traces := r.traces()
	for host, inspected := range r.readNodes() {
		stayedHealthy := traces[host].Healthy && !traces[host].Relapsed
		if !stayedHealthy {
			continue
		}

		proved := r.versionsProvedByHost(host, inspected)
		if len(proved.Tried) == 0 && len(proved.Named) == 0 {
			continue
		}
		if err := machinestore.ApplyEverywhere(tx, proved); err != nil {
			return err
		}
	}

	return nil
}

// versionsProvedByHost returns the suspect package versions that a host proved to work by staying healthy with them. inspected is what
// the inspection after the run found on the host. A version counts if this host was chosen to try it again (its trial), or if a person
// named it and the whole run succeeded.
func (r *Run) versionsProvedByHost(host string, inspected model.OSNode) failedhost.Proved {
	// The baseline lists the host's services. Without one, the host counts as running any service.
	hostBaseline := r.baselineOf(host)
	runsService := func(service string) bool { return hostBaseline == nil || hostBaseline.Has(service) }
	proved := failedhost.Proved{Began: r.Started, Runs: runsService}

	for _, allowed := range r.Cluster.Suspects.Allowed {
		version := allowed.String()
		// A version proves nothing unless it is installed, and the services have loaded it.
		if !slices.Contains(inspected.SuspectsInstalled, version) || slices.Contains(r.unloadedSuspectsOn(host), version) {
			continue
		}

		switch {
		case r.Cluster.Suspects.Trials[version] == host:
			proved.Tried = append(proved.Tried, version)
		case r.Request.NamesPackages() && r.State == Succeeded:
			proved.Named = append(proved.Named, version)
		}
	}

	return proved
}

// recordKept records on which machines a run kept the previous packages for an undo, so that they can be removed when they expire.
func recordKept(tx store.Tx, r *Run) error {
	for _, s := range r.Steps {
		set := osupdates.KeptSetOf(s.Step)
		// set is empty unless the step keeps packages for an undo.
		if set == "" || !s.Sent {
			continue
		}

		kept := machine.KeptSet{Name: set, Run: r.ID, At: time.Now().UTC().Round(0)}
		if err := machinestore.Update(tx, r.machineName(s.Step.Node), func(state *machine.State) { state.Keep(kept) }); err != nil {
			return err
		}
	}
	return nil
}

// hasSuspects reports whether package versions are still held back because a host failed with them in this run, or got them from it.
func (r *Run) hasSuspects(tx store.Tx) (bool, error) {
	if r.Effect == model.Read || osupdates.IsUndo(r.Request) {
		return false, nil
	}
	return machinestore.HasSuspects(tx, r.ID)
}
