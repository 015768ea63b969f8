package app

import (
	"context"

	"alsbot/app/directread"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
)

// unreadServers warns of the web servers whose sites no roll can ask by name.
func (c *checker) unreadServers(ctx context.Context, r directread.Reader, cluster model.Cluster) {
	cluster.Roll.Ignore = r.Cluster.Roll.Ignore
	for _, check := range r.Cluster.Roll.Healthy {
		cluster.Roll.Healthy = append(cluster.Roll.Healthy, model.Task{For: check.For})
	}

	var probes []model.Step
	for _, host := range cluster.NodeNames() {
		if sites := roll.AllSites(cluster, host); len(sites) > 0 && !roll.HasHealthCheck(cluster, host) {
			probes = append(probes, roll.InspectProbe(host, baseline.GlanceCommand(sites...)))
		}
	}

	results, _ := r.Probe(ctx, cluster, probes) // The check of each host has reported its errors.
	for _, result := range results {
		if f, found := roll.UnreadServersFinding(cluster, result.Node, roll.ObservationIn(result)); found {
			c.report("warn", "@"+cluster.Name+" "+result.Node, "%s", findingText(f))
		}
	}
}
