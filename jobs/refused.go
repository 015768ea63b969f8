package jobs

import (
	"context"
	"strings"

	"alsbot/als"
	"alsbot/jobs/reply"
	"alsbot/runs"
)

// noteRefused has the audit log know of a command that was understood and
// refused, and of a decision that was typed. A typing mistake is neither.
func (b *builtins) noteRefused(ctx context.Context, a reply.Ask, req als.Request, ans reply.Answer) {
	if !ans.Bad {
		return
	}
	about := ""
	switch words := decisionWords(a.Text); {
	case len(words) > 1:
		about = strings.ToLower(words[1])
	case words == nil && req.Operation == "":
		return
	}
	if op, ok := b.all.Find(req.Operation); ok && op.Builtin {
		about = req.Arg(0)
	}
	f := runs.Refusal{By: a.By, Cluster: req.Cluster, What: plain(a.Text), Why: ans.Text}
	if r, _, err := b.ledger.Load(ctx, about); err == nil {
		f.Run, f.Cluster = r.ID, r.Request.Cluster
	}
	b.note(ctx, f)
}

// noteRefused has the audit log know of a press that changed nothing.
func (ap *approver) noteRefused(ctx context.Context, id string, approve bool, by runs.Principal, ans reply.Answer) {
	if !ans.Bad {
		return
	}
	f := runs.Refusal{By: by, What: "Reject", Why: ans.Text}
	if approve {
		f.What = "Approve"
	}
	if r, _, err := ap.ledger.Load(ctx, id); err == nil {
		f.Run, f.Cluster = r.ID, r.Request.Cluster
	} else {
		f.What += " of " + plain(id)
	}
	ap.note(ctx, f)
}

// note writes a refusal down. The answer stands whether or not that works.
func (p parts) note(ctx context.Context, f runs.Refusal) {
	if err := p.ledger.Refused(context.WithoutCancel(ctx), f); err != nil {
		p.log.Error("noting a refusal in the audit log", "user", f.By.ID, "refused", f.What, "error", err)
	}
}
