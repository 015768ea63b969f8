// Package screens completes the screens of `status` and `backups` with what only the store knows, such as the list of problems.
package screens

import (
	"context"
	"errors"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Writer completes screens.
type Writer struct {
	Config *config.Config
	Store  store.Store
}

// CompleteRow adds what the store knows to one cluster's answer within a read-only command on a group. What the command found must already
// be stored. If the answer lists waiting updates, CompleteRow says whether those need a person, as the end of a run on one cluster does.
// Otherwise it makes the usual additions to `status` and `backups`.
func (w Writer) CompleteRow(ctx context.Context, r runs.Run, results model.Results, verdict *model.Verdict) error {
	cluster, _ := w.Config.Cluster(r.Request.Cluster)
	if !report.ReadsWaitingUpdates(r.Request, cluster, *verdict) {
		return w.Complete(ctx, r, results, verdict)
	}

	return w.Store.View(ctx, func(tx store.Tx) error {
		known, err := report.ReadWhole(tx, w.Config, cluster, time.Now())
		if err != nil {
			return err
		}

		assessment := known.Health(cluster.Now()).List.OnUpdates(verdict.Next)
		verdict.Concern = !assessment.NeedsNobody
		verdict.Summary = strings.TrimSpace(verdict.Summary + " " + assessment.Text)
		if r.By.Source == runs.FromSchedule { // A person who asks keeps the advice on how to install the updates now.
			verdict.Next = assessment.Next
		}
		return nil
	})
}

// Complete adds what the store knows to the verdict of `status` or `backups`, and leaves the verdict of any other read as it is.
func (w Writer) Complete(ctx context.Context, r runs.Run, results model.Results, verdict *model.Verdict) error {
	// Each addition gets its try, because a read on a group shows the verdict even after an error.
	return errors.Join(
		w.markProblems(ctx, r, verdict),
		w.describeHost(ctx, r, verdict),
		w.addSeries(ctx, r, results, verdict),
		w.addNights(ctx, r, verdict),
	)
}
