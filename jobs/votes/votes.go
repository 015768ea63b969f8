// Package votes records people's decisions on runs that wait for approval.
package votes

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/policy"
	"alsbot/jobs/queue"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// Service records approvals and rejections, and checks that waiting requests can still be approved.
type Service struct {
	Config *config.Config
	Ledger *runs.Ledger
	Log    *slog.Logger
	Rules  policy.Rules
	Rights *access.Rights
	Queues *queue.Manager
	Kick   func(run string) // wakes the driver of a run
}

// Decide records an approval or a rejection of a run. why is an optional comment or reason. The answer is for the person who
// decided, and everybody else sees the request change. The same decision again has no second effect.
func (s *Service) Decide(ctx context.Context, id string, approve bool, why string, by runs.Principal) (ans reply.Answer, err error) {
	defer func() { s.recordRefused(ctx, id, approve, by, ans) }()

	_, refusal, err := s.MayDecide(ctx, id, approve, by)
	if err != nil || refusal.Bad {
		return refusal, err
	}
	return s.record(ctx, id, approve, reply.OneLine(why), s.Rights.WithName(ctx, by))
}

// MayDecide returns the run that a person is about to approve or reject. The answer is a refusal if the person may not do that, and
// empty otherwise.
func (s *Service) MayDecide(ctx context.Context, id string, approve bool, by runs.Principal) (runs.Run, reply.Answer, error) {
	r, approval, err := s.Ledger.Load(ctx, id)
	if notFound, isNotFound := errors.AsType[*runs.NotFoundError](err); isNotFound {
		return r, refuse(notFound.Error()), nil
	}
	if err != nil {
		return r, reply.Answer{}, err
	}
	if approval == nil {
		return r, refuse(fmt.Sprintf("Run %s needs no approval. To see its state, type `run %s`.", id, id)), nil
	}

	// Anyone can press a button, so a cached refusal is enough. A cached permission is confirmed with Slack,
	// and a failed lookup is repeated.
	refusal, err := s.Rights.Deny(ctx, by, reply.Approver, r.Request.Cluster, access.Cached)
	isRefusedByCache := err == nil && refusal != nil
	if !isRefusedByCache {
		refusal, err = s.Rights.Deny(ctx, by, reply.Approver, r.Request.Cluster, access.Fresh)
	}
	if err != nil {
		s.Log.Warn("looking up rights", "run", id, "user", by.ID, "error", err)
		advice := access.AfterFailedLookup(err, "Press again in a minute").Ended().Text
		return r, refuse("Nothing changed: alsbot couldn't look up your access in Slack. " + advice), nil
	}
	if refusal != nil {
		return r, refuse(refusal.Error() + "."), nil
	}
	if !approve { // Any approver may reject.
		return r, reply.Answer{}, nil
	}

	if r.By.Source == runs.FromLocal && !s.Rights.Identified(r.By) {
		return r, refuse(fmt.Sprintf("Nothing changed: %s requested this on the command line, "+
			"and alsbot can't tell whether that is you. "+
			"Type `cancel %s`, then have someone request it in Slack.", r.By.ID, id)), nil
	}
	// The person requested the run, and the rules don't let requesters approve.
	if s.Rights.OwnVote(by, r) != "" {
		return r, refuse("Nothing changed: you requested this, so someone else must approve it. " +
			"To withdraw it, type `cancel " + id + "`."), nil
	}

	// The gate, the set of rules for starting a run, may already rule this run out.
	ruling, err := s.Queues.ConsultGate(ctx, r, gate.Press, gate.Found{})
	if ruling.Ends() {
		return r, refuse("Nothing changed: " + ruling.Why + "."), nil
	}
	return r, reply.Answer{}, err
}

// refuse returns the answer that refuses a decision with a text.
func refuse(text string) reply.Answer { return reply.Answer{Bad: true, Text: text} }

