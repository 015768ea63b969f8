package jobs

import (
	"context"
	"errors"
	"runtime/debug"
	"slices"
	"time"

	"alsbot/executor"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs/driver"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/queue"
	"alsbot/jobs/reply"
	"alsbot/jobs/starter"
	"alsbot/store"
)

// retryStore is how long a driver sleeps after the store refused a transaction, for example because its disk is full.
const retryStore = 2 * time.Second

// drive is the goroutine of one run: it carries the run from its stored state to its end. It reads the run from the store before each move,
// so it can stop at any moment and start again.
func (e *Engine) drive(ctx context.Context, d *driver.Driver) {
	defer e.drivers.Remove(d)

	for ctx.Err() == nil {
		r, approval, err := e.ledger.Load(ctx, d.Run)
		// If the run is part of a change on a group, keep the group's run up to date. This loop makes a pass after each change of the run.
		if r.Sequence != nil {
			e.Kick(r.Sequence.Run)
		}

		_, isGone := errors.AsType[*runs.NotFoundError](err)
		switch {
		case isGone || ctx.Err() != nil:
			e.reads.release(d.Run)
			return
		case errors.Is(err, store.ErrUnavailable): // The store logs its own outage.
			d.Sleep(ctx, retryStore)
			continue
		case err != nil:
			e.log.Error("reading a run", "run", d.Run, "error", err)
			d.Sleep(ctx, driver.MaxSleep)
			continue
		case r.State.Final():
			wasLimitedRead := e.reads.release(d.Run)
			if wasLimitedRead || d.SawOpen { // Don't finish a run twice if it is kicked after its end.
				e.finish(ctx, r)
			}
			return
		}

		d.SawOpen = true
		runCtx := ctx
		if policy.ReadOnly(r) { // Any viewer can start many read-only commands. Give them low priority, so that changes still get an SSH session.
			runCtx = executor.WithLowPriority(ctx)
			hasTurn, refusal := e.reads.acquire(r)
			if refusal != nil {
				err := planner.FailRun(ctx, e.ledger, r.ID, refusal)
				d.Sleep(ctx, e.pauseAfter(ctx, d, r, err))
				continue
			}
			if !hasTurn {
				return // The limiter starts another driver when the read's turn comes.
			}
		}

		pause, err := e.advance(runCtx, d, r, approval)
		pause = max(pause, e.pauseAfter(ctx, d, r, err))
		if pause > 0 {
			d.Sleep(ctx, pause)
		}
	}
}

// pauseAfter returns how long the goroutine d, which drives a run, sleeps after an error, or 0 without an error. It logs each error only
// once, because the same error may last for days. If the error says that the run is too large to store, pauseAfter ends the run.
func (e *Engine) pauseAfter(ctx context.Context, d *driver.Driver, r runs.Run, err error) time.Duration {
	if errors.Is(err, store.ErrTooLong) { // Retrying is useless: the same record would be refused again.
		e.log.Error("a run ends because it can't be stored", "run", r.ID, "error", err)
		err = e.ledger.EndTooLarge(ctx, r.ID)
	}

	if err == nil || ctx.Err() != nil {
		d.LastError = ""
		return 0
	}

	if text := err.Error(); text != d.LastError {
		d.LastError = text
		e.log.Error("carrying a run forward", "run", r.ID, "state", r.State, "error", err)
	}

	return retryStore
}

