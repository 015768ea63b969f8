// Package starter takes a planned run to its start. It checks access and the cluster again when the gate asks for that, and does
// what the gate answers.
package starter

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/jobs/appowners"
	"alsbot/jobs/driver"
	"alsbot/jobs/policy"
	"alsbot/jobs/queue"
	"alsbot/store"
)

const (
	// slackRetry is when alsbot looks rights up again after Slack did not answer.
	slackRetry = 5 * time.Second
	// contactRetry is how soon alsbot first tries a node again that did not answer. The pause grows with the outage.
	contactRetry = 3 * time.Second
	// askRetry is the longest pause before a schedule tries again to make its request.
	askRetry = time.Hour
	// maxWaitForStart is how long a run that waits for its time or its window goes without asking the gate.
	maxWaitForStart = time.Hour
)

// Starter acts on the gate's answers about runs that have a plan and have not started.
type Starter struct {
	Config  *config.Config
	Ledger  *runs.Ledger
	Rules   policy.Rules
	Queues  *queue.Manager
	Recheck *Rechecker
	Signal  func(run string) // reports that the message of a run needs an update
	// CaughtUp is closed once the slots that passed while alsbot was down have their runs.
	CaughtUp <-chan struct{}
}

// Proceed asks the gate about a run that is approved or queued, and acts on the answer. It returns how long the driver may sleep
// unless it is woken.
func (s *Starter) Proceed(ctx context.Context, d *driver.Driver, r runs.Run, moment gate.Moment) (time.Duration, error) {
	found := gate.Found{Rights: d.Rights}
	d.Rights = nil
	ans, found, err := s.Recheck.Decide(ctx, d, r, moment, found)
	if errors.Is(err, driver.ErrInterrupted) { // The run is cancelled, or the next start of alsbot asks again.
		return 0, nil
	}

	if err == nil && ans.For == gate.Place {
		select {
		case <-s.CaughtUp:
		case <-ctx.Done():
			return 0, nil
		}
	}

	if err == nil {
		err = s.Apply(ctx, r, moment, found)
	}

	switch {
	case err != nil:
		return 0, err
	case ans.Starts() && moment == gate.Approved:
		d.Rights = found.Rights // If the run's turn has come already, they are fresh enough for its start.
		s.Queues.WakeNight(ctx, r)
	case ans.For == gate.Turn:
		err = s.showWait(ctx, d)
	case ans.For == gate.Others:
		err = s.showWait(ctx, d)
		s.Queues.Wake(ctx, runs.QueueOf(r.Request))
	case ans.For == gate.Window || ans.For == gate.Name || ans.For == gate.Approval:
		s.Queues.Wake(ctx, runs.QueueOf(r.Request)) // The run may have left its queue just now.
	}

	return PauseFor(ans, r), err
}

// PauseFor returns how long a driver sleeps after an answer of the gate.
func PauseFor(ans gate.Answer, r runs.Run) (pause time.Duration) {
	switch ans.For {
	case gate.Time, gate.Window:
		pause = min(time.Until(ans.Until), maxWaitForStart)
	case gate.Turn, gate.Others, gate.Name:
		pause = driver.MaxSleep
	case gate.Slack:
		pause = slackRetry
	case gate.Contact:
		pause = contactRetry
		if r.NoContact != nil && isYetToAsk(r) { // Each try reads all hosts, and nobody waits for it.
			pause = min(max(time.Minute, time.Since(r.NoContact.Since)), askRetry)
		} else if r.NoContact != nil {
			pause = min(max(pause, time.Since(r.NoContact.Since)/8), driver.MaxSleep)
		}
		pause = min(pause, time.Until(ans.Until))
	default:
		return 0
	}

	if ans.Deadline.IsZero() {
		return pause
	}
	return min(pause, time.Until(ans.Deadline))
}

// isYetToAsk reports whether a run is the request of a schedule with `ask` that approvers haven't seen.
func isYetToAsk(r runs.Run) bool { return r.State == runs.Planned && gate.IsAskedAhead(r) }

