package jobs

import (
	"context"
	"errors"
	"strings"

	"alsbot/als"
	"alsbot/internal/gate"
	"alsbot/runs"
	"alsbot/store"
)

// afterUpdate plans anew what an earlier version of alsbot has planned and nobody has begun, and
// reports whether it did. The request goes on with the present plan. If that does something
// else, approvers are asked again and told why.
func (rc *rechecker) afterUpdate(ctx context.Context, d *driver, r runs.Run) (made bool, err error) {
	open := r.State == runs.Awaiting || r.State == runs.Queued
	if !open || r.Plan == nil || r.Plan.Version == rc.planner.version {
		return false, nil
	}
	cluster, plan, err := rc.planner.planForApprovers(ctx, d, r)
	if err != nil { // the next look tries again, and the one before the start tells people
		return false, ctx.Err()
	}
	if plan.Nothing != "" || r.Plan.Nothing != "" || isStopped(plan) { // as the look before the start will find
		cluster, plan = r.Cluster, *r.Plan
		plan.Version = rc.planner.version
	}
	diff := als.Differences(*r.Plan, plan)
	_, err = rc.ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, now *runs.Run) error {
		if now.State != r.State || now.Digest != r.Digest {
			return runs.ErrUnchanged
		}
		adopt(now, &gate.Reading{Cluster: cluster, Plan: plan})
		a, asked, err := runs.GetApproval(tx, r.ID)
		if err != nil || !asked {
			return err
		}
		if a.Same, a.Digest = "", now.Digest; len(diff) == 0 {
			a.Same = r.Digest
		} else {
			a.Outdated, a.Filed = true, false
		}
		if len(diff) == 0 || len(a.Votes) == 0 && als.SameCommands(*r.Plan, plan) { // who approves sees the present plan
			return runs.PutApproval(tx, a)
		}
		now.Changed, a.Votes = "alsbot was updated: "+strings.Join(diff, "; "), nil
		return errors.Join(rc.rules.requestMore(tx, now, a), runs.Tell(tx, runs.Outgoing{Kind: runs.TellReminder, Run: r.ID}))
	})
	return true, err
}
