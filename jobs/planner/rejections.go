package planner

import (
	"context"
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

// BuildForApprovers is like BuildUntilCancelled, but adds a warning if a similar command was rejected and not approved since. Without
// the warning, a person could ask again until an approver agrees who doesn't know of the rejection.
func (p *Planner) BuildForApprovers(ctx context.Context, d *driver.Driver, r runs.Run) (model.Cluster, model.Plan, error) {
	cluster, plan, err := p.BuildUntilCancelled(ctx, d, r)
	if err != nil {
		return cluster, plan, err
	}

	// Nothing is set if the plan has nothing to do.
	wouldRun := plan.Nothing == "" && !IsStopped(plan)
	if !wouldRun || !p.Rules.NeedsApproval(r) {
		return cluster, plan, nil
	}

	r.Plan = &plan
	err = p.Store.View(ctx, func(tx store.Tx) error {
		decisions, err := p.similarDecisions(tx, r)
		if err != nil {
			return err
		}
		approval, _, err := runs.GetApproval(tx, r.ID)
		if err != nil {
			return err
		}

		// The warning follows the finding about suspect updates. Without that finding, it comes first.
		suspectIndex := slices.IndexFunc(plan.Findings, func(f model.Finding) bool { return f.Key == suspect.FindingKey })
		plan.Findings = slices.Insert(plan.Findings, suspectIndex+1, rejectionWarning(decisions, approval.Votes)...)
		return nil
	})

	return cluster, plan, err
}

// otherDecision is the approval or the rejection of another request for the same operation on the same cluster.
type otherDecision struct {
	runs.Vote
	run       runs.Run
	identical bool // the other request would do the same on the same nodes
}

// similarDecisions returns the recent approvals and rejections of other requests with a run's verb and cluster, the newest first.
func (p *Planner) similarDecisions(tx store.Tx, r runs.Run) ([]otherDecision, error) {
	since := r.Asked.Add(-rejectionMemory)
	expiresAfter := p.Rules.ApprovalFor(r).ExpiresAfter
	ownWork := work.Of(r.Request, r.Cluster, r.Plan)

	var ids []string
	// The search goes from the newest run to older ones, until the callback returns false.
	err := runs.LatestHeads(tx, r.Request.Cluster, func(other runs.Run) bool {
		if other.ID != r.ID && work.VerbOf(other.Request) == ownWork.Verb {
			ids = append(ids, other.ID)
		}
		return other.Asked.Add(expiresAfter).After(since) // Older requests had expired before the period began.
	})
	if err != nil {
		return nil, err
	}

	var decisions []otherDecision
	for _, id := range ids {
		approval, _, err := runs.GetApproval(tx, id)
		if err != nil {
			return nil, err
		}

		vote := decidingVote(approval)
		if !vote.At.After(since) {
			continue
		}

		other, _, err := runs.Get(tx, id)
		if err != nil {
			return nil, err
		}

		identical := work.Of(other.Request, other.Cluster, other.Plan).Same(ownWork)
		decisions = append(decisions, otherDecision{Vote: vote, run: other, identical: identical})
	}

	slices.SortFunc(decisions, func(a, b otherDecision) int { return b.At.Compare(a.At) })
	return decisions, nil
}

// decidingVote returns the vote that rejected a request or completed its approval. For any other request it returns the zero Vote.
func decidingVote(approval runs.Approval) runs.Vote {
	switch {
	case approval.State == runs.ApprovalRejected && approval.Closed != nil:
		return *approval.Closed
	case approval.State == runs.ApprovalGiven && len(approval.Votes) > 0:
		return approval.Votes[len(approval.Votes)-1]
	}
	return runs.Vote{}
}

// rejectionWarning returns the warning that a similar request was recently rejected, or nil. votes are the approvals that the run already
// has. A new warning makes them invalid only if the rejected request is identical, and somebody else than the only approver rejected it.
func rejectionWarning(newestFirst []otherDecision, votes []runs.Vote) []model.Finding {
	d, found := relevantRejection(newestFirst)
	if !found {
		return nil
	}

	approverKnows := len(votes) == 1 && votes[0].By.ID == d.By.ID
	keepsApprovals := !d.identical || approverKnows // A Volatile finding leaves the approvals valid.
	return []model.Finding{{Level: model.Warn, Key: "rejected", Subjects: []string{d.run.ID}, Volatile: keepsApprovals,
		Text: fmt.Sprintf("run %s (`%s`) was %s, at %s", d.run.ID, d.run.Brief(), d.run.Trouble, d.At.UTC().Format(reply.TimeLayout))}}
}

// relevantRejection returns the last decision on an identical request, if that was a rejection. Otherwise it returns the last of all
// decisions, if that was a rejection.
func relevantRejection(newestFirst []otherDecision) (rejection otherDecision, found bool) {
	i := slices.IndexFunc(newestFirst, func(d otherDecision) bool { return d.identical })
	if i >= 0 && newestFirst[i].run.State == runs.Rejected {
		return newestFirst[i], true
	}
	if len(newestFirst) > 0 && newestFirst[0].run.State == runs.Rejected {
		return newestFirst[0], true
	}
	return otherDecision{}, false
}
