package gate

import (
	"fmt"
	"time"

	"alsbot/internal/prose"
	"alsbot/internal/turn"
	"alsbot/runs"
)

// inGuardedRoll reports whether the step that is to be sent belongs to a roll that checks the health of its nodes.
func (q question) inGuardedRoll() bool {
	return q.run.Plan != nil && q.run.Plan.Roll != nil && q.run.Steps[q.Step].Step.Turn.Node != ""
}

// rollInTime is stepInTime for a guarded roll. After a long absence of alsbot, the roll takes no node out of service, even if
// later steps have ended since. The steps that bring a node back are welcome at any time.
func (q question) rollInTime() *Answer {
	step := q.run.Steps[q.Step].Step
	onlyAsks := step.Repeatable && step.Tolerate // The step is a read whose failure stops nothing.
	if step.Turn.Phase == turn.Healthy || step.Turn.Phase == turn.Undrain || step.Always || onlyAsks {
		return nil
	}
	if !wasAbsent(q.run.Steps[:q.Step], q.now) {
		return nil
	}
	return q.absent()
}

// absent fails a run that alsbot has left unattended for too long.
func (q question) absent() *Answer {
	return q.end(runs.Failed, fmt.Sprintf("alsbot was down or had no contact for more than %s during the run", prose.Duration(StartBy)))
}

// wasAbsent reports whether alsbot has left some steps unattended for long. Waiting for a reboot, or in a pause, is no absence.
func wasAbsent(steps []runs.StepRecord, now time.Time) bool {
	var last time.Time
	for _, s := range steps {
		// A step is Late if alsbot noticed its end, or came back to its wait, only after a long absence.
		if s.Late || !last.IsZero() && s.Started.Sub(last) > StartBy {
			return true
		}
		last = latest(last, s.Ended)
	}
	return !last.IsZero() && now.Sub(last) > StartBy
}
