package gate

import (
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/runs"
)

// A run that begins too late surprises people: roles stop at a time that nobody chose.
const (
	// StartBy is how long after its turn has come a run, or a step of it, still begins.
	StartBy = 10 * time.Minute
	// planBy is how long after a request alsbot still plans a run that needs no approval. A request from a form
	// is as old as the plan that the form showed, which is ten minutes at most.
	planBy = 10*time.Minute + StartBy
	// queueFor is how long after its --at a run that restarts or destroys waits behind the runs that were due with it.
	queueFor = 2 * time.Hour
	// backupFor is how long such a run waits for the backup of its own night, which may have grown.
	backupFor = 6 * time.Hour
	// approvalValidFor is how long a run waits for its turn. The approver judged the present, not next month.
	approvalValidFor = 24 * time.Hour
	// windowEvery is how long a run may have to wait for a window.
	windowEvery = 7 * 24 * time.Hour
)

// OpenFor returns how long a request for approval stays open from now. limit is the config's limit.
func OpenFor(r runs.Run, now time.Time, limit time.Duration) time.Duration {
	isBeforeStart := now.Before(r.At) || r.State == runs.Planned
	switch {
	// The run has no planned start time.
	case TimeOf(r).IsZero():
		return limit
	case IsAskedAhead(r) && isBeforeStart: // A schedule's request is open until its time, whatever the limit.
		return r.At.Sub(now)
	case r.State == runs.Queued: // The run is already queued, and only now turned out to need approval.
		lastStart := latest(TimeOf(r), now).Add(StartBy)
		return min(limit, lastStart.Sub(now))
	case IsEarly(r): // The run is for a later cluster of a group, whose turn may come long after the group's --at.
		return limit
	}

	return min(limit, r.At.Add(StartBy).Sub(now))
}

// inTime ends a run whose deadline has passed.
func (q question) inTime() *Answer {
	deadline, why := q.deadline()
	if deadline.IsZero() || q.now.Before(deadline) {
		return nil
	}
	if outage := q.run.NoContact; outage != nil {
		why += ". Since " + clock(outage.Since) + ", " + outage.Cause
	}
	return q.end(runs.Expired, why)
}

// deadline returns when the run expires in its present state, and the reason to show then. The zero time means never.
func (q question) deadline() (by time.Time, why string) {
	r := q.run
	if r.Effect == model.Read || r.Request.Dry || r.Cancel != nil {
		return time.Time{}, ""
	}

	isWaiting := r.State == runs.Awaiting || r.State == runs.Queued
	// Unsure is the time since which Slack hasn't said who has access.
	lookupFails := !r.Unsure.IsZero()
	mustBePlannedSoon := q.isHarmfulWhenLate() && !q.NeedsApproval
	hasBegun := func(s runs.StepRecord) bool { return s.Sent || !s.Ended.IsZero() }

	switch {
	case r.State == runs.Planned && mustBePlannedSoon:
		return r.Asked.Add(max(planBy, q.CatchUp)), notInTime(r.Asked)
	case r.State == runs.Awaiting && q.Approval.State == runs.ApprovalWaiting:
		return q.Approval.Expires, "no one approved it in time"
	case isWaiting && lookupFails:
		return q.lookupDeadline()
	case r.State == runs.Awaiting && q.approved():
		approvedAt, _ := q.lastDecision()
		return approvedAt.Add(StartBy), fmt.Sprintf("it was approved, but alsbot couldn't start it within %s", StartBy)
	case r.State == runs.Queued:
		return q.queueDeadline()
	case r.State == runs.Running && !slices.ContainsFunc(r.Steps, hasBegun):
		return r.Started.Add(StartBy), notInTime(r.Started)
	}

	return time.Time{}, ""
}

// lookupDeadline returns when a waiting run expires because the lookup of people's access has been failing since Run.Unsure, and the
// reason to show then. That is never later than the run's deadline in its queue.
func (q question) lookupDeadline() (by time.Time, why string) {
	by = q.run.Unsure.Add(StartBy)
	if q.run.State == runs.Queued {
		if inQueue, _ := q.queueDeadline(); !inQueue.IsZero() {
			by = earliest(by, inQueue)
		}
	}
	return by, fmt.Sprintf("for %s, alsbot couldn't look up the access of its requester or approvers in Slack", StartBy)
}

// queueDeadline returns when a queued run expires because it hasn't started, and the reason to show then. The zero time means never.
// A run's turn comes when it is first in its cluster's queue, and the cluster is free.
func (q question) queueDeadline() (by time.Time, why string) {
	r := q.run
	// This is set if alsbot was down when the run's turn came.
	missedTurn := q.Queue.MissedTurn
	hasMissedTurn := q.Queue.Free && !missedTurn.IsZero()

	switch {
	case hasMissedTurn && q.isHarmfulWhenLate():
		return missedTurn, notInTime(missedTurn)
	case q.BreaksGlass: // The run skipped approval with --break-glass. After the deadline, somebody can approve it instead.
		return r.Queued.Add(StartBy), notInTime(r.Queued)
	case !r.At.IsZero():
		return q.timedDeadline()
	case IsEarly(r) && q.Night.WaitsFor() != "": // It waits for other runs of its group or of its time. Each of them has its own limit.
		return time.Time{}, ""
	case q.approved() || q.isHarmfulWhenLate():
		return q.untimedDeadline()
	}

	return time.Time{}, ""
}