// record stores a person's approval or rejection of a run, if its request is still open, and wakes the goroutine that drives the run.
// The caller has checked that the person may decide.
func (s *Service) record(ctx context.Context, id string, approve bool, why string, by runs.Principal) (reply.Answer, error) {
	var ans reply.Answer
	now := time.Now().UTC().Round(0)
	_, err := s.Ledger.Transition(ctx, id, by, func(tx store.Tx, r *runs.Run) error {
		approval, _, err := runs.GetApproval(tx, id)
		if err != nil {
			return err
		}

		isWaiting := approval.State == runs.ApprovalWaiting
		takesDecisions := isWaiting || approval.State == runs.ApprovalChecking
		hasApproved := slices.ContainsFunc(approval.Votes, func(vote runs.Vote) bool { return vote.By.ID == by.ID })
		switch {
		case r.State != runs.Awaiting || !takesDecisions:
			ans = refuse(alreadyDecided(*r, approval))
			return runs.ErrUnchanged
		case isWaiting && !now.Before(approval.Expires):
			ans = refuse("This request expired at " + approval.Expires.Format("15:04 MST") +
				". Nothing ran. To request it again, type `retry " + r.ID + "`.")
			return runs.ErrUnchanged // The run's driver records the expiry.
		case !approve:
			ans = reply.Answer{Text: "Rejected. Nothing ran."}
			return reject(tx, r, approval, runs.Vote{By: by, At: now}, why)
		case approval.Unshown != "": // Approvers can't read the whole plan in Slack.
			ans = refuse(notShown(*r, approval))
			return runs.ErrUnchanged
		case hasApproved:
			ans = reply.Answer{Text: "Your approval already counts."}
			return runs.ErrUnchanged
		}

		ans.Text, err = s.addApproval(tx, r, approval, runs.Vote{By: by, At: now, Why: why})
		return err
	})
	if err != nil {
		return ans, err
	}

	s.Kick(id)
	return ans, nil
}

// reject ends a run and its approval request as rejected. vote says who rejects and when, and why is their reason, or "".
func reject(tx store.Tx, r *runs.Run, approval runs.Approval, vote runs.Vote, why string) error {
	approval.State = runs.ApprovalRejected
	approval.Closed = &vote
	r.State = runs.Rejected
	r.Trouble = "rejected by " + vote.By.Name()
	if why != "" {
		approval.Why = why
		r.Trouble += ": " + why
	}
	return runs.PutApproval(tx, approval)
}

// addApproval adds a vote to a run's approval request, and returns the text of the answer. The vote that reaches the quorum moves the
// request on to the check before the start.
func (s *Service) addApproval(tx store.Tx, r *runs.Run, approval runs.Approval, vote runs.Vote) (text string, err error) {
	if !r.Stalled() { // The remark of a stalled run says that it waits for Slack or for a node, and has to stay.
		r.Remark = "" // Remove any remark that nobody can approve the run.
	}

	approval.Votes = append(approval.Votes, vote)
	approval.Quorum = s.Rules.Quorum(*r, approval)
	if missing := approval.Quorum - len(approval.Votes); missing > 0 {
		text = fmt.Sprintf("Approved: %d of %d. It can't start until %s.", len(approval.Votes), approval.Quorum, moreApprovers(missing))
	} else {
		approval.State = runs.ApprovalChecking
		if text, err = s.queueApproved(tx, r); err != nil {
			return "", err
		}
	}

	if err := runs.Record(tx, vote.By, "approved", r.ID, approval.Digest); err != nil {
		return "", err
	}
	return text, runs.PutApproval(tx, approval)
}

// queueApproved puts a run that got its last approval into its queue if it is due, and has its message updated. It returns the text of the
// answer, which says when the run will start.
func (s *Service) queueApproved(tx store.Tx, r *runs.Run) (text string, err error) {
	blockingRun, err := runs.Holder(tx, runs.QueueOf(r.Request), r.ID)
	if err != nil {
		return "", err
	}
	if err := s.Queues.JoinIfDue(tx, r); err != nil {
		return "", err
	}
	if err := runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}); err != nil {
		return "", err
	}

	text = "Approved. alsbot will check the cluster again, then start"
	if later := s.Rules.StartClause(*r); later != "" {
		text += later
	} else if blockingRun != "" {
		text += " when the run before it no longer blocks the queue. To see that one, type `run " + blockingRun + "`"
	}
	return text + ".", nil
}

