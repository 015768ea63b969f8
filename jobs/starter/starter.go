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

// Proceed starts or ends a run that is approved or queued, or lets it wait. The gate, which contains the rules for starting runs, decides.
// Proceed returns how long the run's goroutine (the driver) may sleep unless it is woken.
func (s *Starter) Proceed(ctx context.Context, d *driver.Driver, r runs.Run, moment gate.Moment) (time.Duration, error) {
	found := gate.Found{Rights: d.Rights}
	d.Rights = nil
	answer, found, err := s.Recheck.Decide(ctx, d, r, moment, found)
	if errors.Is(err, driver.ErrInterrupted) { // The run is cancelled, or the next start of alsbot asks again.
		return 0, nil
	}
	if err != nil {
		return 0, err
	}

	// Before the run joins its queue, the scheduled times that passed while alsbot was down get their runs, which may come first.
	if answer.For == gate.Place {
		select {
		case <-s.CaughtUp:
		case <-ctx.Done():
			return 0, nil
		}
	}

	if err := s.Apply(ctx, r, moment, found); err != nil {
		return 0, err
	}

	switch {
	case answer.Starts() && moment == gate.Approved:
		d.Rights = found.Rights // If the run's turn has come already, these rights are fresh enough for its start.
		// Other runs that are planned for the same time may have waited for this one.
		s.Queues.WakeNight(ctx, r)
	case answer.For == gate.Turn:
		err = s.showWait(ctx, d)
	case answer.For == gate.Others:
		err = s.showWait(ctx, d)
		s.Queues.Wake(ctx, runs.QueueOf(r.Request))
	case answer.For == gate.Window, answer.For == gate.Name, answer.For == gate.Approval:
		s.Queues.Wake(ctx, runs.QueueOf(r.Request)) // The run may have left its queue just now.
	}

	return PauseFor(answer, r), err
}

// PauseFor returns how long a run that may not start yet sleeps before it checks again. answer says what the run waits for, such as its
// time, other runs, or a node. The result is 0 if the run can go on at once.
func PauseFor(answer gate.Answer, r runs.Run) (pause time.Duration) {
	switch answer.For {
	case gate.Time, gate.Window:
		pause = min(time.Until(answer.Until), maxWaitForStart)
	case gate.Turn, gate.Others, gate.Name:
		pause = driver.MaxSleep
	case gate.Slack:
		pause = slackRetry
	case gate.Contact:
		pause = min(contactPause(r), time.Until(answer.Until))
	default:
		return 0
	}

	if answer.Deadline.IsZero() {
		return pause
	}
	return min(pause, time.Until(answer.Deadline))
}

// contactPause returns how long a run waits before it tries an unreachable node again. The pause grows with the outage.
func contactPause(r runs.Run) time.Duration {
	if r.NoContact == nil {
		return contactRetry
	}

	outage := time.Since(r.NoContact.Since)
	if isYetToAsk(r) { // Each try reads all hosts, and nobody is waiting for the result.
		return min(max(time.Minute, outage), askRetry)
	}

	const outageDivisor = 8 // The pause is an eighth of the outage so far.
	return min(max(contactRetry, outage/outageDivisor), driver.MaxSleep)
}

// isYetToAsk reports whether a run is the request of a schedule with `ask` that approvers haven't seen.
func isYetToAsk(r runs.Run) bool { return r.State == runs.Planned && gate.IsAskedAhead(r) }

// showWait requests an update of a run's message if the run now waits for something else.
func (s *Starter) showWait(ctx context.Context, d *driver.Driver) error {
	waitsFor, err := s.Queues.Waiting(ctx, d.Run)
	if waitsFor != d.WaitsFor {
		d.WaitsFor = waitsFor
		s.Signal(d.Run)
	}
	return err
}

// Apply decides whether a run starts, ends or waits, and stores the result in the same transaction. So no freeze, cancel or other run can
// come in between. seen is the run as the caller read it. Apply does nothing if the stored run has moved on since.
func (s *Starter) Apply(ctx context.Context, seen runs.Run, moment gate.Moment, found gate.Found) error {
	_, err := s.Ledger.Transition(ctx, seen.ID, runs.System, func(tx store.Tx, r *runs.Run) error {
		approval, _, err := runs.GetApproval(tx, r.ID)
		if err != nil {
			return err
		}

		hasChanged := r.State != seen.State || r.Digest != seen.Digest
		if hasChanged || queue.MomentOf(*r, approval) != moment {
			return runs.ErrUnchanged
		}

		answer, err := s.Queues.AskGate(tx, *r, moment, found)
		if err != nil {
			return err
		}

		switch {
		case answer.Ends():
			return endUnstarted(tx, r, answer)
		case !answer.Starts():
			return s.handleWait(tx, r, approval, answer, found)
		case moment == gate.Approved:
			return s.closeRequest(tx, r, approval, found)
		case moment == gate.Queued && r.Plan.Nothing != "": // The runs ahead left the queue without changing anything.
			queue.EndWithNothingToDo(r)
			return nil
		case moment == gate.Queued:
			return s.start(tx, r, found.Reading)
		}

		return runs.ErrUnchanged
	})

	return err
}

