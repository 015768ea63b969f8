package outbox

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/runs"
	"alsbot/store"
)

// sendPlan uploads the whole plan of a request into the request's thread. The request gets its Approve button only after Slack
// has confirmed the upload, or the messages in its place.
// Until then the message says why it has no button, and the upload is tried again for as long as the
// request is open.
func (s *attempt) sendPlan(ctx context.Context, r runs.Run, a *runs.Approval) error {
	// Unshown is empty if approvers can already read the whole plan.
	if a == nil || !view.IsOpenRequest(r, *a) || a.Unshown == "" {
		return nil // Nobody needs the file any more.
	}
	if a.Outdated {
		return nil // The request will ask for the file again once it shows the new plan.
	}

	at, _, err := s.index.find(ctx, approvalKey(r.ID))
	if err != nil || at.TS == "" {
		return err // The request will ask for the file again once it is posted.
	}

	title := wholePlanOf + r.ID + ", plan " + action.DigestPrefix(a.Digest)
	advice := readBeforeApproving
	planHasChanged := r.Changed != ""
	if planHasChanged {
		advice += replacesEarlierPlan
	}

	if what := at.TS + title; s.counts.piecesOf != what { // The plan or the thread has changed since the last attempt.
		s.counts.piecesOf = what
		s.counts.pieces = 0
	}

	hasBegunToPost := s.counts.pieces > 0
	if !hasBegunToPost {
		err = s.uploadPlan(ctx, at, r, *a, title+advice)
	}

	if hasBegunToPost || s.givesUpPlanFile(err) {
		if text := s.render.PlanFile(withoutOwnScripts(r), *a); hasBegunToPost || len(text) <= maxPostedPlan {
			err = s.postPlan(ctx, at, title, advice, text)
		}
	}

	if err == nil {
		s.msg.inTx = func(tx store.Tx) error { return recordFiled(tx, r.ID, a.Digest, at) }
		return nil
	}

	if ctx.Err() != nil {
		return err
	}
	return s.planRefused(s.graceCtx, r, err)
}

func (s *attempt) uploadPlan(ctx context.Context, at slackapi.MessageRef, r runs.Run, a runs.Approval, comment string) error {
	text := s.render.PlanFile(r, a)
	return s.client.Upload(ctx, at, slack.UploadFileParameters{
		Filename:       "plan-" + r.ID + ".txt",
		Title:          view.FileTitle(wholePlanOf + r.ID),
		InitialComment: view.Escape(comment),
		FileSize:       len(text),
	}, func(_ context.Context, w io.Writer) error { _, err := io.WriteString(w, text); return err })
}

// givesUpPlanFile is givesUpUpload with less patience, because approvers are waiting. A firewall may block only Slack's host for files.
func (s *attempt) givesUpPlanFile(err error) bool {
	return err != nil && (s.givesUpUpload(err) || s.counts.deferred >= maxAttempts)
}

// maxPostedPlan is the size in bytes of the longest plan that is posted as messages. They share the channel's rate limit.
const maxPostedPlan = 400_000

// withoutOwnScripts returns a run for a plan in messages, of which alsbot's own scripts would fill dozens.
func withoutOwnScripts(r runs.Run) runs.Run {
	if r.Plan != nil {
		r.Plan = new(r.Plan.WithoutOwnScripts())
	}
	return r
}

// postPlan posts a whole plan into a thread as messages. A further attempt goes on with the first part that Slack hasn't accepted.
func (s *attempt) postPlan(ctx context.Context, at slackapi.MessageRef, title, advice, text string) error {
	parts := s.render.PlanParts(title, advice, text)
	for ; s.counts.pieces < len(parts); s.counts.pieces++ {
		if _, err := s.post(ctx, at, parts[s.counts.pieces]); err != nil {
			return err
		}
	}
	return nil
}

// planRefused records why the file is missing, and returns an error that makes the sender try again. The error doesn't wrap
// Slack's, because a refused file must not look like a refused token, which would take the bot out of service.
func (s *Sender) planRefused(ctx context.Context, r runs.Run, refusal error) error {
	t := slackapi.Classify(refusal)
	if t.Class == slackapi.RateLimited {
		return refusal
	}

	why := slackSilent
	if t.Code != "" {
		why = slackapi.Advice(t.Code)
	}

	err := s.st.Update(ctx, func(tx store.Tx) error {
		const filed = false
		changed, err := runs.SetShown(tx, r.ID, fmt.Sprintf(textPlanRefused, why), filed)
		if err != nil || !changed {
			return err
		}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostApproval, Run: r.ID})
	})

	return errors.Join(fmt.Errorf("the file with the plan of run %s: %v", r.ID, refusal), err) //nolint:errorlint // see above
}

// recordFiled records that the thread of the message at has the whole plan. It records nothing if the message or the plan was
// replaced during the upload, because the replacement needs a file of its own.
func recordFiled(tx store.Tx, run, digest string, at slackapi.MessageRef) error {
	now, _, err := messages.Get(tx, approvalKey(run))
	if err != nil || now != at {
		return err
	}

	a, _, err := runs.GetApproval(tx, run)
	// a.Same is the digest that the same plan had before an update of alsbot.
	if err != nil || a.Digest != digest && a.Same != digest {
		return errors.Join(err, runs.Post(tx, runs.Outgoing{Kind: runs.PostPlan, Run: run}))
	}

	const nothingUnshown = ""
	const filed = true
	if _, err := runs.SetShown(tx, run, nothingUnshown, filed); err != nil {
		return err
	}
	return runs.Post(tx, runs.Outgoing{Kind: runs.PostApproval, Run: run})
}
