package app

import (
	"context"

	"alsbot/app/directread"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
)

// warnAboutUnreadWebServers warns about the web servers whose sites alsbot can't list. After it has patched or rebooted such a host,
// alsbot can't request each site by name to see that it still works. Hosts with a health check in the config are left out.
func (c *checker) warnAboutUnreadWebServers(ctx context.Context, reader directread.Reader, cluster model.Cluster) {
	cluster.Roll.Ignore = reader.Cluster.Roll.Ignore
	// Only the hosts of each health check matter here, not its command.
	for _, check := range reader.Cluster.Roll.Healthy {
		cluster.Roll.Healthy = append(cluster.Roll.Healthy, model.Task{For: check.For})
	}

	var probes []model.Step
	for _, host := range cluster.NodeNames() {
		sites := roll.AllSites(cluster, host)
		if len(sites) > 0 && !roll.HasHealthCheck(cluster, host) {
			probes = append(probes, roll.InspectProbe(host, baseline.GlanceCommand(sites...)))
		}
	}

	results, _ := reader.Probe(ctx, cluster, probes) // The check of each host already reported its errors.
	for _, result := range results {
		if finding, ok := roll.UnreadServersFinding(cluster, result.Node, roll.ObservationIn(result)); ok {
			c.report("warn", "@"+cluster.Name+" "+result.Node, "%s", findingText(finding))
		}
	}
}