// showWait requests an update of a run's message if the run now waits for something else.
func (s *Starter) showWait(ctx context.Context, d *driver.Driver) error {
	waits, err := s.Queues.Waiting(ctx, d.Run)
	if waits != d.WaitsFor {
		d.WaitsFor = waits
		s.Signal(d.Run)
	}
	return err
}

// Apply asks the gate and stores the result in one transaction, so that no freeze, cancel or other run can come in between.
func (s *Starter) Apply(ctx context.Context, seen runs.Run, moment gate.Moment, found gate.Found) error {
	_, err := s.Ledger.Transition(ctx, seen.ID, runs.System, func(tx store.Tx, r *runs.Run) error {
		a, _, err := runs.GetApproval(tx, r.ID)
		if err != nil {
			return err
		}
		if r.State != seen.State || r.Digest != seen.Digest || queue.MomentOf(*r, a) != moment {
			return runs.ErrUnchanged
		}

		ans, err := s.Queues.AskGate(tx, *r, moment, found)
		switch {
		case err != nil:
			return err
		case ans.Ends():
			return endUnstarted(tx, r, ans)
		case !ans.Starts():
			return s.handleWait(tx, r, a, ans, found)
		case moment == gate.Approved:
			return s.closeRequest(tx, r, a, found)
		case moment == gate.Queued && r.Plan.Nothing != "": // The runs ahead have left the queue without changing anything.
			queue.EndWithNothingToDo(r)
			return nil
		case moment == gate.Queued:
			AdoptPlan(r, found.Reading)
			queue.MarkRunning(r)
			return errors.Join(s.Rules.AnnounceBreakGlass(tx, r), appowners.NotifyOwners(s.Config)(tx, r))
		}

		return runs.ErrUnchanged
	})

	return err
}

// endUnstarted ends a run that has sent nothing, in the state and with the reason that the gate has given.
func endUnstarted(tx store.Tx, r *runs.Run, ans gate.Answer) error {
	r.Unstall()
	end := runs.Invalidate
	if ans.State == runs.Expired {
		end = runs.Expire
	}

	err := end(tx, r, ans.Why)
	if ops.InstallsSoftware(r.Request) && !r.At.IsZero() && !r.At.After(time.Now()) && r.Sequence == nil { // A retry keeps the time.
		r.Next = model.Offer("To request it for now, type %s.", model.Typed(r.Request.Plain().Command()))
	}

	if ans.LeavesDown != "" {
		r.Trouble += ". " + ans.LeavesDown
		r.Cause = cause.Cause{Code: cause.LeftDown}
		unfreeze, resume := model.Typed("unfreeze @"+ans.Frozen), model.Typed(r.BriefWithoutTime())
		r.Next = model.Advise("To bring it back, type %s, and then %s.", unfreeze, resume).WithOffers(unfreeze, resume)
	}

	if ans.State == runs.Cancelled {
		r.State = runs.Cancelled
		r.Cancel = &runs.Vote{By: runs.System, At: time.Now().UTC().Round(0)}
	}

	return err
}

// closeRequest queues a run that has its approvals. It gets its present plan in the same transaction: otherwise the
// check before its start would compare with an older plan than was approved.
func (s *Starter) closeRequest(tx store.Tx, r *runs.Run, a runs.Approval, found gate.Found) error {
	// A run without work, or with a host that may be back by its time, gets its new plan when it is due.
	mayRecover := found.Reading != nil && (found.Reading.CanGoOn && s.Rules.StartsIn(*r) > 0 || found.Reading.Plan.Nothing != "")
	r.Waited = r.Waited || mayRecover
	if r.Plan.Nothing == "" && !mayRecover {
		AdoptPlan(r, found.Reading)
	}
	a.State = runs.ApprovalGiven
	return errors.Join(s.Queues.Enqueue(tx, r), runs.PutApproval(tx, a))
}

