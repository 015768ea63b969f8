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

// failedRestartsFor returns the service restarts that a host must not try, because they failed on another host with a suspect version.
// A version doesn't count if this run may install it on the host, or if the host that failed has now proved that it works.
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

// isCleared reports whether a suspect version has turned out to work. A service failed to restart with it on some host, and that same
// host has now passed its turn in this run, with the version still installed.
func (ro *rolling) isCleared(update suspect.Update, restart baseline.FailedRestart) bool {
	if !osupdates.IsPatch(ro.run.Request) { // Only the plan of a patch has just read which versions the failed host has.
		return false
	}

	hasVersion := slices.Contains(update.OnFailedHost(), restart.Version)
	// An empty name means that this run installs no other version there.
	keepsVersion := ro.plannedVersion(update.Host, restart.Package()).Name == ""
	return hasVersion && keepsVersion && ro.provesVersion(update.Host, restart)
}

// provesVersion reports whether a host proves that a version works, although a service failed to restart with that version earlier.
// The host must have passed its turn in this run, with the service already running the new version.
func (ro *rolling) provesVersion(host string, restart baseline.FailedRestart) bool {
	for _, h := range ro.hostsThatPassed([]string{host}) { // The list is empty unless the host passed.
		steps := ro.run.Steps[ro.turns[h.index].first:ro.turns[h.index].end]
		// OldCode lists the installed versions whose services still ran the replaced files when the turn began.
		oldCode := checkOfPhase(steps, turn.Baseline).OldCode
		ranOldCode := len(baseline.FailedRestartRisks(oldCode, []baseline.FailedRestart{restart})) > 0
		wasObserved := checkOfPhase(steps, turn.Compare).Observed
		if wasObserved && !ranOldCode && slices.ContainsFunc(restart.Units, h.baseline.Has) {
			return true
		}
	}
	return false
}

// subjectsBeforeRestart returns the services and sites to inspect just before a restart or a reboot, for noteBeforeRestart. before is
// the host's state before its change. There are none unless services still ran the replaced files of an earlier update (OldCode).
func subjectsBeforeRestart(before baseline.Check) []string {
	if len(before.OldCode) == 0 {
		return nil
	}
	return before.Baseline.While(baseline.Drained).Subjects()
}

// noteBeforeRestart records in s, a step that restarts services or reboots, evidence about who is to blame if a service then fails.
// The cause may be this run's updates, or those of another installer. before is the host's state before its change, and observation
// is its state now. It records whether something had already stopped working (LostEarly). It also records the updates that await
// a restart (OldCode), and that neither before nor the plan explains. After a reboot it records nothing.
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
