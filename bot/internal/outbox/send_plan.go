package outbox

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/slack-go/slack"

	"alsbot/bot/internal/action"
	"alsbot/bot/internal/slackapi"
	"alsbot/bot/internal/view"
	"alsbot/runs"
	"alsbot/store"
)

// sendPlan uploads the whole plan of a request into the thread of the request.
// Only what Slack has surely taken counts: then the request's message gets its
// Approve button. Until then the message says why it has none, and sendPlan
// tries again, as long as the request is open.
func (s *attempt) sendPlan(ctx context.Context, r runs.Run, a *runs.Approval) error {
	if a == nil || !view.IsOpenRequest(r, *a) || a.Unshown == "" {
		return nil // no one waits for it any more
	}
	if a.Outdated {
		return nil // the request asks for the file once it shows the new plan
	}
	at, _, err := s.index.find(ctx, approvalKey(r.ID))
	if err != nil || at.TS == "" {
		return err // a message that is posted later asks again
	}
	text, advice := s.render.PlanFile(r, *a), readBeforeApproving
	if r.Changed != "" {
		advice += replacesEarlierFile
	}
	err = s.client.Upload(ctx, at, slack.UploadFileParameters{
		Filename:       "plan-" + r.ID + ".txt",
		Title:          view.FileTitle(wholePlanOf + r.ID),
		InitialComment: view.Escape(wholePlanOf + r.ID + ", plan " + action.DigestPrefix(a.Digest) + advice),
		FileSize:       len(text),
		SnippetType:    "text",
	}, func(_ context.Context, w io.Writer) error { _, err := io.WriteString(w, text); return err })
	if err == nil {
		s.msg.inTx = func(tx store.Tx) error { return recordFiled(tx, r.ID, a.Digest, at) }
		return nil
	}
	if ctx.Err() != nil {
		return err
	}
	return s.planRefused(s.graceCtx, r, err)
}

// planRefused records why the file isn't there, and returns an error that makes
// the sender try again. Slack's refusal of a file must not look like its refusal
// of alsbot's token, which would take the bot out of service.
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
		changed, err := runs.SetShown(tx, r.ID, fmt.Sprintf(textPlanRefused, why), false)
		if err != nil || !changed {
			return err
		}
		return runs.Tell(tx, runs.Outgoing{Kind: runs.TellApproval, Run: r.ID})
	})
	return errors.Join(fmt.Errorf("the file with the plan of run %s: %v", r.ID, refusal), err) //nolint:errorlint // see above
}

// recordFiled records that the message at has the whole plan in its thread. A
// message that has taken its place meanwhile gets a file of its own, and so does a
// plan that has replaced the one with this digest.
func recordFiled(tx store.Tx, run, digest string, at slackapi.MessageRef) error {
	now, _, err := messages.Get(tx, approvalKey(run))
	if err != nil || now != at {
		return err
	}
	a, _, err := runs.GetApproval(tx, run)
	if err != nil || a.Digest != digest && a.Same != digest {
		return errors.Join(err, runs.Tell(tx, runs.Outgoing{Kind: runs.TellPlan, Run: run}))
	}
	if _, err := runs.SetShown(tx, run, "", true); err != nil {
		return err
	}
	return runs.Tell(tx, runs.Outgoing{Kind: runs.TellApproval, Run: run})
}
