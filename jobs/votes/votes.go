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
func (service *Service) Decide(ctx context.Context, id string, approve bool, why string, by runs.Principal) (ans reply.Answer, err error) {
	defer func() { service.recordRefused(ctx, id, approve, by, ans) }()
	_, no, err := service.MayDecide(ctx, id, approve, by)
	if err != nil || no.Bad {
		return no, err
	}
	return service.record(ctx, id, approve, reply.OneLine(why), service.Rights.WithName(ctx, by))
}

// MayDecide returns the run that a person wants to approve or reject. The answer is a refusal if the person may not do that. Anyone
// can press a button, so a cached refusal is enough. A cached permission is confirmed with Slack.
func (service *Service) MayDecide(ctx context.Context, id string, approve bool, by runs.Principal) (runs.Run, reply.Answer, error) {
	r, a, err := service.Ledger.Load(ctx, id)
	var nf *runs.NotFoundError
	switch {
	case errors.As(err, &nf):
		return r, reply.Answer{Bad: true, Text: nf.Error()}, nil
	case err != nil:
		return r, reply.Answer{}, err
	case a == nil:
		return r, reply.Answer{Bad: true, Text: fmt.Sprintf("Run %s needs no approval. To see its state, type `run %s`.", id, id)}, nil
	}

	refusal, err := service.Rights.Deny(ctx, by, reply.Approver, r.Request.Cluster, access.Cached)
	if err != nil || refusal == nil {
		refusal, err = service.Rights.Deny(ctx, by, reply.Approver, r.Request.Cluster, access.Fresh)
	}
	if err != nil {
		service.Log.Warn("looking up rights", "run", id, "user", by.ID, "error", err)
		return r, reply.Answer{Bad: true,
			Text: "Nothing changed: alsbot couldn't look up your access in Slack. " +
				access.AfterFailedLookup(err, "Press again in a minute").Ended().Text}, nil
	}

	if refusal != nil {
		return r, reply.Answer{Bad: true, Text: refusal.Error() + "."}, nil
	}

	if approve && !service.Rights.Identified(r.By) && r.By.Source == runs.FromLocal {
		return r, reply.Answer{Bad: true, Text: fmt.Sprintf("Nothing changed: %s requested this on the command line, "+
			"and alsbot can't tell whether that is you. "+
			"Type `cancel %s`, then have someone request it in Slack.", r.By.ID, id)}, nil
	}

	if approve && service.Rights.OwnVote(by, r) != "" {
		return r, reply.Answer{Bad: true, Text: "Nothing changed: you requested this, so someone else must approve it. " +
			"To withdraw it, type `cancel " + id + "`."}, nil
	}
	if !approve {
		return r, reply.Answer{}, nil
	}

	ans, err := service.Queues.ConsultGate(ctx, r, gate.Press, gate.Found{})
	if ans.Ends() {
		return r, reply.Answer{Bad: true, Text: "Nothing changed: " + ans.Why + "."}, nil
	}
	return r, reply.Answer{}, err
}

// record stores a decision, if the request is still open.
func (service *Service) record(ctx context.Context, id string, approve bool, why string, by runs.Principal) (reply.Answer, error) {
	var ans reply.Answer
	now := time.Now().UTC().Round(0)
	_, err := service.Ledger.Transition(ctx, id, by, func(tx store.Tx, r *runs.Run) error {
		a, _, err := runs.GetApproval(tx, id)
		if err != nil {
			return err
		}

		open := r.State == runs.Awaiting && (a.State == runs.ApprovalWaiting || a.State == runs.ApprovalChecking)
		switch {
		case !open:
			ans = reply.Answer{Bad: true, Text: alreadyDecided(*r, a)}
			return runs.ErrUnchanged
		case !now.Before(a.Expires) && a.State == runs.ApprovalWaiting:
			ans = reply.Answer{Bad: true, Text: "This request expired at " + a.Expires.Format("15:04 MST") +
				". Nothing ran. To request it again, type `retry " + r.ID + "`."}
			return runs.ErrUnchanged // The run's driver records the expiry.
		case !approve:
			ans = reply.Answer{Text: "Rejected. Nothing ran."}
			a.State = runs.ApprovalRejected
			a.Closed = &runs.Vote{By: by, At: now}
			r.State = runs.Rejected
			r.Trouble = "rejected by " + by.Name()
			if why != "" {
				a.Why = why
				r.Trouble += ": " + why
			}
			return runs.PutApproval(tx, a)
		case a.Unshown != "": // Approvers can't read the whole plan in Slack.
			ans = reply.Answer{Bad: true, Text: notShown(*r, a)}
			return runs.ErrUnchanged
		case slices.ContainsFunc(a.Votes, func(d runs.Vote) bool { return d.By.ID == by.ID }):
			ans = reply.Answer{Text: "Your approval already counts."}
			return runs.ErrUnchanged
		}

		if !r.Stalled() { // The remark of a stalled run says that it waits for Slack or for a node, and has to stay.
			r.Remark = "" // Remove any remark that nobody can approve the run.
		}

		a.Votes = append(a.Votes, runs.Vote{By: by, At: now, Why: why})
		a.Quorum = service.Rules.Quorum(*r, a)
		ans = reply.Answer{Text: fmt.Sprintf("Approved: %d of %d. It can't start until %s.", len(a.Votes), a.Quorum,
			moreApprovers(a.Quorum-len(a.Votes)))}

		if len(a.Votes) >= a.Quorum {
			a.State = runs.ApprovalChecking
			ans.Text = "Approved. alsbot will check the cluster again, then start"
			before, err := runs.Holder(tx, runs.QueueOf(r.Request), r.ID)
			err = errors.Join(err, service.Queues.JoinIfDue(tx, r), runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: id}))
			if err != nil {
				return err
			}

			if later := service.Rules.StartClause(*r); later != "" {
				ans.Text += later
			} else if before != "" {
				ans.Text += " when the run before it no longer blocks the queue. To see that one, type `run " + before + "`"
			}

			ans.Text += "."
		}

		return errors.Join(runs.Record(tx, by, "approved", id, a.Digest), runs.PutApproval(tx, a))
	})
	if err == nil {
		service.Kick(id)
	}

	return ans, err
}