// start puts a run into the state Running, with the plan of the last reading, and notifies those who must know of its start.
func (s *Starter) start(tx store.Tx, r *runs.Run, reading *gate.Replan) error {
	AdoptPlan(r, reading)
	queue.MarkRunning(r)

	if err := s.Rules.AnnounceBreakGlass(tx, r); err != nil {
		return err
	}
	return appowners.NotifyOwners(s.Config)(tx, r)
}

// endUnstarted ends a run that may not start, in the state and with the reason in answer. It adds what people can do next.
func endUnstarted(tx store.Tx, r *runs.Run, answer gate.Answer) error {
	r.Unstall()
	end := runs.Invalidate
	if answer.State == runs.Expired {
		end = runs.Expire
	}

	if err := end(tx, r, answer.Why); err != nil {
		return err
	}

	// A retry would keep the time that has passed, so the offer is the command without a time.
	timeHasPassed := !r.At.IsZero() && !r.At.After(time.Now())
	if ops.InstallsSoftware(r.Request) && timeHasPassed && r.Sequence == nil {
		r.Next = model.OfferTo("request it for now", model.Typed(r.Request.Plain().Command()))
	}

	// A freeze has stopped the run that would have brought service back.
	if answer.LeavesDown != "" {
		r.Trouble += ". " + answer.LeavesDown
		r.Cause = cause.Cause{Code: cause.LeftDown}
		unfreeze := model.Typed("unfreeze @" + answer.Frozen)
		resume := model.Typed(r.BriefWithoutTime())
		r.Next = model.Advise("To bring it back, type %s, and then %s.", unfreeze, resume).WithOffers(unfreeze, resume)
	}

	if answer.State == runs.Cancelled {
		r.State = runs.Cancelled
		r.Cancel = &runs.Vote{By: runs.System, At: time.Now().UTC().Round(0)}
	}

	return nil
}

// closeRequest queues a run that has its approvals. The run gets its present plan in the same transaction. Otherwise the check before
// its start would compare with an older plan than the approved one.
func (s *Starter) closeRequest(tx store.Tx, r *runs.Run, approval runs.Approval, found gate.Found) error {
	// A run without work, or with a host that may be back by the run's time, gets its new plan only when it is due.
	replansWhenDue := false
	if reading := found.Reading; reading != nil {
		hostMayReturn := reading.CanGoOn && s.Rules.StartsIn(*r) > 0
		replansWhenDue = hostMayReturn || reading.Plan.Nothing != ""
	}

	r.Waited = r.Waited || replansWhenDue
	if r.Plan.Nothing == "" && !replansWhenDue {
		AdoptPlan(r, found.Reading)
	}

	if err := s.Queues.Enqueue(tx, r); err != nil {
		return err
	}

	approval.State = runs.ApprovalGiven
	return runs.PutApproval(tx, approval)
}

// handleWait records what a run waits for, and does what alsbot can do about it.
func (s *Starter) handleWait(tx store.Tx, r *runs.Run, approval runs.Approval, answer gate.Answer, found gate.Found) error {
	switch answer.For {
	case gate.Place:
		return s.Queues.Join(tx, r)
	case gate.Time, gate.Window, gate.Name:
		return waitOutsideQueue(tx, r)
	case gate.Others:
		return waitForNight(tx, r)
	case gate.Turn:
		return waitInQueue(tx, r, answer)
	case gate.Slack, gate.Contact:
		return stall(tx, r, answer, found.Reading)
	case gate.NewPlan:
		return s.replan(tx, r, answer, found.Reading)
	case gate.Approval:
		return s.askApprovers(tx, r, approval, found.Reading)
	default: // The facts have changed since the driver asked, and the driver asks again.
		return runs.ErrUnchanged
	}
}

