package builtin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/statewords"
	"alsbot/internal/text/when"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/jobs/worker"
	"alsbot/store"
)

var cancelCommand = definition{reply: call.cancel, effect: model.Change, op: model.Operation{
	Name:    "cancel",
	Also:    "abort kill",
	Summary: "stop a run, or withdraw it before it starts",
	Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 60, Text: "stop or withdraw a run"},
	Detail: "alsbot ends the command and its child processes on the node. Clean-up steps still run. " +
		"A process that started its own session, such as a daemon, keeps running, so check the cluster afterwards.\n" +
		"If you cancel a change on a group, the remaining clusters stay untouched.",
	Example: "cancel k3v9t2",
	Params:  []model.Param{{Name: "ID", Kind: model.KindName, Names: model.NamesOpenRun, Help: "the ID of a run that hasn't ended"}},
}}

var retryCommand = definition{instead: call.retry, effect: model.Change, op: model.Operation{
	Name:    "retry",
	Summary: "request a finished run's command again",
	Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 70, Text: "request a run again"},
	Detail: "This makes a new request, with new checks and, if needed, a new approval. " +
		"A time from --at is kept if it is still in the future.\n" +
		"A change on a group continues at the cluster where it stopped. " +
		"If you retry the run of one cluster, only that cluster is repeated.",
	Example: "retry k3v9t2",
	Params:  runParam,
}}

// runToEnd returns the run that `cancel` or `acknowledge` names, if the person may end it. Requesters may end their own read-only commands
// and dry runs. Ending a change needs an operator, even for its requester, who may have lost that role.
func (c call) runToEnd(ctx context.Context) (runs.Run, error) {
	r, _, err := c.namedRun(ctx)
	if err != nil {
		return r, err
	}
	if c.Rights.SamePerson(c.By, r.By) && policy.ReadOnly(r) {
		return r, nil
	}
	return r, c.Rights.RequireRole(ctx, c.By, reply.Operator, r.Request.Cluster)
}

// retry returns the command of an ended run, to be requested again by the person who typed `retry`.
func (c call) retry(ctx context.Context) (command string, err error) {
	r, _, err := c.namedRun(ctx)
	if err != nil {
		return "", err
	}
	if !r.State.Final() {
		return "", &model.Refusal{Text: fmt.Sprintf("Run %s is still %s", r.ID, statewords.Plain(r.State)),
			Next: model.Advise("Wait for it to end, or type %s.", model.Typed("cancel "+r.ID))}
	}

	req, err := requestToRepeat(r)
	if err != nil {
		return "", err
	}
	if r.By.Source != runs.FromSchedule && !c.Rights.SamePerson(c.By, r.By) {
		req.Reason = "" // Don't reuse another person's reason.
	}
	return c.insteadOf(req), nil
}

// requestToRepeat returns the request that a retry of an ended run makes. The flags that say how a run starts, such as --at, are repeated
// only while the run's start time is still to come. It refuses a run that missed its start time by more than an hour.
func requestToRepeat(r runs.Run) (model.Request, error) {
	if time.Now().Before(r.At) {
		return r.Request, nil
	}

	req := r.Request.Plain()
	at := gate.TimeOf(r)
	if time.Now().Before(at) { // The run is one cluster's share of a change on a group, and that change's --at is still to come.
		req.Flags = map[string][]string{model.FlagAt: {when.Full(at)}}
		maps.Copy(req.Flags, r.Request.Flags)
		return req, nil
	}

	// A change that was planned for the night, and never got its chance to start, must not start by day unnoticed.
	isLongPast := !at.IsZero() && time.Since(at) > time.Hour
	if isLongPast && !hadItsTurn(r) {
		req.Reason = ""
		return model.Request{}, &model.Refusal{Text: "Run " + r.ID + " was meant for " +
			cmp.Or(r.Request.Flag(model.FlagAt), when.Full(at)),
			Next: model.Offer("To start it now, type %s. For another time, add --at.", model.Typed(req.Command()))}
	}
	return req, nil
}

// hadItsTurn reports whether a run got its chance to start: it started, or it failed in the queue after its start time.
func hadItsTurn(r runs.Run) bool {
	hasStarted := hasUsedItsTime(r) || !r.Started.IsZero()
	failedAfterItsTime := r.State == runs.Failed && !r.Queued.IsZero() && r.Ended.After(r.At)
	return hasStarted || failedAfterItsTime
}

