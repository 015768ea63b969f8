package runs

import (
	"slices"

	"alsbot/internal/model/cause"
	"alsbot/internal/patch/suspect"
)

// Mistyped reports whether a person's command was refused for its wording before it began. The run is recorded as failed, but
// nothing is wrong with the cluster.
func (r *Run) Mistyped() bool {
	return r.State == Failed && r.Trouble != "" && r.Started.IsZero() && r.By.Source != FromSchedule && r.Misworded()
}

// Misworded reports whether the command has to be reworded, because the same command would be refused again.
func (r *Run) Misworded() bool {
	if r.Plan == nil {
		return r.Cause.Code == cause.Wording
	}
	f, stopped := r.Plan.Stopped()
	return stopped && f.Fix.Reword || r.Next.Reword
}

// completeCause gives a code to a failed run that has none.
func (r *Run) completeCause() {
	switch {
	case r.State != Failed, r.Cause.Code != "":
	case r.isHeldBack():
		r.Cause.Code = cause.Suspect
	case r.Misworded():
		r.Cause.Code = cause.Wording
	default:
		r.Cause.Code = cause.Other
	}
}

// isHeldBack reports whether a suspect update has stopped the run, in its plan or between two turns.
func (r *Run) isHeldBack() bool {
	betweenTurns := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Cause == cause.Suspect })
	return betweenTurns || (r.Plan != nil && suspect.Stops(*r.Plan))
}

// deriveEarlierCause gives a code to a run that a release before 1.3.0 has failed without a plan. Those releases advised a retry
// unless the command's wording was at fault.
func (r *Run) deriveEarlierCause() {
	if r.State == Failed && r.Cause.Code == "" && r.Plan == nil && !slices.Contains(r.Next.Commands, "retry "+r.ID) {
		r.Cause.Code = cause.Wording
	}
}
