package runs

import (
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
)

// RollProgress says what the run's roll has done to each node so far. It returns nil for a run that is no roll.
func (r Run) RollProgress() []turn.Progress {
	if r.Plan == nil {
		return nil
	}
	return roll.Progress(*r.Plan, r.resultsOf(r.Steps))
}

// LeftOut returns the hosts that the run's roll has left out: those that were skipped, and those that didn't answer.
func (r Run) LeftOut() []string {
	if r.Plan == nil {
		return nil
	}
	return roll.LeftOut(*r.Plan, r.resultsOf(r.Steps))
}

// resultsOf returns the results, without output, of those of the run's steps that have been sent or have ended.
func (r *Run) resultsOf(steps []StepRecord) model.Results {
	results := make(model.Results, 0, len(steps))
	for _, s := range steps {
		switch res := s.Result(); {
		case s.Sent && (s.Ended.IsZero() || r.State == Lost && s.Exit == nil): // The command may be at work on its node.
			res.Trouble = "it hasn't ended"
			res.NotBegun = false
			results = append(results, res)
		case !s.Ended.IsZero():
			results = append(results, res)
		}
	}

	return results
}

// Result returns how a step has ended, without its output.
func (s StepRecord) Result() model.Result {
	res := s.Step.Result()
	res.Trouble = s.Trouble
	res.Cause = s.Cause
	res.Fix = s.Fix
	res.Began = s.Started
	res.Reboot = s.Reboot
	res.LeftOut = s.LeftOut
	res.Services = s.Services
	if s.Exit != nil {
		res.Exit = *s.Exit
	}

	// No node claims a repeatable step, so Begun says nothing about it. A reboot that was ordered counts as begun.
	res.NotBegun = s.Exit == nil && !s.Begun && !s.Step.Repeatable && s.Reboot.State != turn.Ordered
	return res
}
