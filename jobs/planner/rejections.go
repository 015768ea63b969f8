package planner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/work"
	"alsbot/internal/patch/suspect"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// rejectionMemory is how long approvers are warned that a colleague has rejected a similar command.
const rejectionMemory = 24 * time.Hour

// BuildForApprovers is BuildUntilCancelled with a warning if a similar command was rejected and not approved since. Without the
// warning, a person could ask again until an approver agrees who doesn't know of the rejection.
func (p *Planner) BuildForApprovers(ctx context.Context, d *driver.Driver, r runs.Run) (model.Cluster, model.Plan, error) {
	cluster, plan, err := p.BuildUntilCancelled(ctx, d, r)
	if err != nil || plan.Nothing != "" || IsStopped(plan) || !p.Rules.NeedsApproval(r) {
		return cluster, plan, err
	}

	r.Plan = &plan
	err = p.Store.View(ctx, func(tx store.Tx) error {
		others, err := p.decisionsOn(tx, r)
		own, _, unread := runs.GetApproval(tx, r.ID)
		afterSuspect := slices.IndexFunc(plan.Findings, func(f model.Finding) bool { return f.Key == suspect.FindingKey }) + 1
		plan.Findings = slices.Insert(plan.Findings, afterSuspect, rejectionWarning(others, own.Votes)...)
		return errors.Join(err, unread)
	})

	return cluster, plan, err
}

// otherDecision is the approval or the rejection of another request for the same operation on the same cluster.
type otherDecision struct {
	runs.Vote
	run       runs.Run
	identical bool // the other request would do the same on the same nodes
}

// decisionsOn returns the recent decisions on requests like a run's, the newest first.
func (p *Planner) decisionsOn(tx store.Tx, r runs.Run) (all []otherDecision, err error) {
	since := r.Asked.Add(-rejectionMemory)
	open := p.Rules.ApprovalFor(r).ExpiresAfter
	own := work.Of(r.Request, r.Cluster, r.Plan)
	var ids []string
	err = runs.LatestHeads(tx, r.Request.Cluster, func(other runs.Run) bool {
		if other.ID != r.ID && work.VerbOf(other.Request) == own.Verb {
			ids = append(ids, other.ID)
		}
		return other.Asked.Add(open).After(since)
	})

	for _, id := range ids {
		a, _, unread := runs.GetApproval(tx, id)
		err = errors.Join(err, unread)
		var d otherDecision
		if a.State == runs.ApprovalRejected && a.Closed != nil {
			d.Vote = *a.Closed
		} else if a.State == runs.ApprovalGiven && len(a.Votes) > 0 {
			d.Vote = a.Votes[len(a.Votes)-1]
		}

		if d.At.After(since) {
			d.run, _, unread = runs.Get(tx, id)
			d.identical = work.Of(d.run.Request, d.run.Cluster, d.run.Plan).Same(own)
			all = append(all, d)
			err = errors.Join(err, unread)
		}
	}

	slices.SortFunc(all, func(a, b otherDecision) int { return b.At.Compare(a.At) })
	return all, err
}

// rejectionWarning warns of the last decision on an identical request, or else of the last of all decisions, if that was
// a rejection. votes are the approvals that the run has. They become invalid only by a warning that their approvers
// haven't seen, and only if the rejected request is identical and somebody else rejected it.
func rejectionWarning(newestFirst []otherDecision, votes []runs.Vote) []model.Finding {
	identical := slices.IndexFunc(newestFirst, func(d otherDecision) bool { return d.identical })
	for _, i := range []int{identical, 0} {
		if i < 0 || i >= len(newestFirst) || newestFirst[i].run.State != runs.Rejected {
			continue
		}
		d := newestFirst[i]
		// A Volatile finding leaves the approvals valid.
		known := len(votes) == 1 && votes[0].By.ID == d.By.ID
		return []model.Finding{{Level: model.Warn, Key: "rejected", Subjects: []string{d.run.ID}, Volatile: !d.identical || known,
			Text: fmt.Sprintf("run %s (`%s`) was %s, at %s", d.run.ID, d.run.Brief(), d.run.Trouble, d.At.UTC().Format(reply.TimeLayout))}}
	}

	return nil
}
