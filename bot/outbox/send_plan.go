package outbox

import (
	"context"
	"errors"
	"fmt"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/runs"
	"alsbot/store"
)

// sendPlan posts a plan that is too long for its approval request into the request's thread, as a file or else as messages. The request
// gets its Approve button only after Slack confirmed that. Until then the request says why it has no button, and the upload is tried again
// for as long as the request is open.
func (s *attempt) sendPlan(ctx context.Context, r runs.Run, a *runs.Approval) error {
	// Unshown is empty if approvers can already read the whole plan.
	isOpen := a != nil && view.IsOpenRequest(r, *a)
	if !isOpen || a.Unshown == "" {
		return nil // Nobody needs the file any more.
	}
	// The plan has changed, and the request in Slack still shows the earlier plan.
	if a.Outdated {
		return nil // The request will ask for the file again once it shows the new plan.
	}

	request, _, err := s.index.find(ctx, approvalKey(r.ID))
	if err != nil {
		return err
	}
	if request.TS == "" {
		return nil // The request will ask for the file again once it is posted.
	}

	if err := s.deliverPlan(ctx, request, r, *a); err != nil {
		if ctx.Err() != nil {
			return err
		}
		return s.planRefused(s.graceCtx, r, err)
	}

	s.msg.inTx = func(tx store.Tx) error { return recordFiled(tx, r.ID, a.Digest, request) }
	return nil
}

// deliverPlan uploads the whole plan of a run as a file into a thread. If the upload is given up, it posts the plan as messages, unless
// the plan is too long for that. Once the first of those messages is posted, further attempts go on with the messages.
func (s *attempt) deliverPlan(ctx context.Context, thread slackapi.MessageRef, r runs.Run, a runs.Approval) error {
	title := wholePlanOf + r.ID + ", plan " + action.DigestPrefix(a.Digest)
	advice := readBeforeApproving
	planHasChanged := r.Changed != ""
	if planHasChanged {
		advice += replacesEarlierPlan
	}

	// If the plan or the thread changed since the last attempt, the messages that were posted so far don't count.
	if piecesOf := thread.TS + title; s.counts.piecesOf != piecesOf {
		s.counts.piecesOf = piecesOf
		s.counts.pieces = 0
	}

	hasBegunToPost := s.counts.pieces > 0
	if hasBegunToPost {
		return s.postPlan(ctx, thread, title, advice, s.render.PlanFile(withoutOwnScripts(r), a))
	}

	err := s.uploadPlan(ctx, thread, r, a, title+advice)
	if !s.givesUpPlanFile(err) {
		return err // This is nil if the file was uploaded.
	}

	text := s.render.PlanFile(withoutOwnScripts(r), a)
	if len(text) > maxPostedPlan {
		return err
	}
	return s.postPlan(ctx, thread, title, advice, text)
}

// uploadPlan uploads the file with the whole plan of a run into a thread. comment is the text of the message that carries the file.
func (s *attempt) uploadPlan(ctx context.Context, thread slackapi.MessageRef, r runs.Run, a runs.Approval, comment string) error {
	text := s.render.PlanFile(r, a)
	return s.client.Upload(ctx, thread, slack.UploadFileParameters{
		Filename:       "plan-" + r.ID + ".txt",
		Title:          view.FileTitle(wholePlanOf + r.ID),
		InitialComment: view.Escape(comment),
		FileSize:       len(text),
	}, writeText(text))
}

// givesUpPlanFile counts a failed upload of a plan, and reports whether to stop trying. It gives up earlier than for other files: after
// maxAttempts temporary errors (deferred). Approvers are waiting, and a firewall may block only Slack's host for files.
func (s *attempt) givesUpPlanFile(err error) bool {
	if err == nil {
		return false
	}
	return s.givesUpUpload(err) || s.counts.deferred >= maxAttempts
}

// maxPostedPlan is the size in bytes of the longest plan that is posted as messages. They share the channel's rate limit.
const maxPostedPlan = 400_000

// withoutOwnScripts returns a copy of a run whose plan lacks the text of alsbot's own scripts. It is for a plan that is posted as
// messages, because those scripts would fill dozens of them.
func withoutOwnScripts(r runs.Run) runs.Run {
	if r.Plan != nil {
		r.Plan = new(r.Plan.WithoutOwnScripts())
	}
	return r
}

// postPlan posts a whole plan into a thread as messages. A further attempt goes on with the first part that Slack hasn't accepted.
func (s *attempt) postPlan(ctx context.Context, thread slackapi.MessageRef, title, advice, text string) error {
	parts := s.render.PlanParts(title, advice, text)
	for ; s.counts.pieces < len(parts); s.counts.pieces++ {
		if _, err := s.post(ctx, thread, parts[s.counts.pieces]); err != nil {
			return err
		}
	}
	return nil
}

// planRefused handles the failed upload of a plan that is too long for its approval request. It stores the reason, and adds an outbox row
// so that the request shows it. It returns an error that makes the sender try again. That error doesn't wrap uploadErr, because a refused
// file must not look like a refused token, which would take the bot out of service.
func (s *Sender) planRefused(ctx context.Context, r runs.Run, uploadErr error) error {
	failure := slackapi.Classify(uploadErr)
	if failure.Class == slackapi.RateLimited {
		return uploadErr
	}

	why := slackSilent
	if failure.Code != "" {
		why = slackapi.Advice(failure.Code)
	}

	err := s.st.Update(ctx, func(tx store.Tx) error {
		const filed = false
		changed, err := runs.SetShown(tx, r.ID, fmt.Sprintf(textPlanRefused, why), filed)
		if err != nil {
			return err
		}
		if !changed {
			return nil // The request gives this reason already.
		}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostApproval, Run: r.ID})
	})

	// The failed upload is returned in any case, together with an error of the store.
	return errors.Join(fmt.Errorf("the file with the plan of run %s: %v", r.ID, uploadErr), err) //nolint:errorlint // see above
}

// recordFiled records that the whole plan was posted in the thread of an approval request, and adds an outbox row that gives the request
// its Approve button. digest identifies the posted plan. It records nothing if the request's message or the plan was replaced during the
// upload, because the replacement needs a file of its own.
func recordFiled(tx store.Tx, run, digest string, request slackapi.MessageRef) error {
	currentRequest, _, err := messages.Get(tx, approvalKey(run))
	if err != nil {
		return err
	}
	if currentRequest != request {
		return nil
	}

	approval, _, err := runs.GetApproval(tx, run)
	if err != nil {
		return err
	}
	// approval.Same is the digest that the same plan had before an update of alsbot.
	isCurrentPlan := approval.Digest == digest || approval.Same == digest
	if !isCurrentPlan {
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostPlan, Run: run})
	}

	const nothingUnshown = ""
	const filed = true
	if _, err := runs.SetShown(tx, run, nothingUnshown, filed); err != nil {
		return err
	}
	return runs.Post(tx, runs.Outgoing{Kind: runs.PostApproval, Run: run})
}
