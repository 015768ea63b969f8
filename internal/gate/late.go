package gate

import (
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/runs"
)

// A run that begins too late surprises people: roles stop at a time that nobody has chosen.
const (
	// StartBy is how long after its turn has come a run, or a step of it, still begins.
	StartBy = 10 * time.Minute
	// planBy is how long after a request alsbot still plans a run that needs no approval. A request from a form
	// is as old as the plan that the form has shown, which is ten minutes at most.
	planBy = 10*time.Minute + StartBy
	// queueFor is how long after its --at a run that restarts or destroys waits behind the runs that were due with it.
	queueFor = 2 * time.Hour
	// backupFor is how long such a run waits for the backup of its own night, which may have grown.
	backupFor = 6 * time.Hour
	// approvalHolds is how long a run waits for its turn. The approver has judged the present, not next month.
	approvalHolds = 24 * time.Hour
	// windowEvery is how long a run may have to wait for a window.
	windowEvery = 7 * 24 * time.Hour
)

// OpenFor returns how long a request for approval stays open from now. most is the config's limit.
func OpenFor(r runs.Run, now time.Time, most time.Duration) time.Duration {
	switch {
	case TimeOf(r).IsZero():
		return most
	case IsAskedAhead(r) && (now.Before(r.At) || r.State == runs.Planned):
		return r.At.Sub(now)
	case r.State == runs.Queued: // Only now, at its turn, the run has turned out to need approval.
		return min(most, latest(TimeOf(r), now).Add(StartBy).Sub(now))
	case IsEarly(r): // The turn of a later cluster may come long after the sequence's --at.
		return most
	}

	return min(most, r.At.Add(StartBy).Sub(now))
}

// inTime ends a run whose deadline has passed.
func (q question) inTime() *Answer {
	by, why := q.deadline()
	if by.IsZero() || q.now.Before(by) {
		return nil
	}
	if out := q.run.NoContact; out != nil {
		why += ". Since " + clock(out.Since) + ", " + out.Cause
	}
	return q.end(runs.Expired, why)
}

// deadline returns when the run expires in its present state, and the reason to show then. The zero time means never.
func (q question) deadline() (by time.Time, why string) {
	r := q.run
	since, _ := q.decided()
	sent := func(s runs.StepRecord) bool { return s.Sent || !s.Ended.IsZero() }
	switch {
	case r.Effect == model.Read || r.Request.Dry || r.Cancel != nil:
	case r.State == runs.Planned && q.badWhenLate() && !q.NeedsApproval:
		return r.Asked.Add(max(planBy, q.CatchUp)), notInTime(r.Asked)
	case r.State == runs.Awaiting && q.Approval.State == runs.ApprovalWaiting:
		return q.Approval.Expires, "no one approved it in time"
	// Unsure is the time since which the lookup of people's access has failed.
	case (r.State == runs.Awaiting || r.State == runs.Queued) && !r.Unsure.IsZero():
		by = r.Unsure.Add(StartBy)
		why = fmt.Sprintf("for %s, alsbot couldn't look up the access of its requester or approvers in Slack", StartBy)
		if own, _ := q.queueDeadline(); r.State == runs.Queued && !own.IsZero() {
			by = earliest(by, own)
		}
	case r.State == runs.Awaiting && q.approved():
		return since.Add(StartBy), fmt.Sprintf("it was approved, but alsbot couldn't start it within %s", StartBy)
	case r.State == runs.Queued:
		return q.queueDeadline()
	case r.State == runs.Running && !slices.ContainsFunc(r.Steps, sent):
		return r.Started.Add(StartBy), notInTime(r.Started)
	}

	return by, why
}

// queueDeadline returns when a queued run expires, and the reason to show then. The zero time means never.
func (q question) queueDeadline() (by time.Time, why string) {
	r := q.run
	since, what := q.decided()
	switch missed := q.Queue.MissedTurn; {
	case q.Queue.Free && q.badWhenLate() && !missed.IsZero():
		return missed, notInTime(missed)
	case q.BreaksGlass: // After that time, somebody can approve it.
		return r.Queued.Add(StartBy), notInTime(r.Queued)
	case !r.At.IsZero():
		return q.timedDeadline()
	case IsEarly(r) && q.Night.WaitsFor() != "": // Each of the runs that it waits for has its own limit.
	case q.approved() || q.badWhenLate():
		if due := latest(TimeOf(r), q.Night.lastEvent()); IsEarly(r) && due.After(since) {
			since, what = due, "due"
		}
		holds := approvalHolds
		if q.Windowed(r) {
			holds += windowEvery
		} else if IsEarly(r) && disrupts(r) && !q.Resumes {
			holds = q.Night.patience(since, queueFor)
		}
		return since.Add(holds), fmt.Sprintf("its turn didn't come within %.0f hours after it was %s", holds.Hours(), what)
	}

	return by, why
}

