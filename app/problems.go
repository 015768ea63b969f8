package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"alsbot/internal/config"
	"alsbot/internal/health/nagios"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/ops/monitor"
	"alsbot/store"
)

// This file answers the programs that ask for the list of problems, or for a view of it.

// lists returns the problems of one cluster. Without a name, it returns those of all clusters and of alsbot itself.
func (ad *admin) lists(ctx context.Context, name string) (lists []problem.List, err error) {
	cfg := ad.app.cfg
	clusters := cfg.Clusters
	if name != "" {
		one, err := ClusterNamed(cfg, name)
		if err != nil {
			return nil, err
		}
		clusters = []config.Cluster{one}
	}

	err = ad.app.store.View(ctx, func(tx store.Tx) (err error) {
		lists, err = report.Lists(tx, cfg, clusters, name == "")
		return err
	})
	return lists, err
}

func (ad *admin) problems(w http.ResponseWriter, r *http.Request) {
	lists, err := ad.lists(r.Context(), r.URL.Query().Get("cluster"))
	respond(w, problem.Entries(lists...), err)
}

func (ad *admin) nagios(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	if query.Get("check") == monitor.CheckHealth {
		lists, err := ad.lists(r.Context(), query.Get("cluster"))
		respond(w, nagios.Health(lists...), err)
		return
	}

	f, err := ad.checkPart(r.Context(), query.Get("check"), query.Get("cluster"))
	respond(w, f, err)
}

// checkPart makes a check of Nagios on one cluster. It takes no group, because one cluster's alarm would hide the next one's.
func (ad *admin) checkPart(ctx context.Context, check, name string) (f nagios.Finding, err error) {
	cfg := ad.app.cfg
	if name == "" && len(cfg.Clusters) != 1 {
		return f, fmt.Errorf("say which of the %d clusters with --cluster NAME", len(cfg.Clusters))
	}

	in, err := ClusterNamed(cfg, cmp.Or(name, cfg.Clusters[0].Name))
	if err != nil {
		return f, err
	}
	known, err := ad.app.engine.Watched(ctx, in.Name)
	if err != nil {
		return f, err
	}

	health := known.Health(in.Now())
	switch check {
	case monitor.CheckBackup:
		return nagios.Backup(known, health), nil
	case monitor.CheckPatches:
		return nagios.Patches(known, health), nil
	case monitor.CheckRoles:
		return nagios.Roles(known, health), nil
	}

	var own problem.List
	err = ad.app.store.View(ctx, func(tx store.Tx) (err error) {
		own, err = problem.ReadOwn(tx, cfg, in.Now())
		return err
	})
	return nagios.Own(health.List, own, ad.whyNotReady()), err
}

// whyNotReady says why alsbot can't take commands or post messages, or returns "".
func (ad *admin) whyNotReady() string {
	if err := errors.Join(ad.app.store.Ready(), ad.app.chat.Ready(), ad.app.chat.Posts()); err != nil {
		return err.Error()
	}
	return ""
}

// watch tells `alsbot check` and `alsbot setup` what is known of one cluster.
func (ad *admin) watch(w http.ResponseWriter, r *http.Request) {
	seen, err := ad.app.engine.Watched(r.Context(), r.URL.Query().Get("cluster"))
	seen.NotReady = ad.whyNotReady()
	respond(w, seen, err)
}
