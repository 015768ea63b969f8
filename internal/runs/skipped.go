package runs

import (
	"alsbot/internal/backup/archives"
	"alsbot/internal/model/turn"
)

// This file says which steps of a run are left to do after a failure or a cancel.

// Skips reports whether step i is skipped. See Skipped.
func (r *Run) Skips(i int) bool { return r.Skipped()[i] }

// Skipped reports for each step whether it is skipped because of a failure or a cancel, or because its search is over.
//
// A clean-up step still runs if the command has begun. Before that, it could undo somebody else's work. Hooks after the command
// always run. In a roll, the turn of the clean-up step's own node must have begun.
//
// In a guarded roll, several turns may be at work. A failure ends its own turn and keeps new turns from beginning. The others finish.
func (r *Run) Skipped() []bool {
	guarded := r.Plan != nil && r.Plan.Roll != nil
	turns, anyFailed := r.turnStates()
	skipped := make([]bool, len(r.Steps))
	failedBefore, searchIsOver := false, false
	failedIn := map[string]bool{}

	// began has the turns in which a command has begun. The key "" stands for the whole run.
	began := map[string]bool{}
	for i := range r.Steps {
		s := &r.Steps[i]
		node := s.Step.Turn.Node
		broken := failedBefore
		if guarded && node != "" {
			broken = failedIn[node] || turns[node] == turn.LeftOut || anyFailed && turns[node] != turn.Begun
		}

		cleansUp := s.Step.Always && (s.Step.OfHook() || began[node])
		skipped[i] = (broken || r.Cancel != nil) && !cleansUp
		if archives.IsSearch(s.Step) {
			skipped[i] = skipped[i] || searchIsOver
			searchIsOver = searchIsOver || !s.Ended.IsZero() && (s.Exit == nil || *s.Exit != archives.SearchGoesOn)
		}

		if s.Bad() {
			failedBefore = true
			failedIn[node] = true
		}

		if s.Begun && !s.Step.OfHook() {
			began[node] = true
			began[""] = true
		}
	}

	return skipped
}

// turnStates says which turns have begun or are left out, and whether any step of the run has failed.
func (r *Run) turnStates() (turns map[string]turn.State, anyFailed bool) {
	turns = map[string]turn.State{}
	for i := range r.Steps {
		s := &r.Steps[i]
		anyFailed = anyFailed || s.Bad()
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
// The steps of a read are recorded with its verdict, so a read never reports true.
func (r Run) Verifying() bool {
	if r.State != Running || len(r.Steps) == 0 {
		return false
	}
	for i, skipped := range r.Skipped() {
		if s := &r.Steps[i]; s.Ended.IsZero() && (!s.Started.IsZero() || !skipped) {
			return false
		}
	}
	return true
}
