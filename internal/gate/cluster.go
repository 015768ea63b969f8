package gate

import (
	"cmp"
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
	// planHolds is how long a plan counts as a reading of the cluster.
	planHolds = time.Minute
	// blip is how long a run waits for a node other than the core while that holds up people or other runs.
	// One of those may be the repair of that node.
	blip = time.Minute
	// deadAfter is how long after its time of asking a schedule waits for a host, before it asks for the others.
	deadAfter = 4 * time.Hour
)

// needsReading reports whether the cluster may have changed since the run's plan was made.
func (q question) needsReading() bool {
	r := q.run
	changedByAnotherRun := q.Queue.LastChange != r.Cluster.Changed
	return q.Moment != Queued || r.Waited || q.now.Sub(r.Queued) > planHolds || changedByAnotherRun
}

// inContact makes a run wait for a node that doesn't answer. Once that wait has timed out, the rule samePlan decides.
func (q question) inContact() *Answer {
	switch {
	case q.Reading == nil && q.needsReading():
		return wait(Read, q.now, "")
	case q.Reading == nil || q.Reading.NoContact == "":
		return nil
	}
	if until := q.contactBy(); q.now.Before(until) {
		return wait(Contact, until, q.Reading.NoContact)
	}
	return nil
}

// contactBy returns until when the run waits for contact.
func (q question) contactBy() time.Time {
	r := q.run
	since := q.now
	if r.NoContact != nil {
		since = r.NoContact.Since
	}

	scheduled := r.By.Source == runs.FromSchedule
	until := since.Add(StartBy)
	switch {
	case q.Moment == Planning && (!scheduled || r.Effect == model.Read || r.Request.Dry): // Somebody waits for the answer.
		return time.Time{}
	case q.Moment == Planning && q.Reading.CanGoOn && q.Reading.SkipsDead: // A late or repeated request still waits out a reboot.
		return latest(r.At.Add(min(deadAfter, q.AskAhead/2)-q.AskAhead), r.Asked.Add(min(StartBy, r.At.Sub(r.Asked)/2)))
	case q.Moment == Planning && IsAskedAhead(r) && q.Reading.CanGoOn: // The approvers keep half of their time.
		return r.Asked.Add(r.At.Sub(r.Asked) / 2)
	case q.Moment == Planning && IsAskedAhead(r):
		return r.At.Add(-min(StartBy, r.At.Sub(r.Asked)/2))
	case q.Moment == AfterHooks:
		return lastEnd(r.Steps).Add(StartBy - blip) // The command must still be in time afterwards.
	case !q.Reading.CoreDown && (q.Moment == Approved || q.Queue.Behind > 0 || q.Reading.CanGoOn):
		until = since.Add(blip)
	// A scheduled backup waits at least as long as its schedule may catch up on a missed time.
	case scheduled && q.Backup:
		until = latest(until, r.Slot.Add(q.CatchUp))
	}

	if scheduled && !q.NextSlot.IsZero() { // The schedule's next run takes over.
		until = earliest(until, q.NextSlot.Add(-blip))
	}
	return until
}

// samePlan ends a run whose cluster has changed since people saw its plan. A run that nobody has
// approved, or planned for a certain time, goes on with the new plan.
func (q question) samePlan() *Answer {
	if q.Reading == nil {
		return nil
	}
	if q.Reading.Failed != "" {
		return q.end(runs.Void, q.Reading.Failed)
	}

	shown := *q.run.Plan
	current := q.Reading.Plan
	diff := model.InSentences(ops.Lookup(shown.ClusterKind(), shown.Operation).Differences(shown, current))
	_, stopped := current.Stopped()
	timed := !q.run.At.IsZero()
	hasDroppedAll := q.Reading.Cluster.Later && current.Nothing != "" && !stopped && skipped.Waits(current)
	if hosts := model.NewlyLeftOut(shown, current); q.Moment == AfterHooks && len(hosts) > 0 { // The run already has its steps.
		diff = cmp.Or(diff, "it would now leave out "+prose.Series(hosts))
	}

	onSameNode := func(a, b model.Step) bool { return a.Node == b.Node }
	if q.Moment == AfterHooks && ops.InstallsSoftware(q.run.Request) && !slices.EqualFunc(shown.Steps, current.Steps, onSameNode) {
		diff = cmp.Or(diff, "other updates are waiting now")
	}

	switch {
	case diff == "":
		return nil
	case q.Moment == Queued && suspect.Stops(current): // The new plan fails the run, and names the way on.
		return wait(NewPlan, q.now, "")
	case q.Moment == Approved && hasDroppedAll: // The run's result will say at its time what has become of each update.
		return nil
	case q.Moment == Queued && hasDroppedAll:
		return wait(NewPlan, q.now, "")
	case q.Moment == AfterHooks:
		return q.end(runs.Failed, "the cluster changed while the hooks ran: "+diff)
	case q.Moment == Approved && shown.Nothing != "" && !stopped: // What there is to do is decided when the run is due.
		return nil
	// If the shown plan had nothing to do, its approval covers new work only for a command that brings service back (Resumes).
	case q.Moment == Queued && !TimeOf(q.run).IsZero() && current.Nothing != "" && !stopped,
		shown.Nothing != "" && (!q.approved() || q.Resumes && !stopped):
		return wait(NewPlan, q.now, "")
	case q.approved():
		return q.end(runs.Void, diff+". This changed after "+approvedBy(q.Approval))
	case timed:
		return q.end(runs.Void, diff+". This changed after the request")
	}

	return wait(NewPlan, q.now, diff)
}

// approvedBy says who approved a request, to end a sentence that has "after".
func approvedBy(a runs.Approval) string {
	if len(a.Votes) != 1 {
		return "the approval"
	}
	return a.Votes[0].By.Name() + " approved"
}

// hasRollbackBackup ends a run that only a backup can undo, if people decided about it with a recent backup and there is none now.
func (q question) hasRollbackBackup() *Answer {
	limit := q.Cluster.Backup.MaxAge
	decidedEarlier := q.approved() || !q.run.At.IsZero()
	if !q.NeedsBackup || limit <= 0 || q.Reading == nil || !decidedEarlier {
		return nil
	}

	decided, what := q.decided()
	backupThen := lastBackup(q.run.Cluster, *q.run.Plan)
	backupNow := lastBackup(q.Reading.Cluster, q.Reading.Plan)
	if backupThen.IsZero() || decided.Sub(backupThen) > limit || q.now.Sub(backupNow) <= limit {
		return nil
	}

	problem := "there is no verified backup"
	if !backupNow.IsZero() {
		age := q.now.Sub(backupNow)
		problem = fmt.Sprintf("the last verified backup is %s old, more than the limit of %s", prose.Duration(age), prose.Duration(limit))
	}

	return q.end(runs.Void, "only a backup can undo it, and "+problem+". There was a recent backup when it was "+what)
}

// lastBackup returns the time of the newest verified backup that a plan knows of; the zero time if there is none.
func lastBackup(c model.Cluster, p model.Plan) time.Time {
	if b := c.History.Backup; b != nil {
		return b.At
	}
	return p.BackupAt
}
