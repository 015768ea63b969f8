// Package surveyor searches plain hosts for their data, and records it for the cluster's health.
package surveyor

import (
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/executor/fanout"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/coverage"
	"alsbot/internal/ops/configured"
	"alsbot/internal/records/surveystore"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// Surveyor surveys the clusters that have sources.
type Surveyor struct {
	Config *config.Config
	Store  store.Store
	Prober *reach.Prober
}

// Survey searches all hosts of a cluster for data that may need a backup, such as databases, and records the result of each host. The
// search stops when the context probing ends. A host that fails is recorded as failed. Data that is found for the first time gets the time
// at. The caller just waited in vain for the hosts in unreachable, so they aren't tried again.
func (s Surveyor) Survey(ctx, probing context.Context, name string, at time.Time, unreachable []string) error {
	cluster, _ := s.Config.Cluster(name)
	if !configured.HaveSources(cluster) {
		return nil
	}

	terms := configured.Terms(s.Config, cluster)
	target := model.Cluster{Name: cluster.Name, Kind: model.HostsCluster, Nodes: reach.Hosts(cluster)}
	hosts := slices.DeleteFunc(cluster.HostNames(), func(host string) bool { return slices.Contains(unreachable, host) })
	results, _ := s.Prober.Probe(probing, target, hostbackup.SurveyProbes(hosts, terms)) // Each result has its own error.

	// Only the end of ctx keeps the results from being recorded. If probing alone was cancelled, the search is recorded as failed,
	// because its run may still succeed, and must not say that everything has a backup.
	if ctx.Err() != nil {
		return nil
	}

	surveys := hostbackup.ReadSurveys(results)
	for _, host := range unreachable {
		surveys[host] = coverage.Unreachable
	}

	// Each host has its own transaction, so a failure to record one host doesn't lose the others.
	errs := make([]error, len(cluster.Hosts))
	fanout.Each(cluster.HostNames(), func(host string) string { return host }, func(i int, host string) {
		errs[i] = s.Store.Update(ctx, func(tx store.Tx) error {
			return surveystore.Record(tx, cluster.Name, host, surveys[host], terms[host], at)
		})
	})
	return errors.Join(errs...)
}
