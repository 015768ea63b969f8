package promotion

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/jobs/policy"
)

// This file reads from the config which clusters get their updates before others.

// stagesBefore returns the clusters that come before one. A schedule's --tested-on says so, and so does the order of a group, unless
// a schedule or another group says the opposite.
func (f Finder) stagesBefore(cluster string) []string {
	tested := map[string][]string{}
	for _, s := range f.Config.Schedules {
		if r, err := policy.ScheduledRun(f.Config, f.Commands, s); err == nil && IsTested(r.Request) {
			other, _ := f.Config.Cluster(r.Request.Flag(model.FlagTestedOn))
			tested[s.Cluster] = append(tested[s.Cluster], other.Name)
		}
	}

	all := map[string][]string{}
	for name, before := range tested {
		all[name] = slices.Clone(before)
	}

	for group := range f.Config.Groups {
		members, _ := f.Config.Group(group)
		for i := 1; i < len(members); i++ {
			all[members[i].Name] = append(all[members[i].Name], members[i-1].Name)
		}
	}

	byTests := reachable(tested, cluster)
	return slices.DeleteFunc(reachable(all, cluster), func(other string) bool {
		return !slices.Contains(byTests, other) && slices.Contains(reachable(all, other), cluster)
	})
}

// reachable returns the clusters to which some steps lead from one.
func reachable(steps map[string][]string, from string) []string {
	found := []string{from}
	seen := map[string]bool{from: true}
	for i := 0; i < len(found); i++ {
		for _, next := range steps[found[i]] {
			if !seen[next] {
				seen[next] = true
				found = append(found, next)
			}
		}
	}

	return found[1:]
}
