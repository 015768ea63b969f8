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

// CompleteRow is Complete for one cluster's answer to a read on a group, whose reading is on record by now. It also says whether the
// updates that wait need a person, as the end of a run on one cluster does.
func (w Writer) CompleteRow(ctx context.Context, r runs.Run, results model.Results, v *model.Verdict) error {
	in, _ := w.Config.Cluster(r.Request.Cluster)
	if !report.ReadsWaitingUpdates(r.Request, in, *v) {
		return w.Complete(ctx, r, results, v)
	}

	return w.Store.View(ctx, func(tx store.Tx) error {
		known, err := report.ReadWhole(tx, w.Config, in, time.Now())
		if err != nil {
			return err
		}

		said := known.Health(in.Now()).List.OnUpdates(v.Next)
		v.Concern = !said.NeedsNobody
		v.Summary = strings.TrimSpace(v.Summary + " " + said.Text)
		if r.By.Source == runs.FromSchedule { // A person who asks keeps the way to install them now.
			v.Next = said.Next
		}
		return nil
	})
}

// Complete changes the verdict of a read that has one of those screens, and leaves any other as it is.
func (w Writer) Complete(ctx context.Context, r runs.Run, results model.Results, v *model.Verdict) error {
	return errors.Join(w.markProblems(ctx, r, v), w.describeHost(ctx, r, v), w.addSeries(ctx, r, results, v), w.addNights(ctx, r, v))
}
