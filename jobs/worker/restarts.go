package worker

import (
	"context"
	"slices"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/suspect"
	"alsbot/internal/runs"
)

// This file decides which restarts a turn must leave out. That may change while a roll is running.

// readSuspects reads the suspect updates again, because a host of another cluster may have failed since the plan.
func (ro *rolling) readSuspects(ctx context.Context) (err error) {
	ro.suspects, err = ro.w.Recheck.Planner.SuspectsFor(ctx, ro.run.Request.Cluster)
	return err
}

// failedRestartsFor returns the restarts that failed on other hosts with suspect versions, and that a host's turn must not repeat.
// A version doesn't count if the turn is allowed to install it, or if the host that failed with it has passed with it in this roll.
func (ro *rolling) failedRestartsFor(host string) (forbidden []baseline.FailedRestart) {
	c := ro.run.Cluster
	for _, update := range ro.suspects {
		for _, restart := range failedhost.FailedRestarts(update.ClusterItem, c.Name, update.Where) {
			planned := ro.plannedVersion(host, restart.Package())
			isAllowed := planned.String() == restart.Version && slices.Contains(c.Suspects.Allowed, planned)
			if !isAllowed && !ro.isCleared(update, restart) {
				forbidden = append(forbidden, restart)
			}
		}
	}

	return forbidden
}

// plannedVersion returns the version of a package that the plan installs on a host. It is the zero value if the plan installs none.
func (ro *rolling) plannedVersion(host, packageName string) (version model.Software) {
	updates := ro.run.Plan.Updates
	if updates == nil {
		return model.Software{}
	}

	for _, update := range updates.On(host) {
		if update.Name == packageName {
			version = model.Software{Name: packageName, Version: update.New}
		}
	}
	return version
}

// isCleared reports whether the host on which a restart failed has passed its turn in this roll with the same suspect version.
func (ro *rolling) isCleared(update suspect.Update, restart baseline.FailedRestart) bool {
	if !osupdates.IsPatch(ro.run.Request) { // Only the plan of a patch has just read which versions the failed host has.
		return false
	}

	hasVersion := slices.Contains(update.OnFailedHost(), restart.Version)
	keepsVersion := ro.plannedVersion(update.Host, restart.Package()).Name == ""
	return hasVersion && keepsVersion && ro.hasPassedWith(update.Host, restart)
}

// hasPassedWith reports whether a host proves that a version works, although a service failed to restart with that version on
// another host. The host must have passed its turn in this roll, with the service already running the new version.
func (ro *rolling) hasPassedWith(host string, restart baseline.FailedRestart) bool {
	for _, h := range ro.passedAmong([]string{host}) { // The list is empty unless the host passed.
		steps := ro.run.Steps[ro.turns[h.index].first:ro.turns[h.index].end]
		oldCode := checkOfPhase(steps, turn.Baseline).OldCode
		ranOldCode := len(baseline.FailedRestartRisks(oldCode, []baseline.FailedRestart{restart})) > 0
		wasObserved := checkOfPhase(steps, turn.Compare).Observed
		if wasObserved && !ranOldCode && slices.ContainsFunc(restart.Units, h.baseline.Has) {
			return true
		}
	}
	return false
}

// subjectsBeforeRestart returns what a guard's inspection must read for noteBeforeRestart. before is the turn's baseline check.
func subjectsBeforeRestart(before baseline.Check) []string {
	if len(before.OldCode) == 0 {
		return nil
	}
	return before.Baseline.While(baseline.Drained).Subjects()
}

// noteBeforeRestart records evidence in the guarded step s. The evidence later shows whether a loss was caused by the turn's own updates
// or by those of another installer, which may have run since the baseline. It records whether something was lost before any restart,
// and the old code that neither the baseline nor the plan explains. After a reboot it records nothing.
func noteBeforeRestart(r *runs.Run, s *runs.StepRecord, before baseline.Check, observation baseline.Observation) {
	hasRebooted := slices.ContainsFunc(r.Steps, func(other runs.StepRecord) bool { return other.Reboot.State == turn.Rebooted })
	if hasRebooted {
		return
	}

	if len(before.OldCode) > 0 {
		lost, _ := before.Baseline.While(baseline.Drained).Compare(observation, r.Cluster.Roll.Ignore)
		s.Services.LostEarly = slices.ContainsFunc(lost, func(loss baseline.Loss) bool {
			return loss.IsError() || loss.Kind == baseline.Failed || loss.Kind == baseline.Crashing
		})
	}

	if !osupdates.IsPatch(r.Request) {
		return
	}

	var knownPackages []string
	for _, old := range before.OldCode {
		knownPackages = append(knownPackages, old.Package())
	}
	if r.Plan.Updates != nil {
		for _, update := range r.Plan.Updates.On(s.Step.Node) {
			knownPackages = append(knownPackages, update.Name)
		}
	}

	isKnown := func(old baseline.OldCode) bool { return slices.Contains(knownPackages, old.Package()) }
	s.Services.OldCode = slices.DeleteFunc(observation.OldCode(), isKnown)
}
