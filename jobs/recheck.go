package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"alsbot/als"
	"alsbot/runs"
	"alsbot/store"
)

// rightsAgain is when alsbot looks rights up again after Slack did not answer.
const rightsAgain = 5 * time.Second

// rechecker checks, just before something approved or queued starts, that the
// rights and the cluster are still as they were.
type rechecker struct {
	parts
	policy  policy
	rights  *rights
	planner *planner
}

// unchanged checks the rights of the requester and the approvers, and the
// cluster. If anything changed, the run becomes void and says what changed. Where
// rights cannot be looked up nothing starts, and pause is when to check again.
// Else adopt gives the run its present plan.
func (rc *rechecker) unchanged(ctx context.Context, d *driver, r runs.Run) (adopt func(*runs.Run), pause time.Duration, err error) {
	if missed, err := rc.missedTurn(ctx, r.ID); missed || err != nil {
		return nil, 0, err
	}
	why, err := rc.lostRights(ctx, r)
	switch {
	case errors.Is(err, store.ErrUnavailable):
		return nil, 0, err
	case err != nil:
		return nil, rightsAgain, rc.waitForRights(ctx, r.ID, err)
	case why != "":
		return nil, 0, rc.void(ctx, r.ID, why)
	}
	cluster, plan, err := rc.planner.planForApprovers(ctx, d, r)
	var refusal *als.Refusal
	var away *unreachableError
	switch {
	case errors.Is(err, errDecided):
		return nil, 0, nil // it is cancelled, or the next start checks again
	case errors.Is(err, store.ErrUnavailable): // it says nothing about the cluster: the driver tries again
		return nil, 0, err
	case errors.As(err, &refusal):
		return nil, 0, rc.void(ctx, r.ID, refusal.Text)
	case errors.As(err, &away):
		return nil, 0, rc.void(ctx, r.ID, away.says)
	case err != nil:
		return nil, 0, rc.void(ctx, r.ID, "alsbot couldn't check the cluster again: "+err.Error())
	}
	if diff := als.Differences(*r.Plan, plan); len(diff) > 0 {
		return nil, 0, rc.changed(ctx, r, cluster, plan, als.InSentences(diff))
	}
	return adoption(r, cluster, plan), 0, nil
}

// afterHooks checks the cluster again before the command of a run whose hooks have run:
// they may have taken hours. It returns the run with its present plan, or an error that
// says what has changed.
func (rc *rechecker) afterHooks(ctx context.Context, d *driver, r runs.Run) (runs.Run, error) {
	cluster, plan, err := rc.planner.planFor(ctx, d, r)
	if err != nil && !errors.Is(err, errDecided) {
		return r, err
	}
	if err == nil { // else it is cancelled, which the step's start sees
		why, unknown := rc.lostRights(ctx, r)
		diff := als.Differences(*r.Plan, plan)
		switch {
		case unknown != nil:
			err = fmt.Errorf("it wasn't sent, because alsbot couldn't look up people's access again after the hooks: %w", unknown)
		case why != "":
			err = errors.New("it wasn't sent, because someone's access changed while the hooks ran: " + why)
		case rc.policy.opensIn(r) > 0:
			err = errors.New("it wasn't sent, because the maintenance window closed while the hooks ran")
		case len(diff) > 0:
			err = errors.New("it wasn't sent, because the cluster changed while the hooks ran: " + als.InSentences(diff))
		default:
			err = rc.ledger.Amend(ctx, r.ID, adoption(r, cluster, plan))
		}
		if err != nil {
			return r, err
		}
	}
	now, _, err := rc.ledger.Load(ctx, r.ID)
	return now, err
}

// adoption gives a run its present plan, which does what the shown one does. What
// the run is judged by then comes from the last probes before its start.
func adoption(r runs.Run, cluster als.Cluster, plan als.Plan) func(*runs.Run) {
	return func(now *runs.Run) {
		if now.State == r.State && now.Digest == r.Digest {
			now.Cluster, now.Plan, now.Digest = cluster, &plan, plan.Digest()
			for i := range now.Steps {
				if !now.Steps[i].Sent {
					now.Steps[i].Step = plan.Steps[i]
				}
			}
		}
	}
}

