package promotion

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/jobs/policy"
)

// This file reads from the config which clusters get their updates before others.

// stagesBefore returns the clusters that get their updates before a cluster, as staging does before production. A schedule's --tested-on
// says so. So does the order of the clusters in a group, unless a schedule or another group says the opposite.
func (f Finder) stagesBefore(cluster string) (stages []string) {
	// Both maps contain, by cluster, the clusters that come directly before it.
	byTests := map[string][]string{}
	byTestsOrGroups := map[string][]string{}
	for _, schedule := range f.Config.Schedules {
		r, err := policy.ScheduledRun(f.Config, f.Commands, schedule)
		if err == nil && IsTested(r.Request) && ops.InstallsSoftware(r.Request) {
			staging, _ := f.Config.Cluster(r.Request.Flag(model.FlagTestedOn))
			byTests[schedule.Cluster] = append(byTests[schedule.Cluster], staging.Name)
			byTestsOrGroups[schedule.Cluster] = append(byTestsOrGroups[schedule.Cluster], staging.Name)
		}
	}

	for group := range f.Config.Groups {
		members, _ := f.Config.Group(group)
		for i := 1; i < len(members); i++ {
			name := members[i].Name
			byTestsOrGroups[name] = append(byTestsOrGroups[name], members[i-1].Name)
		}
	}

	testedOn := reachable(byTests, cluster)
	for _, other := range reachable(byTestsOrGroups, cluster) {
		alsoComesAfter := slices.Contains(reachable(byTestsOrGroups, other), cluster)
		if slices.Contains(testedOn, other) || !alsoComesAfter {
			stages = append(stages, other)
		}
	}
	return stages
}

// reachable returns the clusters that can be reached from a cluster by following edges, without that cluster itself.
func reachable(edges map[string][]string, from string) []string {
	queue := []string{from}
	isQueued := map[string]bool{from: true}
	for i := 0; i < len(queue); i++ {
		for _, next := range edges[queue[i]] {
			if !isQueued[next] {
				isQueued[next] = true
				queue = append(queue, next)
			}
		}
	}

	return queue[1:]
}