// advance makes the next move of a run, such as planning it, waiting for approval or running its steps. It returns how long d, the
// goroutine that drives the run, may sleep unless it is woken.
func (e *Engine) advance(ctx context.Context, d *driver.Driver, r runs.Run, approval *runs.Approval) (pause time.Duration, err error) {
	// A panic fails this run with an explanation. Other runs continue.
	defer func() {
		if panicValue := recover(); panicValue != nil {
			e.log.Error("panic", "run", r.ID, "panic", panicValue, "stack", string(debug.Stack()))
			err = e.ledger.Fail(ctx, r.ID, "alsbot stopped this run because of an internal error",
				model.Advise("report it with the log lines that name run %s; check the cluster before you try again", r.ID))
		}
	}()

	if damaged, err := e.ledger.EndIfDamaged(ctx, r); damaged {
		return 0, err
	}
	if tooOld, err := e.ledger.EndIfTooOld(ctx, r, e.planner.Version); tooOld {
		return 0, err
	}

	// The daily report reads its clusters itself, so on a group it takes the path of an ordinary read.
	if r.OnGroup() && r.Request.Operation != reply.Daily {
		return e.advanceGroup(ctx, d, r)
	}

	// Before a change begins, check once that the store wasn't restored from a snapshot since the request.
	if r.Effect != model.Read && !d.StoreChecked && hasChangedNothing(r) {
		d.StoreChecked, err = e.voidIfStoreRestored(ctx, r)
		if !d.StoreChecked || err != nil {
			return 0, err
		}
	}

	switch {
	case policy.ReadOnly(r) && r.State == runs.Planned:
		return e.plan(ctx, d, r)
	case policy.ReadOnly(r):
		return 0, e.worker.Work(ctx, d, r)
	case approval == nil && r.State == runs.Awaiting:
		return 0, e.ledger.Fail(ctx, r.ID, "the approval request is missing from the store",
			model.Advise("type %s", model.Typed("retry "+r.ID)))
	}

	if r.State == runs.Awaiting && e.approver.QuorumHasRisen(r, *approval) {
		return 0, e.approver.RaiseQuorum(ctx, r.ID)
	}

	var approvalOrNone runs.Approval
	if approval != nil {
		approvalOrNone = *approval
	}
	return e.advanceChange(ctx, d, r, queue.MomentOf(r, approvalOrNone))
}

// advanceChange makes the next move of a run that changes something, and returns how long its goroutine may sleep. moment is the stage that
// the run has reached. advanceChange first asks the gate, the set of rules that decide whether a run goes on, waits or ends.
func (e *Engine) advanceChange(ctx context.Context, d *driver.Driver, r runs.Run, moment gate.Moment) (time.Duration, error) {
	ans, err := e.queues.ConsultGate(ctx, r, moment, gate.Found{})
	if err != nil {
		return 0, err
	}
	// The run must not start, for example because of a freeze. Apply records its end.
	if ans.Ends() {
		return 0, e.starter.Apply(ctx, r, moment, gate.Found{})
	}
	if replanned, err := e.recheck.ReplanAfterUpdate(ctx, d, r); replanned || err != nil {
		return 0, err
	}

	switch moment {
	case gate.Planning:
		return e.plan(ctx, d, r)
	// The run waits for approvers.
	case gate.Asking:
		return min(time.Until(ans.Until), driver.MaxSleep), e.approver.RecountApprovers(ctx, r)
	case gate.Started:
		return 0, e.worker.Work(ctx, d, r)
	default:
		return e.starter.Proceed(ctx, d, r, moment)
	}
}

// hasChangedNothing reports whether a run has not yet sent a step that changes something. Such a run has at most read, or copied an
// archive to a node. Steps of those kinds are Repeatable, and OnNode is true for any other step that was sent.
func hasChangedNothing(r runs.Run) bool {
	if r.Started.IsZero() {
		return true
	}
	hasChangingStep := slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return !s.Step.Repeatable })
	return hasChangingStep && !slices.ContainsFunc(r.Steps, runs.StepRecord.OnNode)
}

// voidIfStoreRestored ends a run that changed nothing yet, if the store was restored from a snapshot since the request. The run
// may already have run, or been cancelled or rejected, and its traces on the nodes prove nothing about the cluster as it is now. If
// the run needs approval, a new request replaces it. mayContinue is true if no restore of the store was found.
func (e *Engine) voidIfStoreRestored(ctx context.Context, r runs.Run) (mayContinue bool, err error) {
	now := time.Now().UTC().Round(0)
	replacement := runs.Run{ // The new run needs a new ID, because nodes may hold commands of the old one.
		ID: runs.NewID(r.ID + "/again/" + runs.TimeKey(now)), Text: r.Text, Typed: r.Typed, Request: r.Request, Effect: r.Effect,
		By: r.By, Origin: r.Origin, State: runs.Planned, Asked: now, At: r.At, Replaces: r.ID, Retry: r.Retry, RetryOf: r.RetryOf,
		Changed: "alsbot's store was restored, so this may have run already. To find out, run `alsbot reconcile` on the alsbot host",
	}

	_, err = e.ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, r *runs.Run) error {
		restored, err := auditlog.RestoredSince(tx, r.Asked)
		if err != nil {
			return err
		}

		mayContinue = !restored
		if mayContinue {
			return runs.ErrUnchanged
		}

		approval, _, err := runs.GetApproval(tx, r.ID)
		if err != nil {
			return err
		}
		approvalExpired := approval.State == runs.ApprovalWaiting && now.After(approval.Expires)
		startTimePassed := !r.At.IsZero() && now.After(r.At)

		if err := runs.Invalidate(tx, r, "alsbot's store was restored since this was requested"); err != nil {
			return err
		}

		isObsolete := approvalExpired || startTimePassed || r.Cancel != nil
		wasRequestedAhead := gate.IsEarly(*r) || gate.IsAskedAhead(*r) // by a change on a group, or by a schedule
		if isObsolete || wasRequestedAhead || !e.rules.NeedsApproval(*r) {
			return nil // No new request replaces the run.
		}

		r.Next = model.Advise("a new request says what changed: to see it, type %s", model.Typed("run "+replacement.ID))
		r.Next.Offers = r.Next.Commands // Offer the new request in place of the Retry button.
		return runs.Create(tx, &replacement)
	})
	if err != nil || mayContinue {
		return mayContinue, err
	}

	e.Kick(replacement.ID)
	return false, nil
}