func (rc *rechecker) void(ctx context.Context, id, why string) error {
	_, err := rc.ledger.Transition(ctx, id, runs.System, func(tx store.Tx, r *runs.Run) error { return runs.Invalidate(tx, r, why) })
	return err
}

// lostRights names the requester or approver who may no longer make the run
// possible. An error means that it could not be looked up.
func (rc *rechecker) lostRights(ctx context.Context, r runs.Run) (string, error) {
	_, a, err := rc.ledger.Load(ctx, r.ID)
	if err != nil {
		return "", err
	}
	roles := []runs.Decision{{By: r.By}}
	if a != nil {
		roles = append(roles, a.Votes...)
	}
	for i, d := range roles {
		role := Approver
		if i == 0 {
			role = Operator
		} else if why := rc.rights.ownVote(d.By, r.By); why != "" {
			return why, nil
		}
		ok, err := rc.rights.may(ctx, d.By, role, r.Request.Cluster, Fresh)
		if err != nil {
			return "", fmt.Errorf("alsbot couldn't look up the access of %s in Slack (%w)", d.By.Name(), err)
		}
		if !ok {
			return fmt.Sprintf("%s no longer has %s access on @%s", d.By.Name(), role, r.Request.Cluster), nil
		}
	}
	op, bad := operation(rc.policy.all, r)
	if bad != nil {
		return "", nil //nolint:nilerr // the plan will say so
	}
	ok, err := rc.rights.invited(ctx, r.By, op, Fresh)
	if err == nil && !ok {
		return fmt.Sprintf("`%s` is no longer available to %s", op.Name, r.By.Name()), nil
	}
	return "", err
}

// missedTurn ends a run whose turn came while alsbot was away.
func (rc *rechecker) missedTurn(ctx context.Context, id string) (missed bool, err error) {
	_, err = rc.ledger.Transition(ctx, id, runs.System, func(tx store.Tx, r *runs.Run) error {
		came, err := runs.MissedTurn(tx, r)
		if missed = err == nil && r.State == runs.Queued && badWhenLate(*r) && !came.IsZero(); !missed {
			return cmp.Or(err, runs.ErrUnchanged)
		}
		return runs.Expire(tx, r, notInTime(came))
	})
	return missed, err
}

// waitForRights records that a run waits because rights cannot be looked up.
func (rc *rechecker) waitForRights(ctx context.Context, id string, trouble error) error {
	if ctx.Err() == nil {
		rc.log.Warn("looking up rights", "run", id, "error", trouble)
	}
	_, err := rc.ledger.Transition(ctx, id, runs.System, func(tx store.Tx, r *runs.Run) error {
		if r.State.Final() || !r.Unsure.IsZero() {
			return runs.ErrUnchanged
		}
		r.Unsure = time.Now().UTC().Round(0)
		r.Remark = fmt.Sprintf("%s. The run will start once that works, or expire at %s", trouble, r.Unsure.Add(startBy).Format("15:04 MST"))
		return runs.Tell(tx, runs.Outgoing{Kind: runs.TellRun, Run: r.ID})
	})
	return err
}

// changed ends an approved run whose cluster has changed: nothing is done that nobody has approved. A run that
// needed no approval goes on with the new plan, and keeps its place in the queue.
func (rc *rechecker) changed(ctx context.Context, old runs.Run, cluster als.Cluster, plan als.Plan, why string) error {
	_, err := rc.ledger.Transition(ctx, old.ID, runs.System, func(tx store.Tx, r *runs.Run) error {
		if r.State != old.State {
			return runs.ErrUnchanged
		}
		a, approved, err := runs.GetApproval(tx, r.ID)
		if err != nil {
			return err
		}
		if approved {
			return runs.Invalidate(tx, r, why+". This changed after "+approvedBy(a))
		}
		if !r.At.IsZero() && r.Plan.Nothing == "" {
			return runs.Invalidate(tx, r, why+". This changed after the request")
		}
		r.Cluster, r.Plan, r.Digest, r.Waited, r.Changed = cluster, &plan, plan.Digest(), false, why
		return rc.policy.route(tx, r)
	})
	return err
}

// approvedBy says who approved a request, to end a sentence that has "after".
func approvedBy(a runs.Approval) string {
	if len(a.Votes) != 1 {
		return "the approval"
	}
	return a.Votes[0].By.Name() + " approved"
}