// notShown answers an approval of a request whose plan approvers can't read in full.
func notShown(r runs.Run, a runs.Approval) string {
	return fmt.Sprintf("Your approval didn't count: %s. Nothing changed. alsbot keeps trying to post the plan. "+
		"Approve once the Approve button is back. To see the plan now, type `run %s`.", a.Unshown, r.ID)
}

func moreApprovers(n int) string {
	if n == 1 {
		return "one more person approves"
	}
	return fmt.Sprintf("%d more people approve", n)
}

// alreadyDecided says how a closed request ended.
func alreadyDecided(r runs.Run, a runs.Approval) string {
	text := fmt.Sprintf("This request was already decided: %s", a.State)
	if a.Closed != nil {
		text += fmt.Sprintf(", by %s at %s", a.Closed.By.Name(), a.Closed.At.UTC().Format(reply.TimeLayout))
	}
	if r.State == runs.Cancelled {
		text = fmt.Sprintf("Run %s was cancelled", r.ID)
	}
	return text + ". Nothing changed. To see the run, type `run " + r.ID + "`."
}

// RaiseQuorum records in an open request that a reload has raised its quorum, so that its message shows the new number.
func (service *Service) RaiseQuorum(ctx context.Context, id string) error {
	_, err := service.Ledger.Transition(ctx, id, runs.System, func(tx store.Tx, r *runs.Run) error {
		a, _, err := runs.GetApproval(tx, id)
		if err != nil {
			return err
		}
		if r.State != runs.Awaiting || !service.QuorumHasRisen(*r, a) {
			return runs.ErrUnchanged
		}
		service.Rules.KeepRules(r)
		a.Quorum = service.Rules.Quorum(*r, a)
		return errors.Join(runs.PutApproval(tx, a), runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: id}))
	})

	return err
}

// QuorumHasRisen reports whether an open request needs more approvals than its record says.
func (service *Service) QuorumHasRisen(r runs.Run, a runs.Approval) bool {
	return a.State == runs.ApprovalWaiting && service.Rules.Quorum(r, a) > a.Quorum
}

// RecountApprovers checks whether enough people can still approve a request, and updates the request's message if that has changed.
func (service *Service) RecountApprovers(ctx context.Context, r runs.Run) error {
	if r.Stalled() { // The remark says that the run waits for Slack or for a node, and has to stay.
		return nil
	}

	says := service.Rights.WhyUnapprovable(ctx, r)
	if says == r.Remark {
		return nil
	}

	_, err := service.Ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, now *runs.Run) error {
		if now.State != runs.Awaiting || now.Remark != r.Remark {
			return runs.ErrUnchanged
		}
		now.Remark = says
		return errors.Join(runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}),
			runs.Post(tx, runs.Outgoing{Kind: runs.PostApproval, Run: r.ID}))
	})

	return err
}

// recordRefused writes a refused approval or rejection to the audit log.
func (service *Service) recordRefused(ctx context.Context, id string, approve bool, by runs.Principal, ans reply.Answer) {
	if !ans.Bad {
		return
	}

	f := runs.Refusal{By: by, What: "Reject", Why: ans.Text}
	if approve {
		f.What = "Approve"
	}

	if r, _, err := service.Ledger.Load(ctx, id); err == nil {
		f.Run, f.Cluster = r.ID, r.Request.Cluster
	} else {
		f.What += " of " + reply.OneLine(id)
	}

	access.RecordRefusal(ctx, service.Ledger, service.Log, f)
}
