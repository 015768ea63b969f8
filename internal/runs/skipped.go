package runs

import (
	"alsbot/internal/backup/archives"
	"alsbot/internal/model/turn"
)

// This file says which steps of a run are left to do after a failure or a cancel.

// Skips reports whether step i is skipped. See Skipped.
func (r *Run) Skips(i int) bool { return r.Skipped()[i] }

// Skipped reports for each step whether it is skipped because of a failure or a cancel. In a search for a file through several backups,
// the remaining steps are also skipped once one gave the answer.
//
// A clean-up step, marked Always, still runs if the run's command began. Before that, it could undo somebody else's work. Hooks after
// the command always run. In a host-by-host change (a roll), the work on the clean-up step's own node must have begun.
//
// A turn is the steps for one node. A guarded roll, whose plan has a Roll, may run several turns at once. A failure ends its own turn
// and keeps new turns from beginning. The others finish.
func (r *Run) Skipped() []bool {
	isGuardedRoll := r.Plan != nil && r.Plan.Roll != nil
	turns, anyStepFailed := r.turnStates()
	skipped := make([]bool, len(r.Steps))

	// These describe the steps before the present one. The keys are the nodes of turns.
	earlierStepFailed := false
	searchIsOver := false
	failedIn := map[string]bool{}
	beganIn := map[string]bool{} // The key "" stands for the whole run.

	for i := range r.Steps {
		step := &r.Steps[i]
		node := step.Step.Turn.Node

		isStopped := earlierStepFailed
		if isGuardedRoll && node != "" {
			mayNotBegin := anyStepFailed && turns[node] != turn.Begun
			isStopped = failedIn[node] || turns[node] == turn.LeftOut || mayNotBegin
		}

		if isStopped || r.Cancel != nil {
			hasWorkToCleanUp := step.Step.OfHook() || beganIn[node]
			runsAnyway := step.Step.Always && hasWorkToCleanUp
			skipped[i] = !runsAnyway
		}

		if archives.IsSearch(step.Step) {
			skipped[i] = skipped[i] || searchIsOver
			searchIsOver = searchIsOver || step.endsSearch()
		}

		if step.HasFailed() {
			earlierStepFailed = true
			failedIn[node] = true
		}

		if step.Begun && !step.Step.OfHook() {
			beganIn[node] = true
			beganIn[""] = true
		}
	}

	return skipped
}

// endsSearch reports whether a step of a search through backups ended, and didn't ask for the search to go on.
func (s StepRecord) endsSearch() bool {
	searchGoesOn := s.Exit != nil && *s.Exit == archives.SearchGoesOn
	return !s.Ended.IsZero() && !searchGoesOn
}

// turnStates returns, for a host-by-host change, the nodes on which the work has begun and those that the run skipped.
// A node that still waits has no entry. anyFailed is true if any step of the run failed.
func (r *Run) turnStates() (turns map[string]turn.State, anyFailed bool) {
	turns = map[string]turn.State{}
	for i := range r.Steps {
		s := &r.Steps[i]
		anyFailed = anyFailed || s.HasFailed()
		switch {
		case s.LeftOut:
			turns[s.Step.Turn.Node] = turn.LeftOut
		case s.Sent || !s.Ended.IsZero():
			turns[s.Step.Turn.Node] = turn.Begun
		}
	}

	return turns, anyFailed
}

// Verifying reports whether the steps of a running run have ended, as far as the record knows, and only the verification is left.
// The steps of a read-only command are stored only at its end, so such a run never reports true.
func (r Run) Verifying() bool {
	if r.State != Running || len(r.Steps) == 0 {
		return false
	}

	for i, isSkipped := range r.Skipped() {
		step := &r.Steps[i]
		willNeverStart := isSkipped && step.Started.IsZero()
		if step.Ended.IsZero() && !willNeverStart {
			return false
		}
	}
	return true
}
