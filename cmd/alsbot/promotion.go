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

// showPromotion prints where the patches of a request are already installed, or how to repeat a successful run on another cluster.
// It prints nothing for a run that installs no software.
func showPromotion(ctx context.Context, client *botClient, r runs.Run, out io.Writer) {
	if !ops.InstallsSoftware(r.Request) {
		return
	}

	var promotion reply.Promotion
	if err := client.decode(ctx, http.MethodGet, "/runs/"+url.PathEscape(r.ID)+"/promotion", nil, &promotion); err != nil {
		return // The run's own result doesn't depend on the answer.
	}

	show(out, promotion.Elsewhere)
	// The suggested command may already name the next cluster. It is "" if there is nothing to suggest.
	if grammar.NamedCluster(promotion.Command) != "" {
		advice := model.Advise("To install this on @%s now, type %s.", promotion.Next, model.Typed(promotion.Command))
		client.advisor.showText(out, advice.Text)
	} else if promotion.Command != "" {
		client.advisor.showText(out, "To do the same on another cluster, run `alsbot do \""+promotion.Command+" @"+promotion.Next+"\"`.")
	}
}
