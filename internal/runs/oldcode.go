package runs

import (
	"maps"
	"slices"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file records failures that old code may have caused. Old code is a version that a host got before a run, and with which a
// service started for the first time in that run.

// recordOldCode makes earlier updates suspect when a host failed in a run. Old code is a version that the host got earlier, and with
// which a service started for the first time in this run. A case is the stored suspicion against the versions of one failed host.
// The cases about old code are opened before those about the run's own packages.
func recordOldCode(tx store.Tx, r *Run) error {
	if r.State == Succeeded || !r.Cluster.IsHosts() {
		return nil
	}

	openCases, err := machinestore.SuspectsOf(tx, r.Request.Cluster)
	if err != nil {
		return err
	}

	var failed failedhost.Failed
	inspected := r.readNodes()
	for _, host := range slices.Sorted(maps.Keys(r.packagesOfFailedHosts())) {
		hostCase := failedhost.Case{Item: r.suspectItem(), FailedHost: host, Blame: r.blameOf(inspected[host], host)}
		wasUnhealthy := r.wasUnhealthy(host)

		// If no service went down, the restarts are to blame only if the host was healthy before the run reached it, and the run failed.
		brokeInTurn := r.State == Failed && !wasUnhealthy
		if len(hostCase.Blame.Lost) == 0 && !brokeInTurn {
			continue
		}

		// A host that was already broken may have open cases. Only the versions that those don't explain become suspect.
		if wasUnhealthy {
			hostCase.Blame.OldCode = openCases.Of(host).Unexplained(hostCase.Blame)
		}
		// The versions that an undo just removed from the host can't be the cause.
		if osupdates.IsUndo(r.Request) {
			hostCase.Blame.Cleared = nil
			hostCase.Blame.OldCode = withoutVersions(hostCase.Blame.OldCode, r.attempts()[host].Gone)
		}

		failures, err := r.divideByInstaller(tx, hostCase)
		if err != nil {
			return err
		}
		failed = append(failed, failures...)
	}

	return machinestore.Apply(tx, r.Request.Cluster, failed)
}

// withoutVersions returns the old code whose versions aren't in a list.
func withoutVersions(oldCode []baseline.OldCode, versions []string) (rest []baseline.OldCode) {
	for _, code := range oldCode {
		if !slices.Contains(versions, code.Version) {
			rest = append(rest, code)
		}
	}
	return rest
}

// divideByInstaller finds the earlier runs that installed the suspect versions of a failed host, so that each can be undone.
// The versions are in hostCase.Blame.OldCode: a service started with them for the first time in this run. The result has a failure for
// each earlier run that kept the previous packages for an undo, oldest run first. A last failure contains the remaining versions.
func (r *Run) divideByInstaller(tx store.Tx, hostCase failedhost.Case) (failures []failedhost.Failure, err error) {
	name := r.machineName(hostCase.FailedHost)
	state, err := machinestore.Get(tx, name)
	if err != nil {
		return nil, err
	}

	rest := hostCase.Blame.OldCode
	// Each set contains the previous packages that one run kept on the host.
	for _, set := range slices.Backward(state.Kept) {
		if len(rest) == 0 {
			break
		}

		earlier, _, err := Get(tx, set.Run)
		if err != nil {
			return nil, err
		}
		nameInEarlier, err := earlier.nodeNamer(tx) // The machine may have had another name in that run.
		if err != nil {
			return nil, err
		}

		host := nameInEarlier(name)
		installed := earlier.installedOn(host)
		if len(installed) == 0 {
			continue
		}

		var undoable []baseline.OldCode
		kept := earlier.blameOf(model.OSNode{}, host).Kept
		undoable, rest = splitUndoable(rest, installed, kept)

		earlierCase := failedhost.OfOldCode(hostCase, undoable)
		earlierCase.Blame.From = earlier.ID
		earlierCase.Blame.Kept = kept
		earlierCase.Blame.Everywhere = r.undoesEverywhere()
		if len(earlierCase.Subjects) > 0 {
			failures = slices.Insert(failures, 0, failedhost.Failure{Case: earlierCase})
		}
	}

	if len(rest) > 0 {
		failures = append(failures, failedhost.Failure{Case: failedhost.OfOldCode(hostCase, rest)})
	}
	return failures, nil
}

// splitUndoable divides suspect package versions into those that an undo of one earlier run can take back, and the rest.
// installed contains the versions that the run installed, and kept the names of the packages whose previous versions it kept.
func splitUndoable(oldCode []baseline.OldCode, installed, kept []string) (undoable, rest []baseline.OldCode) {
	for _, code := range oldCode {
		if slices.Contains(installed, code.Version) && slices.Contains(kept, code.Package()) {
			undoable = append(undoable, code)
		} else {
			rest = append(rest, code)
		}
	}
	return undoable, rest
}

// installedOn returns the versions in the installation step that a run sent to a host, whether or not the step succeeded.
func (r *Run) installedOn(host string) (versions []string) {
	for _, s := range r.Steps {
		isSentInstallation := osupdates.IsInstallation(s.Step) && s.Sent
		if s.Step.Turn.Node != host || !isSentInstallation {
			continue
		}
		for _, software := range osupdates.InstalledBy(s.Step) {
			versions = append(versions, software.String())
		}
	}
	return versions
}

// recordRestartsAnyway is called for a run that succeeded. Approvers may have accepted the risk of restarting a service with package
// versions that are suspected of having broken a host. The success proves that those versions work, so they are no longer held back.
func recordRestartsAnyway(tx store.Tx, r *Run) error {
	if r.Plan.Roll == nil {
		return nil
	}

	for _, step := range r.Steps {
		var tried, untried []string
		for _, risk := range step.Services.RestartRisks {
			if slices.ContainsFunc(r.Plan.Roll.Accepted[step.Step.Node], risk.Is) {
				tried = append(tried, risk.Versions()...)
			} else {
				untried = append(untried, risk.Versions()...)
			}
		}

		// A version that is also a risk for a service that wasn't tried stays suspect, because it may break only that service.
		proved := slices.DeleteFunc(tried, func(version string) bool { return slices.Contains(untried, version) })
		// The baseline says which services run on the host. The proof holds only for those.
		hostBaseline := step.Services.Baseline
		if hostBaseline == nil || len(proved) == 0 {
			continue
		}

		if err := machinestore.ApplyEverywhere(tx, failedhost.Proved{Began: r.Started, Named: proved, Runs: hostBaseline.Has}); err != nil {
			return err
		}
	}

	return nil
}

// unloadedSuspectsOn returns the suspect package versions that a host already had before this run changed it, and with which a service
// hadn't been restarted yet. A version is suspect if a host failed with it.
func (r *Run) unloadedSuspectsOn(host string) (versions []string) {
	for _, s := range r.Steps {
		if s.Step.Turn.Node == host {
			for _, risk := range s.Services.RestartRisks {
				versions = append(versions, risk.Versions()...)
			}
		}
	}
	return versions
}