// untimedDeadline returns when a queued run without an --at of its own expires, and why. The time counts from the run's last approval, or
// else from its request. If a run on a group created it before its cluster's turn, the time counts from when it became due.
func (q question) untimedDeadline() (by time.Time, why string) {
	r := q.run
	since, verb := q.lastDecision()
	if due := latest(TimeOf(r), q.Night.lastEvent()); IsEarly(r) && due.After(since) {
		since, verb = due, "due"
	}

	limit := approvalValidFor
	// The run restarts services as part of a group's run with --at, and doesn't bring service back.
	isPlannedDisruption := IsEarly(r) && disrupts(r) && !q.Resumes
	if q.Windowed(r) {
		limit += windowEvery
	} else if isPlannedDisruption {
		limit = q.Night.waitLimit(since, queueFor)
	}

	return since.Add(limit), fmt.Sprintf("its turn didn't come within %.0f hours after it was %s", limit.Hours(), verb)
}

// timedDeadline returns when a queued run with --at expires, and why. It may wait for hours behind other runs. Once its turn comes, because
// they have left the queue, it must start within StartBy.
func (q question) timedDeadline() (by time.Time, why string) {
	due := latest(q.run.At, q.Approval.Posted)

	// attendedAt is when alsbot first acted on the run after it became due.
	var attendedAt time.Time
	switch {
	case !q.run.Held.IsZero(): // Since then the run has waited outside its queue for other runs that are planned for the same time.
		attendedAt = q.run.Held
	case q.Queue.Joined:
		attendedAt = q.run.Joined
	}
	if attendedAt.IsZero() || attendedAt.After(due.Add(StartBy)) { // alsbot was down at the run's time.
		return due.Add(StartBy), notInTime(due)
	}

	limit := approvalValidFor
	// The run restarts services, so its limit is shorter. Only a backup that runs before it extends the limit.
	if q.plannedDisruption() {
		limit = q.Night.waitLimit(due, queueFor)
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

// turnAfter returns when a run that was due at a time became first in its cluster's queue, because the runs ahead of it had left.
// came is false while one of them is still there.
func (q question) turnAfter(due time.Time) (turn time.Time, came bool) {
	turn = due
	if !q.run.Held.IsZero() { // The run had to wait outside its queue for other runs that are planned for the same time.
		if q.Night.HasOpenEarlier() || q.Night.WaitsFor() != "" {
			return turn, false
		}
		turn = latest(turn, q.Night.lastEvent())
	}

	for _, other := range q.Queue.Ahead {
		isOpen := !other.State.Final()
		isLost := other.State == runs.Lost
		leftQueueAt := other.Ended

		switch {
		case isLost && q.plannedDisruption(): // A planned restart doesn't wait for an older run with an unknown outcome.
			return due, true
		case isOpen && q.Queue.Free: // The other run left the queue, to wait for its window or for approval.
			leftQueueAt = other.Queued
		case isOpen:
			return turn, false
		case isLost && other.Settled == nil: // A lost run blocks until it is acknowledged.
			return turn, false
		case isLost:
			leftQueueAt = other.Settled.At
		case other.Started.IsZero(): // If its end is on record much later than its own turn, alsbot was down.
			leftQueueAt = earliest(leftQueueAt, turn.Add(StartBy))
		}

		turn = latest(turn, leftQueueAt)
	}

	return turn, true
}

// notInTime returns the reason why a run expires that was due at a time, and couldn't start within StartBy.
func notInTime(due time.Time) string {
	return fmt.Sprintf("it was due to start at %s, but alsbot couldn't start it within %s", clock(due), StartBy)
}

// isHarmfulWhenLate reports whether the run does harm long after its request: the person who made it may have
// done without it, or roles would stop. A schedule's backup is welcome later, too.
func (q question) isHarmfulWhenLate() bool {
	isByPerson := q.run.By.Source == runs.FromSlack || q.run.By.Source == runs.FromLocal
	return isByPerson || q.run.Effect == model.Restart
}

// stepInTime ends a run whose next step would stop services long after the step before, because alsbot was down or had no contact.
// A step that starts services may still run late. A late step that ends maintenance mode may not, because somebody else may have turned
// that mode on since.
func (q question) stepInTime() *Answer {
	if q.inGuardedRoll() {
		return q.rollInTime()
	}

	step := q.run.Steps[q.Step].Step
	before := q.run.Steps[:q.Step]
	turnsOn, setsMode := probe.SetsMaintenance(step)
	endsMaintenance := setsMode && !turnsOn

	// A step is Late if alsbot noticed its end, or came back to its wait, only after a long absence.
	firstLate := slices.IndexFunc(before, func(s runs.StepRecord) bool { return s.Late })
	if endsMaintenance && firstLate >= 0 {
		return q.learnedLate(before[firstLate].Ended)
	}

	// Patience is set for a step that waits, for example for a node to be healthy.
	onlyReadsOnce := step.Repeatable && step.Patience == 0
	isHarmlessStep := step.Always || onlyReadsOnce // Always marks a clean-up step.
	isHarmlessRun := !disrupts(q.run) || q.Resumes // Resumes marks a run that brings service back.
	harmlessWhenLate := isHarmlessStep || isHarmlessRun
	if !endsMaintenance && harmlessWhenLate {
		return nil
	}

	if since := lastEnd(before); !since.IsZero() && q.now.Sub(since) > StartBy {
		return q.learnedLate(since)
	}

	waitedUnattended := func(s runs.StepRecord) bool { return s.Late && s.Step.Patience > 0 }
	if slices.ContainsFunc(before, waitedUnattended) {
		return q.failAfterAbsence()
	}
	return nil
}

// learnedLate fails a run because alsbot noticed the end of an earlier step too late.
func (q question) learnedLate(ended time.Time) *Answer {
	return q.end(runs.Failed, "a step before it ended at "+clock(ended)+", and alsbot learned of that only now")
}

// lastEnd returns when the last of some steps ended, or the zero time if none did.
func lastEnd(steps []runs.StepRecord) (at time.Time) {
	for _, s := range steps {
		at = latest(at, s.Ended)
	}
	return at
}
