package app

import (
	"context"
	"slices"

	"alsbot/app/directread"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/coverage"
	"alsbot/internal/ops/configured"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/text/prose"
)

// This file names what the config leaves unprotected on plain hosts. All of it is warnings.

// unprotected names the data that no source covers, on the hosts that have answered.
func (c *checker) unprotected(ctx context.Context, cfg *config.Config, r directread.Reader, reached model.Cluster) {
	if !configured.HaveSources(r.Cluster) {
		return
	}

	terms := configured.Terms(cfg, r.Cluster)
	results, _ := r.Probe(ctx, reached, hostbackup.SurveyProbes(reached.NodeNames(), terms)) // Each result has its own error.
	found := coverage.OfCluster(r.Cluster.HostNames(), hostbackup.ReadSurveys(results), terms)
	sentences := found.Sentences()
	if last := len(found.Finds) - 1; last >= 0 {
		sentences[last] += " " + found.HowToIgnore()
	}

	for _, sentence := range sentences {
		c.say("warn", "@"+reached.Name, "%s", sentence)
	}
}

// unscheduled names the hosts that no schedule patches, and the clusters with sources that no schedule backs up.
func (c *checker) unscheduled(cfg *config.Config) {
	machines := cfg.Machines()
	ids := machines.IDs()
	isPatched := map[machine.ID]bool{}
	for _, in := range cfg.Clusters {
		for _, s := range configured.Schedules(cfg, in, osupdates.Patch.Name) {
			for _, host := range s.Hosts(in) {
				id := ids[machine.Name{Cluster: in.Name, Node: host}]
				isPatched[id] = isPatched[id] || len(s.Request.Args) == 0
			}
		}
	}

	for _, in := range cfg.Clusters {
		if missing := configured.MissingBackupSchedule(cfg, in); !missing.Empty() {
			c.say("warn", "clusters "+in.Name, "%s", missing)
		}
		left := slices.DeleteFunc(in.HostNames(), func(host string) bool { return isPatched[ids[machine.Name{Cluster: in.Name, Node: host}]] })
		if len(left) > 0 {
			c.say("warn", "clusters "+in.Name, "no schedule patches %s: to add one with `os patch`, see docs/patch-week.md", prose.List(left))
		}
	}
}
