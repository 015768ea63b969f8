package worker

import (
	"context"
	"slices"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/ops/ospatch"
	"alsbot/internal/planning/repair"
)

// This file says which restarts a turn has to leave out. That may change while a roll is under way.

// readSuspects reads the suspect updates anew, because a host of another cluster may have failed since the plan.
func (ro *rolling) readSuspects(ctx context.Context) (err error) {
	ro.suspects, err = ro.w.Recheck.Planner.SuspectsFor(ctx, ro.run.Request.Cluster)
	return err
}

// failedRestartsFor returns the restarts that a host's turn must not repeat. A version doesn't count if the turn may install it, or
// if its victim has passed with it in this roll.
func (ro *rolling) failedRestartsFor(host string) (all []baseline.FailedRestart) {
	c := ro.run.Cluster
	gets := func(host, name string) (version model.Software) {
		if planned := ro.run.Plan.Updates; planned != nil {
			for _, one := range planned.On(host) {
				if one.Name == name {
					version = model.Software{Name: name, Version: one.New}
				}
			}
		}
		return version
	}
	for _, u := range ro.suspects {
		for _, f := range repair.FailedRestarts(u.ClusterItem, c.Name, u.Where) {
			own := gets(host, f.Package())
			isAllowed := own.String() == f.Version && slices.Contains(c.Suspects.Allowed, own)
			// The plan of a patch has just read which versions the victim has.
			isOnVictim := ospatch.IsPatch(ro.run.Request) && slices.Contains(u.OnVictim(), f.Version) && gets(u.Host, f.Package()).Name == ""
			if !isAllowed && (!isOnVictim || !ro.hasRun(u.Host, f)) {
				all = append(all, f)
			}
		}
	}
	return all
}

// hasRun reports whether a host has passed its turn while the services of a failed restart ran that version.
func (ro *rolling) hasRun(host string, f baseline.FailedRestart) bool {
	for _, h := range ro.passedAmong([]string{host}) {
		steps := ro.run.Steps[ro.turns[h.host].first:ro.turns[h.host].end]
		spared := baseline.RestartHazards(checkIn(steps, turn.Baseline).OldCode, []baseline.FailedRestart{f})
		if checkIn(steps, turn.Compare).Observed && len(spared) == 0 && slices.ContainsFunc(f.Units, h.baseline.Has) {
			return true
		}
	}
	return false
}
