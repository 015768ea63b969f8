package app

import (
	"context"
	"slices"
	"strings"

	"alsbot/app/directread"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/text/prose"
)

// This file warns about what the config leaves unprotected on plain hosts.

// warnAboutUnprotectedData searches the hosts for data, such as a running database, that no entry of backup.sources covers, and warns
// about it. reached contains the hosts that can be inspected.
func (c *checker) warnAboutUnprotectedData(ctx context.Context, cfg *config.Config, reader directread.Reader, reached model.Cluster) {
	if !configured.HaveSources(reader.Cluster) {
		return
	}

	terms := configured.Terms(cfg, reader.Cluster)
	results, _ := reader.Probe(ctx, reached, hostbackup.SurveyProbes(reached.NodeNames(), terms)) // Each result has its own error.
	uncovered := coverage.OfCluster(reader.Cluster.HostNames(), hostbackup.ReadSurveys(results), terms)

	sentences := uncovered.Sentences()
	// There is one sentence for each piece of data that was found. Only the last of them says how to ignore such data.
	if last := len(uncovered.Finds) - 1; last >= 0 {
		sentences[last] += " " + uncovered.HowToIgnore()
	}

	for _, sentence := range sentences {
		c.report("warn", "@"+reached.Name, "%s", sentence)
	}
}

// warnAboutMissingSchedules warns about the hosts that no schedule patches, and about the clusters whose backup.sources no schedule
// backs up. It checks the schedules for stacks too.
func (c *checker) warnAboutMissingSchedules(cfg *config.Config) {
	machines := cfg.Machines()
	ids := machines.IDs()

	// A machine can belong to several clusters, and a schedule on any of them counts. A schedule that names packages doesn't count.
	isPatched := map[machine.ID]bool{}
	for _, cl := range cfg.Clusters {
		for _, s := range configured.Schedules(cfg, cl, osupdates.Patch.Name) {
			patchesEverything := len(s.Request.Args) == 0
			for _, host := range s.Hosts(cl) {
				id := ids[machine.Name{Cluster: cl.Name, Node: host}]
				isPatched[id] = isPatched[id] || patchesEverything
			}
		}
	}

	for _, cl := range cfg.Clusters {
		if missing := configured.MissingBackupSchedule(cfg, cl); !missing.Empty() {
			c.report("warn", "clusters "+cl.Name, "%s", missing)
		}

		var unpatched []string
		for _, host := range cl.HostNames() {
			id := ids[machine.Name{Cluster: cl.Name, Node: host}]
			if !isPatched[id] {
				unpatched = append(unpatched, host)
			}
		}
		if len(unpatched) > 0 {
			c.report("warn", "clusters "+cl.Name, "no schedule patches %s: to add one with `os patch`, see docs/guide/staging.md",
				prose.List(unpatched))
		}

		if cl.IsHosts() {
			c.warnAboutStackSchedules(cfg, cl)
		}
	}
}

// warnAboutStackSchedules warns if no schedule looks for new images of the stacks that a cluster backs up. It also warns about each
// scheduled update that would leave its stacks alone for lack of a backup.
func (c *checker) warnAboutStackSchedules(cfg *config.Config, cl config.Cluster) {
	hasStacks := len(configured.StackSources(cl, cl.HostNames()...)) > 0
	if hasStacks && len(configured.Schedules(cfg, cl, stacks.Status.Name, stacks.Update.Name)) == 0 {
		c.report("warn", "clusters "+cl.Name, "no schedule looks for new images of its stacks: to add one with `stacks status`, "+
			"see docs/guide/update-stacks.md")
	}

	if configured.IsStaging(cfg, cl) { // An update needs no backup there.
		return
	}

	for _, s := range configured.Schedules(cfg, cl, stacks.Update.Name) {
		if unsaved := stacksWithoutSource(cl, s); unsaved != "" {
			c.report("warn", "schedules "+s.Name, "`stacks update` needs a backup first, and no source of @%s backs up %s: "+
				"add `{compose: all}` to backup.sources", cl.Name, unsaved)
		}
	}
}

// stacksWithoutSource names the stacks of a scheduled update that have no source on any of its hosts, or returns "".
func stacksWithoutSource(cl config.Cluster, update configured.Schedule) string {
	sources := configured.StackSources(cl, update.Hosts(cl)...)
	if len(sources) == 0 {
		return "the stacks of its hosts"
	}

	var unsaved []string
	for _, stack := range update.Request.Args {
		if !slices.ContainsFunc(sources, func(s source.Source) bool { return s.HasStack(stack) }) {
			unsaved = append(unsaved, source.StackName(stack))
		}
	}
	return strings.Join(unsaved, " or ")
}
