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

// recordOldModules remembers the services that still run with old modules, because a run updated the modules without restarting them.
// If such a service fails at its next start, that update is suspected. Services that the run restarted successfully are forgotten.
func recordOldModules(tx store.Tx, r *Run) error {
	inspected := r.readNodes()
	for _, step := range r.Steps {
		// This step confirmed that all that ran on the host before the change runs again.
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

// failuresOfEarlierModules blames earlier runs for a service that failed on a host in this run. An earlier run may have updated the
// service's modules without restarting it. The service just started with those modules for the first time, so they are suspect.
// The result has one failure for each such run. ownCase describes the failed host, and the suspicion against this run's own updates.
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

// isInvolvedInFailure reports whether a service may be the reason why a host failed in this run. That is so if the service no longer
// runs, or if a website stopped working and the service was restarted, or if the run's purpose is to restart that service.
func (r *Run) isInvolvedInFailure(unit string, blame machine.Blame) bool {
	isLost := slices.Contains(blame.Lost, unit)
	isBehindLostSite := slices.ContainsFunc(blame.Lost, baseline.IsSite) && slices.Contains(blame.Restarted, unit)
	return isLost || isBehindLostSite || unit == r.Plan.Roll.Unit
}

// addModuleUpdate adds to a host's failure a service that broke when it first loaded modules which an earlier run had updated.
// The versions of those modules become suspect, as far as that run kept their old packages on the host for an undo.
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