// plan inspects the cluster, makes the run's plan and decides what comes next: an end, an approval, the cluster's queue, or, for a
// read-only command, the steps. It returns how long d, the goroutine that drives the run, may sleep.
func (e *Engine) plan(ctx context.Context, d *driver.Driver, r runs.Run) (time.Duration, error) {
	if r.Request.Operation == reply.Daily {
		return 0, e.reporter.Write(ctx, d, r)
	}

	// planErr isn't returned at once, because the run may have to wait for contact instead of failing.
	var cluster model.Cluster
	var plan model.Plan
	r, planErr := e.planner.ResolveLatest(ctx, r)
	if planErr == nil {
		cluster, plan, planErr = e.planner.BuildForApprovers(ctx, d, r)
	}
	if errors.Is(planErr, driver.ErrInterrupted) {
		return 0, nil // The run is cancelled, or the next start of alsbot plans it again.
	}

	found := gate.Found{Reading: starter.Replan(r, cluster, plan, planErr)}
	// If a node didn't answer, the gate, which is the set of rules for starting, decides whether the run waits for contact or ends.
	if found.Reading.NoContact != "" {
		ans, err := e.queues.ConsultGate(ctx, r, gate.Planning, found)
		if err != nil {
			return 0, err
		}
		if !ans.Starts() {
			pause := starter.PauseFor(ans, r)
			if err := e.starter.Apply(ctx, r, gate.Planning, found); err != nil {
				return pause, err
			}
			// If the plan left out updates because of trouble on the staging cluster, the pause ends as soon as that trouble does.
			return e.planner.AwaitStaging(ctx, d, r, cluster.Tested, pause), nil
		}
	}

	if planErr != nil {
		return 0, planner.FailRun(ctx, e.ledger, r.ID, planErr)
	}
	return 0, e.recordPlan(ctx, r, cluster, plan)
}

// recordPlan stores the first plan of a run, and moves the run to its next state, such as waiting for approval. If too few people could
// approve the run, it gets a remark that says so.
func (e *Engine) recordPlan(ctx context.Context, r runs.Run, cluster model.Cluster, plan model.Plan) error {
	unapprovable := "" // why the request can't get enough approvals
	// Nothing says why there is no work, if so.
	willDoWork := !r.Request.Dry && plan.Nothing == "" && !planner.IsStopped(plan)
	if willDoWork && e.rules.NeedsApproval(r) {
		unapprovable = e.rights.WhyUnapprovable(ctx, r)
	}

	_, err := e.ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, r *runs.Run) error {
		if r.State != runs.Planned {
			return runs.ErrUnchanged // The run was cancelled in the meantime.
		}

		r.Cluster = cluster
		r.Plan = &plan
		r.Digest = plan.Digest()
		if err := e.queues.Route(tx, r); err != nil {
			return err
		}
		if r.State == runs.Awaiting {
			r.Remark = unapprovable
		}
		return nil
	})

	return err
}

// finish is called after a run ended. It wakes the runs that may have waited for that run, and calls Options.Ended.
func (e *Engine) finish(ctx context.Context, r runs.Run) {
	// A night is the runs that are planned for the same time.
	e.queues.WakeNight(ctx, r)
	if r.IsSequence() { // A change on a group has no queue, and the metrics already counted the runs on its clusters.
		return
	}
	if !policy.ReadOnly(r) {
		e.queues.Wake(ctx, runs.QueueOf(r.Request))
		// A run in another cluster's queue may have waited too.
		e.queues.WakeNeighbours(ctx)
	}
	e.ended(ctx, r)
}
