package app

import (
	"context"
	"net/http"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/present/changes"
	"alsbot/internal/present/mask"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Changes returns the report for `alsbot changes`: the patches, restarts and other changes that were made in the period and on the
// clusters that req names. It checks no access, because it serves the alsbot host. It masks the secrets of cfg.
func Changes(ctx context.Context, cfg *config.Config, st store.Store, req model.Request) (changes.Report, error) {
	var query changes.Query
	err := st.View(ctx, func(tx store.Tx) error {
		clusters, isKnown, err := changes.Named(tx, cfg, req.Cluster)
		if err != nil {
			return err
		}
		if !isKnown {
			return &model.Refusal{Text: "There is no cluster or group " + model.Code(req.Cluster),
				Next: model.Advise("Name one of the config, or none for the changes of all")}
		}

		query, err = changes.NewQuery(tx, cfg, req, clusters)
		return err
	})
	if err != nil {
		return changes.Report{}, err
	}

	source := changes.Source{Config: cfg, Store: st, Clean: mask.NewCleaner(cfg.Secrets()...).Line}
	return source.Find(ctx, query)
}

// listChanges answers `alsbot changes` with the patches, restarts and other changes of a period, as JSON.
func (ad *admin) listChanges(w http.ResponseWriter, r *http.Request) {
	var req model.Request
	if !decodeBody(w, r, &req) {
		return
	}

	report, err := Changes(r.Context(), ad.app.cfg, ad.app.store, req)
	if err != nil {
		respond(w, nil, err)
		return
	}

	w.Header().Set("Content-Type", "application/json")
	if err := report.WriteJSON(w); err != nil {
		ad.app.log.Warn("sending the changes to the command line", "error", err)
		panic(http.ErrAbortHandler) // A partial list must not look complete.
	}
}

// addApprovers sets the field Approvers of each run, from the run's approval in the store.
func (ad *admin) addApprovers(ctx context.Context, listedRuns []runs.Run) error {
	return ad.app.store.View(ctx, func(tx store.Tx) error {
		for i := range listedRuns {
			approval, _, err := runs.GetApproval(tx, listedRuns[i].ID)
			if err != nil {
				return err
			}
			listedRuns[i].Approvers = approval.Approvers()
		}
		return nil
	})
}
