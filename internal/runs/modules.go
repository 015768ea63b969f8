package runs

import (
	"cmp"
	"errors"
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

// This file remembers which services haven't yet started with the modules of an update. If one fails at its next start, that update
// is a likelier cause than the run which has restarted it.

// recordOldModules notes the services that a run has left on old modules, and forgets those that have started well in it.
func recordOldModules(tx store.Tx, r *Run) (err error) {
	read := r.readNodes()
	for _, s := range r.Steps {
		node := s.Step.Turn.Node
		old := cmp.Or(read[node].Processes, &machine.Processes{})
		if s.Step.Turn.Phase != turn.Compare || s.Bad() || len(s.Services.Restarted)+len(old.OldModules) == 0 {
			continue
		}

		err = errors.Join(err, machinestore.Update(tx, r.machineName(node), func(state *machine.State) {
			all := slices.DeleteFunc(state.ModuleUpdates(), func(u machine.ModuleUpdate) bool { return slices.Contains(s.Services.Restarted, u.Unit) })
			for _, unit := range old.OldModules {
				for _, source := range old.ModuleSources[unit] {
					all = append(all, machine.ModuleUpdate{Unit: unit, Run: r.ID, Source: source})
				}
			}
			state.Modules, state.OldModules = all, nil
		}))
	}

	return err
}

// modulesMetBy returns a failure for each earlier run with whose modules a lost service has just started for the first time.
// own is the case of the run's own updates on that host.
func (r *Run) modulesMetBy(tx store.Tx, own failedhost.Case) (met []failedhost.Failure, err error) {
	if r.State != Failed || r.Plan.Roll == nil {
		return nil, nil
	}

	state, err := machinestore.Get(tx, r.machineName(own.FailedHost))
	for _, u := range state.ModuleUpdates() {
		isBehindSite := slices.ContainsFunc(own.Blame.Lost, baseline.IsSite) && slices.Contains(own.Blame.Restarted, u.Unit)
		if !slices.Contains(own.Blame.Lost, u.Unit) && !isBehindSite && u.Unit != r.Plan.Roll.Unit {
			continue
		}

		earlier, _, unread := Get(tx, u.Run)
		err = errors.Join(err, unread)
		if earlier.Plan == nil {
			continue
		}

		if len(met) == 0 || met[len(met)-1].Blame.From != u.Run {
			b := earlier.blameOf(model.OSNode{}, own.FailedHost)
			met = append(met, failedhost.Failure{Item: r.suspectItem(), FailedHost: own.FailedHost, Blame: machine.Blame{
				From: u.Run, Kept: b.Kept, Sources: b.Sources, Installed: true, Silent: own.Blame.Silent,
				Everywhere: r.undoesEverywhere(),
			}})
		}

		c := &met[len(met)-1]
		c.Blame.Lost = prose.Unique(append(c.Blame.Lost, u.Unit))
		for _, p := range osupdates.UpdatesOf(earlier.Cluster, *earlier.Plan).On(own.FailedHost) {
			if slices.Contains(osupdates.KeptOfSource(c.Blame, u.Source), p.Name) {
				c.Subjects = prose.Unique(append(c.Subjects, model.Software{Name: p.Name, Version: p.New}.String()))
			}
		}
	}

	return met, err
}

// undoesEverywhere reports whether the undo of an earlier run is for all of its hosts, which would fail at their next restart.
// Their undo may need a window, for which the failed host can't wait.
func (r *Run) undoesEverywhere() bool { return r.Plan.FactByKey(work.FactWindow).Value == "" }
