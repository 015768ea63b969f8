package worker

import (
	"cmp"
	"context"
	"slices"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs"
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
		for _, f := range failedhost.FailedRestarts(u.ClusterItem, c.Name, u.Where) {
			own := gets(host, f.Package())
			isAllowed := own.String() == f.Version && slices.Contains(c.Suspects.Allowed, own)
			// The plan of a patch has just read which versions the victim has.
			isOnFailedHost := osupdates.IsPatch(ro.run.Request) && slices.Contains(u.OnFailedHost(), f.Version) && gets(u.Host, f.Package()).Name == ""
			if !isAllowed && (!isOnFailedHost || !ro.hasRun(u.Host, f)) {
				all = append(all, f)
			}
		}
	}

	return all
}

// hasRun reports whether a host has passed its turn while the services of a failed restart ran that version.
func (ro *rolling) hasRun(host string, f baseline.FailedRestart) bool {
	for _, h := range ro.passedAmong([]string{host}) {
		steps := ro.run.Steps[ro.turns[h.index].first:ro.turns[h.index].end]
		spared := baseline.FailedRestartRisks(checkIn(steps, turn.Baseline).OldCode, []baseline.FailedRestart{f})
		if checkIn(steps, turn.Compare).Observed && len(spared) == 0 && slices.ContainsFunc(f.Units, h.baseline.Has) {
			return true
		}
	}
	return false
}

// subjectsBeforeRestart returns what a guard's look has to read for noteBeforeRestart.
func subjectsBeforeRestart(before baseline.Check) []string {
	if len(before.OldCode) == 0 {
		return nil
	}
	return before.Baseline.While(baseline.Drained).Subjects()
}

// noteBeforeRestart notes in a guarded step what tells the turn's own updates from those of other installers as the cause of a loss.
// Another installer may have been at work since the baseline.
func noteBeforeRestart(r *runs.Run, s *runs.StepRecord, before baseline.Check, look baseline.Observation) {
	if slices.ContainsFunc(r.Steps, func(other runs.StepRecord) bool { return other.Reboot.State == turn.Rebooted }) {
		return
	}

	if len(before.OldCode) > 0 {
		lost, _ := before.Baseline.While(baseline.Drained).Compare(look, r.Cluster.Roll.Ignore)
		s.Services.LostEarly = slices.ContainsFunc(lost, func(loss baseline.Loss) bool {
			return loss.IsError() || loss.Kind == baseline.Failed || loss.Kind == baseline.Crashing
		})
	}

	var known []string
	for _, old := range before.OldCode {
		known = append(known, old.Package())
	}

	for _, one := range cmp.Or(r.Plan.Updates, &changelog.Planned{}).On(s.Step.Node) {
		known = append(known, one.Name)
	}

	if osupdates.IsPatch(r.Request) {
		s.Services.OldCode = slices.DeleteFunc(look.OldCode(), func(old baseline.OldCode) bool { return slices.Contains(known, old.Package()) })
	}
}
