package runs

import (
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
)

// RollProgress says how far a host-by-host change (a roll) got on each node. It returns nil for any other run.
func (r Run) RollProgress() []turn.Progress {
	if r.Plan == nil {
		return nil
	}
	return roll.Progress(*r.Plan, r.resultsOf(r.Steps))
}

// LeftOut returns the hosts that a host-by-host change left out: those that were skipped, and those that didn't answer.
func (r Run) LeftOut() []string {
	if r.Plan == nil {
		return nil
	}
	return roll.LeftOut(*r.Plan, r.resultsOf(r.Steps))
}

// resultsOf returns the results, without output, of those steps that were sent or ended. steps are some or all of the run's steps.
// A command that may still be running on its node counts as begun, and as not having ended well.
func (r *Run) resultsOf(steps []StepRecord) model.Results {
	results := make(model.Results, 0, len(steps))
	for _, s := range steps {
		isLostStep := r.State == Lost && s.Exit == nil
		hasNoKnownEnd := s.Ended.IsZero() || isLostStep

		result := s.Result()
		switch {
		case s.Sent && hasNoKnownEnd:
			result.Trouble = "it hasn't ended"
			result.NotBegun = false
			results = append(results, result)
		case !s.Ended.IsZero():
			results = append(results, result)
		}
	}

	return results
}

// Result returns how a step ended, without its output.
func (s StepRecord) Result() model.Result {
	result := s.Step.Result()
	result.Trouble = s.Trouble
	result.Cause = s.Cause
	result.Fix = s.Fix
	result.Began = s.Started
	result.Reboot = s.Reboot
	result.LeftOut = s.LeftOut
	result.Services = s.Services
	if s.Exit != nil {
		result.Exit = *s.Exit
	}

	// Begun is set when a node claims a command that outlives its SSH connection. A repeatable step is a plain SSH command, so Begun says
	// nothing about it. A reboot that was ordered counts as begun.
	mayHaveBegun := s.Begun || s.Step.Repeatable || s.Reboot.State == turn.Ordered
	result.NotBegun = s.Exit == nil && !mayHaveBegun
	return result
}
