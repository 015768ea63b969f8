package app

import (
	"errors"
	"net/http"
	"time"

	"alsbot/config"
	"alsbot/internal/present/problem"
	"alsbot/report"
	"alsbot/store"
)

// problems answers with the problems of one cluster, or with those of all clusters and of alsbot itself.
func (ad *admin) problems(w http.ResponseWriter, r *http.Request) {
	cfg := ad.app.cfg
	clusters, name := cfg.Clusters, r.URL.Query().Get("cluster")
	if name != "" {
		one, err := ClusterNamed(cfg, name)
		if err != nil {
			reply(w, nil, err)
			return
		}
		clusters = []config.Cluster{one}
	}
	var lists []problem.List
	err := ad.app.store.View(r.Context(), func(tx store.Tx) error {
		all, err := report.ReadAll(tx, cfg, clusters, time.Now())
		lists = nil
		for i, known := range all {
			lists = append(lists, problem.Of(known.Health(clusters[i].Now())))
		}
		if name != "" {
			return err
		}
		own, unread := problem.ReadOwn(tx, cfg, time.Now())
		lists = append(lists, own)
		return errors.Join(err, unread)
	})
	reply(w, problem.Entries(lists...), err)
}

// watch answers a monitoring check with what is known of one cluster.
func (ad *admin) watch(w http.ResponseWriter, r *http.Request) {
	name := r.URL.Query().Get("cluster")
	seen, err := ad.app.engine.Watched(r.Context(), name)
	if _, isGroup := ad.app.cfg.Group(name); isGroup { // One cluster's alarm would hide the next one's, so each needs its own check.
		_, err = ClusterNamed(ad.app.cfg, name)
	}

	if bad := errors.Join(ad.app.store.Ready(), ad.app.chat.Ready(), ad.app.chat.Posts()); bad != nil {
		seen.NotReady = bad.Error()
	}
	reply(w, seen, err)
}
