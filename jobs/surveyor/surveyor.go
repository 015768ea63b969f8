// Package surveyor looks for the data on plain hosts, and records it for the cluster's health.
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

// Survey looks at all hosts of a cluster, until probing ends. A host that fails is recorded as such. What is new gets the time at.
// The caller has just waited in vain for the hosts in silent, so they aren't tried again.
func (s Surveyor) Survey(ctx, probing context.Context, cluster string, at time.Time, silent []string) error {
	in, _ := s.Config.Cluster(cluster)
	if !configured.HaveSources(in) {
		return nil
	}

	terms := configured.Terms(s.Config, in)
	c := model.Cluster{Name: in.Name, Kind: model.HostsCluster, Nodes: reach.Hosts(in)}
	hosts := slices.DeleteFunc(in.HostNames(), func(host string) bool { return slices.Contains(silent, host) })
	results, _ := s.Prober.Probe(probing, c, hostbackup.SurveyProbes(hosts, terms)) // Each result has its own error.

	// A cancelled search is recorded as failed, because its run may still succeed and must not say "everything".
	if ctx.Err() != nil {
		return nil
	}

	found := hostbackup.ReadSurveys(results)
	for _, host := range silent {
		found[host] = coverage.Unreachable
	}

	failures := make([]error, len(in.Hosts))
	fanout.Each(in.HostNames(), func(host string) string { return host }, func(i int, host string) {
		failures[i] = s.Store.Update(ctx, func(tx store.Tx) error { return surveystore.Record(tx, in.Name, host, found[host], terms[host], at) })
	})
	return errors.Join(failures...)
}
