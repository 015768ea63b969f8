package gate

import (
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/patch/suspect"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

const (
	// planValidFor is how long a plan counts as a reading of the cluster.
	planValidFor = time.Minute
	// briefOutage is how long a run waits for a node other than the core while that holds up people or other runs.
	// One of these runs may be the repair of that node.
	briefOutage = time.Minute
	// deadAfter is how long a schedule with `ask` waits for a silent host, from its time of asking, before it asks for the other hosts.
	deadAfter = 4 * time.Hour
)

// needsReading reports whether the cluster has to be read again, because it may have changed since the run's plan was made. The plan is
// trusted only for a run that can start right after it was queued.
func (q question) needsReading() bool {
	r := q.run
	hasWaited := r.Waited || q.now.Sub(r.Queued) > planValidFor
	changedByAnotherRun := q.Queue.LastChange != r.Cluster.Changed
	return q.Moment != Queued || hasWaited || changedByAnotherRun
}

// inContact asks the caller to read the cluster and plan again if the run's plan may be stale. q.Reading is the result, and is nil before.
// It then makes the run wait for a node that doesn't answer. Once that wait has timed out, the rule samePlan decides.
func (q question) inContact() *Answer {
	switch {
	case q.Reading == nil && q.needsReading():
		return wait(Read, q.now, "")
	// NoContact names the node that didn't answer, and is empty if all did.
	case q.Reading == nil || q.Reading.NoContact == "":
		return nil
	}

	if until := q.contactDeadline(); q.now.Before(until) {
		return wait(Contact, until, q.Reading.NoContact)
	}
	return nil
}

// contactDeadline returns until when a run waits for a node that didn't answer when the cluster was just read. The zero time means that
// it doesn't wait. The wait is short if it holds up people or other runs, or if the run can do without the node.
// That doesn't apply to the core node of an ALS cluster, without which nothing works.
func (q question) contactDeadline() time.Time {
	r := q.run
	if q.Moment == Planning {
		if until, isDecided := q.contactDeadlineWhilePlanning(); isDecided {
			return until
		}
	}
	if q.Moment == AfterHooks {
		return lastEnd(r.Steps).Add(StartBy - briefOutage) // The command must still be in time afterwards.
	}

	silentSince := q.now
	if r.NoContact != nil {
		silentSince = r.NoContact.Since
	}

	isScheduled := r.By.Source == runs.FromSchedule
	holdsUpOthers := q.Moment == Approved || q.Queue.Behind > 0
	isWaitCostly := holdsUpOthers || q.Reading.CanGoOn
	until := silentSince.Add(StartBy)
	switch {
	case isWaitCostly && !q.Reading.CoreDown:
		until = silentSince.Add(briefOutage)
	// A scheduled backup waits at least as long as its schedule may catch up on a missed time.
	case isScheduled && q.Backup:
		until = latest(until, r.Slot.Add(q.CatchUp))
	}

	if isScheduled && !q.NextSlot.IsZero() { // The schedule's next run takes over.
		until = earliest(until, q.NextSlot.Add(-briefOutage))
	}
	return until
}

// contactDeadlineWhilePlanning returns until when a run that has no plan yet waits for a node that doesn't answer. Only a scheduled change
// waits at all. One that is created in advance for approval may wait until its start, r.At, comes near.
// isDecided is false if the general limits of contactDeadline apply.
func (q question) contactDeadlineWhilePlanning() (until time.Time, isDecided bool) {
	r := q.run
	somebodyWaitsForAnswer := r.By.Source != runs.FromSchedule || r.Effect == model.Read || r.Request.Dry
	halfOfApprovalTime := r.At.Sub(r.Asked) / 2

	switch {
	case somebodyWaitsForAnswer:
		return time.Time{}, true
	// The plan can leave the silent host out, so approval is requested for the others once the host counts as dead.
	case q.Reading.CanGoOn && q.Reading.SkipsDead:
		timeOfAsking := r.At.Add(-q.AskAhead)
		countsAsDead := timeOfAsking.Add(min(deadAfter, q.AskAhead/2))
		rebootIsOver := r.Asked.Add(min(StartBy, halfOfApprovalTime)) // A late or repeated request still waits out a reboot.
		return latest(countsAsDead, rebootIsOver), true
	case IsAskedAhead(r) && q.Reading.CanGoOn: // The plan can do without the node. The approvers keep half of their time.
		return r.Asked.Add(halfOfApprovalTime), true
	case IsAskedAhead(r): // There is no plan without the node, so the run waits until shortly before its time.
		return r.At.Add(-min(StartBy, halfOfApprovalTime)), true
	}

	return time.Time{}, false
}

// samePlan ends a run whose cluster changed since people saw its plan. q.Reading contains the plan as it would be now, if one was made.
// A run that nobody approved, and that has no --at, goes on with the new plan. wait(NewPlan, …) tells the caller to adopt that plan.
func (q question) samePlan() *Answer {
	if q.Reading == nil {
		return nil
	}
	if q.Reading.Failed != "" {
		return q.end(runs.Void, q.Reading.Failed)
	}

	diff := q.planDifference()
	if diff == "" {
		return nil
	}
	if q.Moment == AfterHooks {
		return q.end(runs.Failed, "the cluster changed while the hooks ran: "+diff)
	}

	current := q.Reading.Plan
	// A plan is stopped if one of its checks forbids the run. Nothing says why a plan has no work, and is otherwise empty.
	_, isStopped := current.Stopped()
	hadNothingToDo := q.run.Plan.Nothing != ""
	hasNothingToDo := current.Nothing != "" && !isStopped
	hasDroppedAllUpdates := hasNothingToDo && q.Reading.Cluster.Later && skipped.Waits(current)

	switch q.Moment {
	case Approved:
		if hasDroppedAllUpdates { // The run's result will say at its time what became of each update.
			return nil
		}
		if hadNothingToDo && !isStopped { // What there is to do is decided when the run is due.
			return nil
		}
	case Queued:
		if suspect.Stops(current) { // A patch that broke a host stops the new plan, which fails the run and names the next step.
			return wait(NewPlan, q.now, "")
		}
		isTimedWithoutWork := hasNothingToDo && !TimeOf(q.run).IsZero()
		if hasDroppedAllUpdates || isTimedWithoutWork {
			return wait(NewPlan, q.now, "")
		}
	default: // The other moments have no exceptions.
	}

	// If the shown plan had nothing to do, its approval covers new work only for a command that brings service back (Resumes).
	approvalCoversNewWork := q.Resumes && !isStopped
	mayTakeNewWork := !q.approved() || approvalCoversNewWork
	switch {
	case hadNothingToDo && mayTakeNewWork:
		return wait(NewPlan, q.now, "")
	case q.approved():
		return q.end(runs.Void, diff+". This changed after "+approvedBy(q.Approval))
	case !q.run.At.IsZero():
		return q.end(runs.Void, diff+". This changed after the request")
	}

	return wait(NewPlan, q.now, diff)
}

// planDifference says how the plan as it would be now, in q.Reading, differs from the plan that people saw. It returns "" if no difference
// counts.
func (q question) planDifference() string {
	shown, current := *q.run.Plan, q.Reading.Plan
	op := ops.Lookup(shown.ClusterKind(), shown.Operation)
	if diff := model.InSentences(op.Differences(shown, current)); diff != "" || q.Moment != AfterHooks {
		return diff
	}

	// Once the config's hooks before the command have run, the run already has its steps. So it can no longer do less than it planned.
	if hosts := model.NewlyLeftOut(shown, current); len(hosts) > 0 {
		return "it would now leave out " + prose.Series(hosts)
	}
	onSameNode := func(a, b model.Step) bool { return a.Node == b.Node }
	mayShrink := ops.InstallsSoftware(q.run.Request) || shown.Images != nil
	if mayShrink && !slices.EqualFunc(shown.Steps, current.Steps, onSameNode) {
		return "other updates are waiting now"
	}
	return ""
}

// approvedBy says who approved a request, in words that can follow "after".
func approvedBy(a runs.Approval) string {
	if len(a.Votes) != 1 {
		return "the approval"
	}
	return a.Votes[0].By.Name() + " approved"
}

// hasRollbackBackup ends a run that only a backup can undo, if the last backup is now older than backup.max_age. It does so only if there
// was a recent backup when people approved the run or planned it with --at, because they relied on that.
func (q question) hasRollbackBackup() *Answer {
	maxAge := q.Cluster.Backup.MaxAge
	needsRecentBackup := q.NeedsBackup && maxAge > 0
	decidedEarlier := q.approved() || !q.run.At.IsZero()
	if !needsRecentBackup || !decidedEarlier || q.Reading == nil {
		return nil
	}

	decidedAt, decision := q.lastDecision()
	backupThen := lastBackup(q.run.Cluster, *q.run.Plan)
	backupNow := lastBackup(q.Reading.Cluster, q.Reading.Plan)
	wasRecent := !backupThen.IsZero() && decidedAt.Sub(backupThen) <= maxAge
	age := q.now.Sub(backupNow)
	if !wasRecent || age <= maxAge {
		return nil
	}

	problem := "there is no verified backup"
	if !backupNow.IsZero() {
		problem = fmt.Sprintf("the last verified backup is %s old, more than the limit of %s", prose.Duration(age), prose.Duration(maxAge))
	}

	return q.end(runs.Void, "only a backup can undo it, and "+problem+". There was a recent backup when it was "+decision)
}

// lastBackup returns the time of the newest verified backup that a plan knows of, or the zero time if there is none.
func lastBackup(c model.Cluster, p model.Plan) time.Time {
	if b := c.History.Backup; b != nil {
		return b.At
	}
	return p.BackupAt
}
