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

// recordOldCode opens the cases about the old code of each host that failed in a run. Old code is a version that the host got
// earlier, and with which a service started for the first time in this run. These cases come before those about the run's own packages.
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

		// Without a lost service, the restarts are to blame only if the host was healthy before its turn and the run failed.
		brokeInTurn := r.State == Failed && !wasUnhealthy
		if len(hostCase.Blame.Lost) == 0 && !brokeInTurn {
			continue
		}

		if wasUnhealthy {
			hostCase.Blame.OldCode = openCases.Of(host).Unexplained(hostCase.Blame)
		}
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

// divideByInstaller divides the old code of a failed host by the run that installed it. It returns a failure for each earlier run
// that can undo its part, because it kept the previous packages, oldest run first. A last failure contains the remaining old code.
func (r *Run) divideByInstaller(tx store.Tx, hostCase failedhost.Case) (failures []failedhost.Failure, err error) {
	name := r.machineName(hostCase.FailedHost)
	state, err := machinestore.Get(tx, name)
	if err != nil {
		return nil, err
	}

	rest := hostCase.Blame.OldCode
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

// splitUndoable divides old code into the part that one run can undo, and the rest. installed contains the versions that the run
// installed, and kept the names of the packages whose previous versions it kept.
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

// recordRestartsAnyway is called for a run that succeeded. If approvers accepted the risk of restarting a service with suspect
// versions, the success proves those versions, and they are released.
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

// notLoadedOn returns the suspect versions that a host already had when its turn began, and that a service hadn't loaded yet.
func (r *Run) notLoadedOn(host string) (versions []string) {
	for _, s := range r.Steps {
		if s.Step.Turn.Node == host {
			for _, risk := range s.Services.RestartRisks {
				versions = append(versions, risk.Versions()...)
			}
		}
	}
	return versions
}