// cancel ends a run: at once if it hasn't started, and otherwise by ending its commands on the nodes.
func (c call) cancel(ctx context.Context) (reply.Answer, error) {
	if r, _, err := c.namedRun(ctx); err == nil && r.IsSequence() {
		return c.cancelSequence(ctx, r)
	}

	r, err := c.runToEnd(ctx)
	if err != nil {
		return reply.Answer{}, err
	}
	return c.cancelStored(ctx, r.ID, runs.Vote{By: c.By, At: time.Now().UTC().Round(0)})
}

// cancelStored cancels the run with the given ID, and wakes the goroutine that drives it. vote says who cancels and when. The caller has
// checked the person's access.
func (h *Handler) cancelStored(ctx context.Context, id string, vote runs.Vote) (ans reply.Answer, err error) {
	_, err = h.Ledger.Transition(ctx, id, vote.By, func(tx store.Tx, r *runs.Run) (err error) {
		ans, err = cancelRun(tx, r, &vote)
		return err
	})
	if err != nil {
		return ans, err
	}

	h.Kick(id)
	return ans, nil
}

// cancelRun ends a run that hasn't started, and asks a running one to stop. If there is nothing to cancel, the error is
// runs.ErrUnchanged and the answer says why.
func cancelRun(tx store.Tx, r *runs.Run, vote *runs.Vote) (reply.Answer, error) {
	switch {
	case r.State == runs.Lost:
		text := fmt.Sprintf("Nothing was cancelled: the outcome of run %s is unknown, "+
			"and its command may still run on the node. To see what you can do, type `run %s`.", r.ID, r.ID)
		return reply.Answer{Bad: true, Text: text}, runs.ErrUnchanged
	case r.State.Final():
		text := fmt.Sprintf("Run %s has already ended (%s). To see the result, type `run %s`.", r.ID, r.State, r.ID)
		return reply.Answer{Bad: true, Text: text}, runs.ErrUnchanged
	case r.Cancel != nil:
		text := fmt.Sprintf("Run %s is already being cancelled. To see why it hasn't ended, type `run %s`.", r.ID, r.ID)
		return reply.Answer{Text: text}, runs.ErrUnchanged
	case r.State == runs.Running:
		return cancelRunning(tx, r, vote)
	}
	return cancelUnstarted(tx, r, vote)
}

// cancelRunning records that a running run has to stop, and vote says who wants that. The goroutine that drives the run then stops it.
// The answer says when that will happen.
func cancelRunning(tx store.Tx, r *runs.Run, vote *runs.Vote) (reply.Answer, error) {
	wasVerifying := r.Verifying()
	r.Cancel = vote

	text := fmt.Sprintf("Stopping run %s. Its command has %s to end; clean-up steps still run.", r.ID, worker.CancelGrace)
	// This is the index of the step in progress, or negative if there is none.
	current := r.InFlight()
	stepMustFinish := current >= 0 && r.Steps[current].Step.Finishes
	switch {
	case wasVerifying:
		text = fmt.Sprintf("Stopping run %s. Its steps have ended and aren't undone; alsbot only stops verifying them.", r.ID)
	case stepMustFinish:
		text = fmt.Sprintf("Stopping run %s after its present step, because an interruption would damage the node.", r.ID)
	case !r.Unresponsive.IsZero():
		text += " Its node is unreachable: alsbot will stop it once the node is back."
	}

	if err := runs.Record(tx, vote.By, "cancel", r.ID, ""); err != nil {
		return reply.Answer{}, err
	}
	return reply.Answer{Text: text}, runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID})
}

// cancelUnstarted ends a run that hasn't started, and voids its approval request if it has one.
func cancelUnstarted(tx store.Tx, r *runs.Run, vote *runs.Vote) (reply.Answer, error) {
	ans := reply.Answer{Text: fmt.Sprintf("Run %s is cancelled. Nothing ran.", r.ID)}
	r.State = runs.Cancelled
	r.Cancel = vote
	r.Trouble = "cancelled by " + vote.By.Name()

	approval, exists, err := runs.GetApproval(tx, r.ID)
	if err != nil || !exists {
		return ans, err
	}
	approval.State = runs.ApprovalVoid
	approval.Why = "the request was cancelled"
	approval.Closed = vote
	return ans, runs.PutApproval(tx, approval)
}
