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

// problemLists returns the problems of the named cluster. If name is "", it returns those of all clusters and of alsbot itself.
func (ad *admin) problemLists(ctx context.Context, name string) (lists []problem.List, err error) {
	cfg := ad.app.cfg
	clusters := cfg.Clusters
	if name != "" {
		cluster, err := ClusterNamed(cfg, name)
		if err != nil {
			return nil, err
		}
		clusters = []config.Cluster{cluster}
	}

	includesAlsbot := name == ""
	err = ad.app.store.View(ctx, func(tx store.Tx) (err error) {
		lists, err = report.Lists(tx, cfg, clusters, includesAlsbot)
		return err
	})
	return lists, err
}

// problems responds with the current problems, for `alsbot problems`.
func (ad *admin) problems(w http.ResponseWriter, r *http.Request) {
	lists, err := ad.problemLists(r.Context(), r.URL.Query().Get("cluster"))
	respond(w, problem.Entries(lists...), err)
}

// nagios responds with the result of the Nagios check that the query names. The check "health" covers all problems, and the others
// cover one subject each, such as backups.
func (ad *admin) nagios(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	if query.Get("check") == monitor.CheckHealth {
		lists, err := ad.problemLists(r.Context(), query.Get("cluster"))
		respond(w, nagios.Health(lists...), err)
		return
	}

	finding, err := ad.runClusterCheck(r.Context(), query.Get("check"), query.Get("cluster"))
	respond(w, finding, err)
}

// runClusterCheck runs a Nagios check on one subject, such as backups or patches, from what the store knows of the named cluster.
// name may be "" if the config has only one cluster. A group of clusters is refused, because one cluster's alarm would hide the next.
func (ad *admin) runClusterCheck(ctx context.Context, check, name string) (finding nagios.Finding, err error) {
	cfg := ad.app.cfg
	if name == "" && len(cfg.Clusters) != 1 {
		return finding, fmt.Errorf("say which of the %d clusters with --cluster NAME", len(cfg.Clusters))
	}

	cl, err := ClusterNamed(cfg, cmp.Or(name, cfg.Clusters[0].Name))
	if err != nil {
		return finding, err
	}
	status, err := ad.app.engine.Watched(ctx, cl.Name)
	if err != nil {
		return finding, err
	}

	health := status.Health(cl.Now())
	switch check {
	case monitor.CheckBackup:
		return nagios.Backup(status, health), nil
	case monitor.CheckPatches:
		return nagios.Patches(status, health), nil
	case monitor.CheckRoles:
		return nagios.Roles(status, health), nil
	}

	// The remaining check is about alsbot itself.
	var ownProblems problem.List
	err = ad.app.store.View(ctx, func(tx store.Tx) (err error) {
		ownProblems, err = problem.ReadOwn(tx, cfg, cl.Now())
		return err
	})
	return nagios.Own(health.List, ownProblems, ad.whyNotReady()), err
}

// whyNotReady returns every reason why alsbot can't take commands or post messages, or "" if there is none.
func (ad *admin) whyNotReady() string {
	if err := errors.Join(ad.app.store.Ready(), ad.app.chat.Ready(), ad.app.chat.Posts()); err != nil {
		return err.Error()
	}
	return ""
}

// watch responds with what is known about one cluster, for `alsbot check` and `alsbot setup`.
func (ad *admin) watch(w http.ResponseWriter, r *http.Request) {
	status, err := ad.app.engine.Watched(r.Context(), r.URL.Query().Get("cluster"))
	status.NotReady = ad.whyNotReady()
	respond(w, status, err)
}
