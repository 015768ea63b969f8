package main

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
)

// showPromotion prints where the patches of a request are already installed, or how to do the same as a successful run elsewhere.
func showPromotion(ctx context.Context, l *local, r runs.Run, out io.Writer) {
	var p reply.Promotion
	// The run's own result doesn't depend on the answer, so an error is ignored.
	if !ops.InstallsSoftware(r.Request) || l.decode(ctx, http.MethodGet, "/runs/"+url.PathEscape(r.ID)+"/promotion", nil, &p) != nil {
		return
	}

	show(out, p.Elsewhere)
	if grammar.NamedCluster(p.Command) != "" {
		l.advisor.showText(out, model.Advise("To install this on @%s now, type %s.", p.Next, model.Typed(p.Command)).Text)
	} else if p.Command != "" {
		l.advisor.showText(out, "To do the same on another cluster, run `alsbot do \""+p.Command+" @"+p.Next+"\"`.")
	}
}