// handleWait records what a run waits for, and does what alsbot can do about it.
func (s *Starter) handleWait(tx store.Tx, r *runs.Run, a runs.Approval, ans gate.Answer, found gate.Found) error {
	switch ans.For {
	case gate.Place:
		return s.Queues.Join(tx, r)
	case gate.Time, gate.Window, gate.Name:
		return waitOutsideQueue(tx, r)
	case gate.Others:
		return hold(tx, r)
	case gate.Turn:
		if ans.Behind != "" && !r.At.IsZero() && !slices.Contains(r.Ahead, ans.Behind) { // Lateness counts from the neighbour's end.
			r.Ahead = append(r.Ahead, ans.Behind)
		} else if r.Waited { // The wait is already on record.
			return runs.ErrUnchanged
		}
		r.Waited = true
		return updateMessage(tx, r)
	case gate.Slack, gate.Contact:
		return stall(tx, r, ans, found.Reading)
	case gate.NewPlan:
		return s.replan(tx, r, ans, found.Reading)
	case gate.Approval:
		if r.State == runs.Awaiting && a.State == runs.ApprovalWaiting {
			return runs.ErrUnchanged
		}
		if r.State == runs.Queued { // The config asked for less when the run was queued.
			AdoptPlan(r, found.Reading)
		}
		if a.Run == "" { // The run has no request for approval yet.
			return s.Rules.RequestApproval(tx, r)
		}
		return s.Rules.RequestMore(tx, r, a)
	default: // The facts have changed since the driver asked, and it asks again.
		return runs.ErrUnchanged
	}
}

func updateMessage(tx store.Tx, r *runs.Run) error {
	return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID})
}

// waitOutsideQueue takes a run out of its queue if it can't start for a long time: the next window may open in a week,
// and backups would wait behind the run.
func waitOutsideQueue(tx store.Tx, r *runs.Run) error {
	in, err := runs.Enqueued(tx, r)
	if err != nil {
		return err
	}
	if r.Waited && !in { // The run already waits outside.
		return runs.ErrUnchanged
	}
	r.Unstall()
	return errors.Join(queue.Leave(tx, r), updateMessage(tx, r))
}

// hold keeps a run outside its queue while it waits for others of its night.
func hold(tx store.Tx, r *runs.Run) error {
	if !r.Held.IsZero() { // Held keeps the time of the first such wait.
		return waitOutsideQueue(tx, r)
	}
	r.Held = time.Now().UTC().Round(0)
	r.Unstall()
	return errors.Join(queue.Leave(tx, r), updateMessage(tx, r))
}

// stall records since when a run has waited for Slack or for a node, and updates the run's message.
func stall(tx store.Tx, r *runs.Run, ans gate.Answer, reading *gate.Replan) error {
	now := time.Now().UTC().Round(0)
	alreadyRecorded := ans.For == gate.Slack && !r.Unsure.IsZero() || ans.For == gate.Contact && r.NoContact != nil
	if alreadyRecorded {
		return runs.ErrUnchanged
	}

	r.Unstall()
	until := ans.Until
	words := "%s. alsbot keeps trying. The run will start once there is contact, or end at %s"
	if isYetToAsk(*r) {
		words = "%s. alsbot tries again at least each hour until %s, and then asks for approval"
		if reading != nil && reading.SkipsDead {
			words += " for the other hosts"
		}
	}

	if ans.For == gate.Slack {
		r.Unsure = now
		until = now.Add(gate.StartBy)
		words = "%s. The run will start once that works, or expire at %s"
	} else {
		r.NoContact = &runs.LostContact{Since: now, Cause: ans.Why}
	}

	if !ans.Deadline.IsZero() && ans.Deadline.Before(until) {
		until = ans.Deadline
	}

	r.Remark = fmt.Sprintf(words, ans.Why, until.UTC().Format("15:04 MST"))
	return updateMessage(tx, r)
}

// replan replaces the plan of a run with a different one. The run keeps its position in the queue.
func (s *Starter) replan(tx store.Tx, r *runs.Run, ans gate.Answer, now *gate.Replan) error {
	if r.Plan.Nothing != "" { // A form has shown no steps that the new plan could differ from.
		r.Shown = ""
	}
	r.Cluster = now.Cluster
	r.Plan = &now.Plan
	r.Digest = now.Plan.Digest()
	r.Waited = false
	r.Changed = ans.Why
	return s.Queues.Route(tx, r)
}
