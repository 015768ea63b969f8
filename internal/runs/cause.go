package runs

import (
	"slices"

	"alsbot/internal/model/cause"
	"alsbot/internal/patch/suspect"
)

// Mistyped reports whether a person's command was refused for its wording before it began, or searched in vain for a name that they typed.
// The run is recorded as failed, but nothing is wrong with the cluster.
func (r *Run) Mistyped() bool {
	if r.State != Failed || r.By.Source == FromSchedule {
		return false
	}
	if r.Verdict != nil && r.Verdict.Mistyped {
		return true
	}

	wasRefused := r.Trouble != "" && r.Started.IsZero()
	return wasRefused && r.Misworded()
}

// Misworded reports whether the command has to be reworded, because the same command would be refused again.
func (r *Run) Misworded() bool {
	// The command was refused before it got a plan.
	if r.Plan == nil {
		return r.Cause.Code == cause.Wording
	}

	finding, isStopped := r.Plan.Stopped()
	// Reword marks advice to type another command.
	isStoppedForWording := isStopped && finding.Fix.Reword
	return isStoppedForWording || r.Next.Reword
}

// completeCause sets the code of the cause in a failed run that has no code yet.
func (r *Run) completeCause() {
	if r.State != Failed || r.Cause.Code != "" {
		return
	}

	switch {
	case r.isHeldBack():
		r.Cause.Code = cause.Suspect
	case r.Misworded():
		r.Cause.Code = cause.Wording
	default:
		r.Cause.Code = cause.Other
	}
}

// isHeldBack reports whether the run stopped because one of its updates is suspected of having broken a host.
// The run may have stopped in its plan, or between two hosts.
func (r *Run) isHeldBack() bool {
	stoppedBetweenTurns := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Cause == cause.Suspect })
	stoppedInPlan := r.Plan != nil && suspect.Stops(*r.Plan)
	return stoppedBetweenTurns || stoppedInPlan
}

// deriveEarlierCause sets the code of the cause in a run that failed without a plan under a release before 1.3.0. Those releases
// stored no code, but they advised a retry unless the command's wording was at fault.
func (r *Run) deriveEarlierCause() {
	failedWithoutCode := r.State == Failed && r.Cause.Code == "" && r.Plan == nil
	if failedWithoutCode && !slices.Contains(r.Next.Commands, "retry "+r.ID) {
		r.Cause.Code = cause.Wording
	}
}
