package gate

import (
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// inGuardedRoll reports whether the next step is part of one node's work in a roll, which changes node after node and checks their health.
func (q question) inGuardedRoll() bool {
	isRoll := q.run.Plan != nil && q.run.Plan.Roll != nil
	return isRoll && q.run.Steps[q.Step].Step.Turn.Node != ""
}

// rollInTime fails a roll, which changes node after node, if alsbot was down or had no contact for long during the run. The roll then takes
// no further node out of service, even if later steps ended since. Steps that check a node, bring it back or clean up may run at any time.
func (q question) rollInTime() *Answer {
	step := q.run.Steps[q.Step].Step
	onlyReads := step.Repeatable && step.Tolerate // The step is a read whose failure stops nothing.
	bringsBack := slices.Contains([]turn.Phase{turn.Baseline, turn.Compare, turn.Healthy, turn.Undrain}, step.Turn.Phase)
	if bringsBack || step.Always || onlyReads {
		return nil
	}
	if !wasAbsent(q.run.Steps, q.now) {
		return nil
	}
	return q.failAfterAbsence()
}

// failAfterAbsence fails a run that alsbot left unattended for too long.
func (q question) failAfterAbsence() *Answer {
	return q.end(runs.Failed, fmt.Sprintf("alsbot was down or had no contact for more than %s during the run", prose.Duration(StartBy)))
}

// wasAbsent reports whether alsbot left a node-by-node run unattended for long. Waiting for a reboot, or in a pause, is no absence.
// The steps of one node are its turn. Turns overlap and needn't begin in their order, so a step is compared only with the earlier steps of
// its own turn.
func wasAbsent(steps []runs.StepRecord, now time.Time) bool {
	var lastActivity, lastActivityInTurn time.Time
	for i := range steps {
		s := &steps[i]
		if i > 0 && s.Step.Turn.Node != steps[i-1].Step.Turn.Node {
			lastActivityInTurn = time.Time{}
		}

		// A step is Late if alsbot noticed its end, or came back to its wait, only after a long absence.
		startedLate := !lastActivityInTurn.IsZero() && s.Started.Sub(lastActivityInTurn) > StartBy
		if s.Late || startedLate {
			return true
		}

		if !s.Ended.IsZero() { // Watched is later than Ended if the next step had to wait for another turn's step on the same host.
			lastActivityInTurn = latest(lastActivityInTurn, latest(s.Ended, s.Watched))
			lastActivity = latest(lastActivity, lastActivityInTurn)
		}
	}

	return !lastActivity.IsZero() && now.Sub(lastActivity) > StartBy
}
