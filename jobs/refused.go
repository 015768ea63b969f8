package jobs

import (
	"context"
	"log/slog"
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
	f := runs.Refusal{By: a.By, Cluster: req.Cluster, What: reply.OneLine(a.Text), Why: ans.Text}
	if r, _, err := b.ledger.Load(ctx, about); err == nil {
		f.Run, f.Cluster = r.ID, r.Request.Cluster
	}
	recordRefusal(ctx, b.ledger, b.log, f)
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
		f.What += " of " + reply.OneLine(id)
	}
	recordRefusal(ctx, ap.ledger, ap.log, f)
}

// recordRefusal writes a refusal to the audit log. A failure is only logged, because the person gets the same answer anyway.
func recordRefusal(ctx context.Context, ledger *runs.Ledger, log *slog.Logger, f runs.Refusal) {
	if err := ledger.Refused(context.WithoutCancel(ctx), f); err != nil {
		log.Error("noting a refusal in the audit log", "user", f.By.ID, "refused", f.What, "error", err)
	}
}