// waitInQueue records that a run waits for other runs ahead of it, and updates the run's message.
func waitInQueue(tx store.Tx, r *runs.Run, answer gate.Answer) error {
	// Behind may name a run of another queue. A run with a time notes it, because its lateness counts from the end of that run.
	waitsForNeighbour := answer.Behind != "" && !r.At.IsZero()
	if waitsForNeighbour && !slices.Contains(r.Ahead, answer.Behind) {
		r.Ahead = append(r.Ahead, answer.Behind)
	} else if r.Waited { // The wait is already recorded.
		return runs.ErrUnchanged
	}

	r.Waited = true
	return updateMessage(tx, r)
}

// askApprovers requests the approvals that a run still lacks, unless that request is open already.
func (s *Starter) askApprovers(tx store.Tx, r *runs.Run, approval runs.Approval, reading *gate.Replan) error {
	if r.State == runs.Awaiting && approval.State == runs.ApprovalWaiting {
		return runs.ErrUnchanged
	}

	if r.State == runs.Queued { // The config demanded fewer approvals when the run was queued.
		AdoptPlan(r, reading)
	}

	if approval.Run == "" { // The run has no request for approval yet.
		return s.Rules.RequestApproval(tx, r)
	}
	return s.Rules.RequestMore(tx, r, approval)
}

// updateMessage adds the update of a run's message to the outbox.
func updateMessage(tx store.Tx, r *runs.Run) error {
	return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID})
}

// waitOutsideQueue takes a run out of its queue if it can't start for a long time: the next window may open in a week,
// and backups would wait behind the run.
func waitOutsideQueue(tx store.Tx, r *runs.Run) error {
	isInQueue, err := runs.Enqueued(tx, r)
	if err != nil {
		return err
	}
	if r.Waited && !isInQueue { // The run already waits outside.
		return runs.ErrUnchanged
	}

	return leaveQueue(tx, r)
}

// waitForNight keeps a run outside its queue while it waits for other runs of its night, which are planned for the same time.
func waitForNight(tx store.Tx, r *runs.Run) error {
	if !r.Held.IsZero() { // Held keeps the time of the first such wait.
		return waitOutsideQueue(tx, r)
	}

	r.Held = time.Now().UTC().Round(0)
	return leaveQueue(tx, r)
}

// leaveQueue lets a run wait outside its queue, and updates the run's message.
func leaveQueue(tx store.Tx, r *runs.Run) error {
	r.Unstall()
	if err := queue.Leave(tx, r); err != nil {
		return err
	}
	return updateMessage(tx, r)
}

// stall records since when a run has waited for Slack or for a node that doesn't answer, and says so in the run's message.
// reading is the run's newest plan, and may be nil.
func stall(tx store.Tx, r *runs.Run, answer gate.Answer, reading *gate.Replan) error {
	now := time.Now().UTC().Round(0)
	// Unsure is the time since which people's rights can't be looked up in Slack.
	alreadyWaitsForSlack := answer.For == gate.Slack && !r.Unsure.IsZero()
	alreadyWaitsForNode := answer.For == gate.Contact && r.NoContact != nil
	if alreadyWaitsForSlack || alreadyWaitsForNode {
		return runs.ErrUnchanged
	}

	r.Unstall()
	until := answer.Until
	format := "%s. alsbot keeps trying. The run will start once there is contact, or end at %s"
	if isYetToAsk(*r) {
		format = "%s. alsbot tries again at least each hour until %s, and then asks for approval"
		if reading != nil && reading.SkipsDead {
			format += " for the other hosts"
		}
	}

	if answer.For == gate.Slack {
		r.Unsure = now
		until = now.Add(gate.StartBy)
		format = "%s. The run will start once that works, or expire at %s"
	} else {
		r.NoContact = &runs.LostContact{Since: now, Cause: answer.Why}
	}

	if !answer.Deadline.IsZero() && answer.Deadline.Before(until) {
		until = answer.Deadline
	}

	r.Remark = fmt.Sprintf(format, answer.Why, until.UTC().Format("15:04 MST"))
	return updateMessage(tx, r)
}

// replan replaces the plan of a run with a different one, and decides anew whether it needs approval. It keeps its position in the queue.
func (s *Starter) replan(tx store.Tx, r *runs.Run, answer gate.Answer, reading *gate.Replan) error {
	if r.Plan.Nothing != "" { // Shown identifies the plan that a form showed. A plan without steps is nothing to compare with.
		r.Shown = ""
	}

	r.Cluster = reading.Cluster
	r.Plan = &reading.Plan
	r.Digest = reading.Plan.Digest()
	r.Waited = false
	r.Changed = answer.Why
	return s.Queues.Route(tx, r)
}