// timedDeadline returns when a queued run with --at expires, and why. Its lateness counts from the moment when its turn comes.
func (q question) timedDeadline() (by time.Time, why string) {
	due := latest(q.run.At, q.Approval.Posted)
	var attended time.Time
	switch {
	case !q.run.Held.IsZero(): // Since then the run has waited outside its queue for others of its night.
		attended = q.run.Held
	case q.Queue.Joined:
		attended = q.run.Joined
	}

	if attended.IsZero() || attended.After(due.Add(StartBy)) { // alsbot was down at the run's time.
		return due.Add(StartBy), notInTime(due)
	}

	limit := approvalHolds
	if q.plannedDisruption() {
		limit = q.Night.patience(due, queueFor)
	}

	by = due.Add(limit)
	why = fmt.Sprintf("its turn didn't come within %.0f hours after %s", limit.Hours(), clock(due))
	if limit == backupFor {
		why = fmt.Sprintf("the backup before it hadn't ended %.0f hours after %s", limit.Hours(), clock(due))
	}

	if turn, came := q.turnAfter(due); came && turn.Add(StartBy).Before(by) {
		return turn.Add(StartBy), notInTime(turn)
	}
	return by, why
}

// turnAfter returns when the runs ahead of a run that was due at a time have left the queue. came is false
// while one is still there. A restart doesn't wait for an older run with an unknown outcome.
func (q question) turnAfter(due time.Time) (turn time.Time, came bool) {
	turn = due
	if !q.run.Held.IsZero() { // The run has had to wait outside its queue for others of its night.
		if q.Night.HasOpenEarlier() || q.Night.WaitsFor() != "" {
			return turn, false
		}
		turn = latest(turn, q.Night.lastEvent())
	}

	for _, other := range q.Queue.Ahead {
		left := other.Ended
		switch {
		case other.State == runs.Lost && q.plannedDisruption():
			return due, true
		case !other.State.Final() && q.Queue.Free: // The other run has left the queue, to wait for its window or for approval.
			left = other.Queued
		case !other.State.Final(), other.State == runs.Lost && other.Settled == nil: // A lost run blocks until it is acknowledged.
			return turn, false
		case other.State == runs.Lost:
			left = other.Settled.At
		case other.Started.IsZero(): // If its end is on record much later than this, alsbot was down.
			left = earliest(left, turn.Add(StartBy))
		}

		turn = latest(turn, left)
	}

	return turn, true
}

func notInTime(due time.Time) string {
	return fmt.Sprintf("it was due to start at %s, but alsbot couldn't start it within %s", clock(due), StartBy)
}

// badWhenLate reports whether the run does harm long after its request: the person who made it may have
// done without it, or roles would stop. A schedule's backup is welcome later, too.
func (q question) badWhenLate() bool {
	return q.run.By.Source == runs.FromSlack || q.run.By.Source == runs.FromLocal || q.run.Effect == model.Restart
}

// stepInTime ends a run whose next step would stop roles long after the step before, because alsbot was down or had no
// contact. A step that starts roles may still run late. A late step that ends maintenance mode may not, because somebody else
// may have turned that mode on since.
func (q question) stepInTime() *Answer {
	if q.inGuardedRoll() {
		return q.rollInTime()
	}

	step := q.run.Steps[q.Step].Step
	before := q.run.Steps[:q.Step]
	on, setsMode := probe.SetsMaintenance(step)
	endsMode := setsMode && !on

	// A step is Late if alsbot noticed its end, or came back to its wait, only after a long absence.
	if i := slices.IndexFunc(before, func(s runs.StepRecord) bool { return s.Late }); endsMode && i >= 0 {
		return q.learnedLate(before[i].Ended)
	}

	onlyReadsOnce := step.Repeatable && step.Patience == 0
	// Always marks a clean-up step, and Resumes a run that brings service back.
	harmlessWhenLate := !disrupts(q.run) || step.Always || onlyReadsOnce || q.Resumes
	if !endsMode && harmlessWhenLate {
		return nil
	}
	if since := lastEnd(before); !since.IsZero() && q.now.Sub(since) > StartBy {
		return q.learnedLate(since)
	}

	waitedUnattended := func(s runs.StepRecord) bool { return s.Late && s.Step.Patience > 0 }
	if slices.ContainsFunc(before, waitedUnattended) {
		return q.absent()
	}
	return nil
}

// learnedLate fails a run because alsbot has noticed the end of an earlier step too late.
func (q question) learnedLate(ended time.Time) *Answer {
	return q.end(runs.Failed, "a step before it ended at "+clock(ended)+", and alsbot learned of that only now")
}

// lastEnd returns when the last of some steps has ended; the zero time if none has.
func lastEnd(steps []runs.StepRecord) (at time.Time) {
	for _, s := range steps {
		at = latest(at, s.Ended)
	}
	return at
}