// notShown answers an approval of a request whose plan approvers can't read in full.
func notShown(r runs.Run, approval runs.Approval) string {
	return fmt.Sprintf("Your approval didn't count: %s. Nothing changed. alsbot keeps trying to post the plan. "+
		"Approve once the Approve button is back. To see the plan now, type `run %s`.", approval.Unshown, r.ID)
}

// moreApprovers returns the end of a sentence that says how many more people have to approve.
func moreApprovers(n int) string {
	if n == 1 {
		return "one more person approves"
	}
	return fmt.Sprintf("%d more people approve", n)
}

// alreadyDecided says how a closed request ended.
func alreadyDecided(r runs.Run, approval runs.Approval) string {
	text := fmt.Sprintf("This request was already decided: %s", approval.State)
	if approval.Closed != nil {
		text += fmt.Sprintf(", by %s at %s", approval.Closed.By.Name(), approval.Closed.At.UTC().Format(reply.TimeLayout))
	}
	if r.State == runs.Cancelled {
		text = fmt.Sprintf("Run %s was cancelled", r.ID)
	}
	return text + ". Nothing changed. To see the run, type `run " + r.ID + "`."
}

// RaiseQuorum records that an open request needs more approvals since a reload of the config, so that its message shows the new number.
func (s *Service) RaiseQuorum(ctx context.Context, id string) error {
	_, err := s.Ledger.Transition(ctx, id, runs.System, func(tx store.Tx, r *runs.Run) error {
		approval, _, err := runs.GetApproval(tx, id)
		if err != nil {
			return err
		}
		if r.State != runs.Awaiting || !s.QuorumHasRisen(*r, approval) {
			return runs.ErrUnchanged
		}

		s.Rules.KeepRules(r)
		approval.Quorum = s.Rules.Quorum(*r, approval)
		if err := runs.PutApproval(tx, approval); err != nil {
			return err
		}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: id})
	})

	return err
}

// QuorumHasRisen reports whether an open request needs more approvals than its record says.
func (s *Service) QuorumHasRisen(r runs.Run, a runs.Approval) bool {
	return a.State == runs.ApprovalWaiting && s.Rules.Quorum(r, a) > a.Quorum
}

// RecountApprovers checks whether enough people can still approve a request, and updates the request's message if that changed.
func (s *Service) RecountApprovers(ctx context.Context, r runs.Run) error {
	if r.Stalled() { // The remark says that the run waits for Slack or for a node, and has to stay.
		return nil
	}

	remark := s.Rights.WhyUnapprovable(ctx, r)
	if remark == r.Remark {
		return nil
	}

	_, err := s.Ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, stored *runs.Run) error {
		if stored.State != runs.Awaiting || stored.Remark != r.Remark {
			return runs.ErrUnchanged
		}

		stored.Remark = remark
		if err := runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}); err != nil {
			return err
		}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostApproval, Run: r.ID})
	})

	return err
}

// recordRefused writes a refused approval or rejection to the audit log.
func (s *Service) recordRefused(ctx context.Context, id string, approve bool, by runs.Principal, ans reply.Answer) {
	if !ans.Bad {
		return
	}

	refusal := runs.Refusal{By: by, What: "Reject", Why: ans.Text}
	if approve {
		refusal.What = "Approve"
	}

	if r, _, err := s.Ledger.Load(ctx, id); err == nil {
		refusal.Run, refusal.Cluster = r.ID, r.Request.Cluster
	} else {
		refusal.What += " of " + reply.OneLine(id)
	}

	access.RecordRefusal(ctx, s.Ledger, s.Log, refusal)
}
