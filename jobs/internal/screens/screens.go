// Package screens completes the screens of `status` and `backups` with what only the store knows, such as the list of problems.
package screens

import (
	"context"
	"errors"

	"alsbot/config"
	"alsbot/internal/model"
	"alsbot/runs"
	"alsbot/store"
)

// Writer completes screens.
type Writer struct {
	Config *config.Config
	Store  store.Store
}

// Complete changes the verdict of a read that has one of those screens, and leaves any other as it is.
func (w Writer) Complete(ctx context.Context, r runs.Run, results model.Results, v *model.Verdict) error {
	return errors.Join(w.markProblems(ctx, r, v), w.describeHost(ctx, r, v), w.addSeries(ctx, r, results, v), w.addNights(ctx, r, v))
}
