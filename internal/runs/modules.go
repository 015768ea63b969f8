package runs

import (
	"cmp"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/ops/work"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file remembers which services haven't yet started with the modules of an update. If such a service fails at its next start,
// that update is a likelier cause than the run which restarted the service.

// recordOldModules records the services that a run left running with old modules, and forgets those that it restarted successfully.
func recordOldModules(tx store.Tx, r *Run) error {
	inspected := r.readNodes()
	for _, step := range r.Steps {
		isPassedComparison := step.Step.Turn.Phase == turn.Compare && !step.HasFailed()
		if !isPassedComparison {
			continue
		}

		node := step.Step.Turn.Node
		restarted := step.Services.Restarted
		processes := cmp.Or(inspected[node].Processes, &machine.Processes{})
		if len(restarted) == 0 && len(processes.OldModules) == 0 {
			continue
		}

		if err := machinestore.Update(tx, r.machineName(node), func(state *machine.State) {
			r.updateModules(state, restarted, processes)
		}); err != nil {
			return err
		}
	}

	return nil
}

// updateModules changes a machine's list of the module updates that services haven't loaded yet. It removes the restarted services,
// and adds the services that still run old modules after this run.
func (r *Run) updateModules(state *machine.State, restarted []string, processes *machine.Processes) {
	wasRestarted := func(update machine.ModuleUpdate) bool { return slices.Contains(restarted, update.Unit) }
	updates := slices.DeleteFunc(state.ModuleUpdates(), wasRestarted)

	for _, unit := range processes.OldModules {
		for _, source := range processes.ModuleSources[unit] {
			updates = append(updates, machine.ModuleUpdate{Unit: unit, Run: r.ID, Source: source})
		}
	}

	state.Modules = updates
	state.OldModules = nil // ModuleUpdates included this older form of the list.
}

// failuresOfEarlierModules returns a failure for each earlier run that updated the modules of a service which this run lost. The
// service just started with those modules for the first time, so they are suspect. ownCase is the case about this run's own updates
// on the failed host.
func (r *Run) failuresOfEarlierModules(tx store.Tx, ownCase failedhost.Case) (failures []failedhost.Failure, err error) {
	if r.State != Failed || r.Plan.Roll == nil {
		return nil, nil
	}

	host := ownCase.FailedHost
	state, err := machinestore.Get(tx, r.machineName(host))
	if err != nil {
		return nil, err
	}

	for _, update := range state.ModuleUpdates() {
		if !r.isInvolvedInFailure(update.Unit, ownCase.Blame) {
			continue
		}

		earlier, _, err := Get(tx, update.Run)
		if err != nil {
			return nil, err
		}
		if earlier.Plan == nil {
			continue
		}

		// Consecutive updates of the same run share a failure.
		if len(failures) == 0 || failures[len(failures)-1].Blame.From != update.Run {
			earlierBlame := earlier.blameOf(model.OSNode{}, host)
			failures = append(failures, failedhost.Failure{Item: r.suspectItem(), FailedHost: host, Blame: machine.Blame{
				From:       update.Run,
				Kept:       earlierBlame.Kept,
				Sources:    earlierBlame.Sources,
				Installed:  true,
				Silent:     ownCase.Blame.Silent,
				Everywhere: r.undoesEverywhere(),
			}})
		}

		addModuleUpdate(&failures[len(failures)-1], update, earlier)
	}

	return failures, nil
}

// isInvolvedInFailure reports whether a service may be the reason why a host failed in this run's roll: the host lost the service,
// or it lost a site after the service was restarted, or the roll exists to restart the service.
func (r *Run) isInvolvedInFailure(unit string, blame machine.Blame) bool {
	isLost := slices.Contains(blame.Lost, unit)
	isBehindLostSite := slices.ContainsFunc(blame.Lost, baseline.IsSite) && slices.Contains(blame.Restarted, unit)
	return isLost || isBehindLostSite || unit == r.Plan.Roll.Unit
}

// addModuleUpdate adds the service of a module update to a failure, along with the versions of those modules that the earlier run
// installed on the failed host.
func addModuleUpdate(failure *failedhost.Failure, update machine.ModuleUpdate, earlier Run) {
	failure.Blame.Lost = prose.Unique(append(failure.Blame.Lost, update.Unit))

	for _, pkg := range osupdates.UpdatesOf(earlier.Cluster, *earlier.Plan).On(failure.FailedHost) {
		if slices.Contains(osupdates.KeptOfSource(failure.Blame, update.Source), pkg.Name) {
			version := model.Software{Name: pkg.Name, Version: pkg.New}.String()
			failure.Subjects = prose.Unique(append(failure.Subjects, version))
		}
	}
}

// undoesEverywhere reports whether the undo of an earlier run should be for all hosts of that run, which would fail at their next
// restart. It is false if this run has a maintenance window: the undo on the other hosts may need a window too, and the failed host
// can't wait for that.
func (r *Run) undoesEverywhere() bool { return r.Plan.FactByKey(work.FactWindow).Value == "" }
