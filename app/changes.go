package app

import (
	"context"
	"encoding/json"
	"net/http"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/present/changes"
	"alsbot/internal/present/mask"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Changes returns the list of changes that a request asks for. It checks no access, because it serves the alsbot host. It masks the
// secrets that cfg has.
func Changes(ctx context.Context, cfg *config.Config, st store.Store, req model.Request) (changes.Report, error) {
	var q changes.Query
	err := st.View(ctx, func(tx store.Tx) error {
		clusters, known, err := changes.Named(tx, cfg, req.Cluster)
		if err == nil && !known {
			err = &model.Refusal{Text: "There is no cluster or group " + model.Code(req.Cluster),
				Next: model.Advise("Name one of the config, or none for the changes of all")}
		}
		if err == nil {
			q, err = changes.NewQuery(tx, cfg, req, clusters)
		}
		return err
	})
	if err != nil {
		return changes.Report{}, err
	}

	return changes.Source{Config: cfg, Store: st, Clean: mask.NewCleaner(cfg.Secrets()...).Line}.Find(ctx, q)
}

// listChanges answers `alsbot changes`.
func (ad *admin) listChanges(w http.ResponseWriter, r *http.Request) {
	var req model.Request
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 64<<10)).Decode(&req); err != nil {
		say(w, http.StatusBadRequest, "reading the request: "+err.Error()+"\n")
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

// addApprovers adds the approvers to runs that the command line gets.
func (ad *admin) addApprovers(ctx context.Context, list []runs.Run) error {
	return ad.app.store.View(ctx, func(tx store.Tx) error {
		for i := range list {
			approval, _, err := runs.GetApproval(tx, list[i].ID)
			list[i].Approvers = approval.Approvers()
			if err != nil {
				return err
			}
		}
		return nil
	})
}
