package jobs

import (
	"context"
	"fmt"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/runs"
	"alsbot/store"
)

// What begins too late surprises people: roles stop at a time that nobody has chosen. Only a crash
// or a long stop of alsbot, or a node or Slack that doesn't answer, makes anything late.

// startBy is how long after its turn has come a run, or a step of it, still begins.
const startBy = 10 * time.Minute

// planBy is how long after a request alsbot begins to plan what then starts without an
// approval. A form's request is as old as the plan that it has shown.
const planBy = shownFor + startBy

// approvalHolds is how long after the last approval a run may still begin, from the
// opening of a window if the cluster has windows. The approver has judged the present,
// not next month.
const approvalHolds = 24 * time.Hour

// getsOnBy returns until when a run has to get on, and why it ends if it doesn't. The zero time
// stands for no such limit.
func (p policy) getsOnBy(r runs.Run, a runs.Approval) (by time.Time, why string) {
	since, what := r.Asked, "requested"
	if n := len(a.Votes); n > 0 {
		since, what = a.Votes[n-1].At, "approved"
	}
	sent := func(s runs.StepRecord) bool { return s.Sent || !s.Ended.IsZero() }
	switch {
	case readOnly(r) || r.Cancel != nil:
	case r.State == runs.Planned && badWhenLate(r) && !p.needsApproval(r):
		return r.Asked.Add(p.planBy(r)), notInTime(r.Asked)
	case r.State == runs.Awaiting && a.State == runs.ApprovalWaiting:
		return a.Expires, "no one approved it in time"
	case (r.State == runs.Awaiting || r.State == runs.Queued) && !r.Unsure.IsZero():
		return r.Unsure.Add(startBy),
			fmt.Sprintf("for %s, alsbot couldn't look up the access of its requester or approvers in Slack", startBy)
	case r.State == runs.Awaiting && len(a.Votes) > 0:
		return since.Add(startBy), fmt.Sprintf("it was approved, but alsbot couldn't start it within %s", startBy)
	case r.State == runs.Queued && p.breaksGlass(r): // by then, somebody can approve it
		return r.Queued.Add(startBy), notInTime(r.Queued)
	case r.State == runs.Queued && !r.At.IsZero():
		return r.At.Add(startBy), notInTime(r.At)
	case r.State == runs.Queued && (len(a.Votes) > 0 || badWhenLate(r)):
		return since.Add(p.holds(r)), fmt.Sprintf("its turn didn't come within %.0f hours after it was %s", p.holds(r).Hours(), what)
	case r.State == runs.Running && !slices.ContainsFunc(r.Steps, sent):
		return r.Started.Add(startBy), notInTime(r.Started)
	}
	return time.Time{}, ""
}

func notInTime(due time.Time) string {
	return fmt.Sprintf("it was due to start at %s, but alsbot couldn't start it within %s", due.Format("2006-01-02 15:04 MST"), startBy)
}

func (p policy) tooLate(r runs.Run, a runs.Approval) (why string, late bool) {
	by, why := p.getsOnBy(r, a)
	return why, !by.IsZero() && !time.Now().Before(by)
}

// expire ends a run that didn't get on in time.
func (e *Engine) expire(ctx context.Context, id string) error {
	_, err := e.ledger.Transition(ctx, id, runs.System, func(tx store.Tx, r *runs.Run) error {
		a, _, err := runs.GetApproval(tx, id)
		if err != nil {
			return err
		}
		why, late := e.policy.tooLate(*r, a)
		if !late {
			return runs.ErrUnchanged
		}
		return runs.Expire(tx, r, why)
	})
	return err
}

// badWhenLate reports whether a run does harm long after its request: the person who made it
// may have done without, and roles stop at a time that nobody has chosen. A schedule's backup
// is welcome later, too.
func badWhenLate(r runs.Run) bool {
	return r.By.Source == runs.FromSlack || r.By.Source == runs.FromLocal || r.Effect == als.Restart
}

// planBy returns how long after its request alsbot may begin to plan a run. The config says how
// late a schedule's may be.
func (p policy) planBy(r runs.Run) time.Duration {
	i := slices.IndexFunc(p.cfg.Schedules, func(s config.Schedule) bool { return r.By.Source == runs.FromSchedule && s.Name == r.By.ID })
	if i < 0 {
		return planBy
	}
	return max(planBy, p.cfg.Schedules[i].CatchUp)
}

// holds returns how long after its approval a run may begin. Each window comes once a week.
func (p policy) holds(r runs.Run) time.Duration {
	if p.windowed(r) {
		return approvalHolds + 7*24*time.Hour
	}
	return approvalHolds
}

// leftOff reports whether alsbot, which was away or had no contact with a node, comes to a step
// so long after the one before it that it must not begin: roles would stop, or data be lost, at
// a time that nobody has chosen. What starts roles is welcome later, too. Maintenance mode stays
// on, and the verdict says so: somebody else may have turned it on since.
func leftOff(r runs.Run, i int) (since time.Time, away bool) {
	s := r.Steps[i]
	if on, ok := als.SetsMaintenance(s.Step); ok && !on {
		if at := slices.IndexFunc(r.Steps[:i], func(s runs.StepRecord) bool { return s.Late }); at >= 0 {
			return r.Steps[at].Ended, true
		}
	} else if r.Effect != als.Restart && r.Effect != als.Destroy || s.Step.Always || s.Step.Repeatable || r.Request.Operation == "start" {
		return since, false
	}
	for _, before := range r.Steps[:i] {
		since = latest(since, before.Ended)
	}
	return since, !since.IsZero() && time.Since(since) > startBy
}
