package builtin

import (
	"fmt"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file contains what `schedule list` and `schedule run` need for a schedule on a group.

// clustersOfSchedules returns the name of each schedule's cluster.
func clustersOfSchedules(schedules []config.Schedule) (names []string) {
	for _, s := range schedules {
		names = append(names, s.Cluster)
	}
	return names
}

// lastResultOfGroup sums up how a schedule on a group ended the last time, for the clusters that share one row of `schedule list`.
// The result's complaint is the advice for clusters on which the schedule didn't run, or "".
func (h *Handler) lastResultOfGroup(tx store.Tx, row report.Folded) (lastResult, error) {
	var complaint string
	var results []string // the different results, in the order in which they first occur
	var didNotRun []string
	clustersByResult := map[string][]string{}
	for _, cluster := range row.Clusters {
		sched := h.Config.Schedules[h.Config.ScheduleOn(row.Schedule, cluster)]
		last, err := h.lastResultOf(tx, sched, row.At.Location())
		if err != nil {
			return lastResult{}, err
		}

		if clustersByResult[last.result] == nil {
			results = append(results, last.result)
		}
		clustersByResult[last.result] = append(clustersByResult[last.result], cluster)

		if last.complaint != "" {
			didNotRun = append(didNotRun, cluster)
			complaint = last.complaint
		}
	}

	if len(didNotRun) > 1 {
		complaint = fmt.Sprintf("Schedule %s didn't run the last time on %s. To see why, type `schedule list @%s`.", row.Schedule,
			report.NameClusters(didNotRun), didNotRun[0])
	}

	summary := summarizeResults(results, clustersByResult)
	summary.complaint = complaint
	return summary, nil
}

// summarizeResults combines the different last results of a schedule's clusters. It counts the clusters that succeeded, and names the
// others. If all clusters have the same result, it only counts them.
func summarizeResults(results []string, clustersByResult map[string][]string) lastResult {
	isUniform := len(results) == 1
	if isUniform && results[0] == resultNever {
		return lastResult{result: resultNever, cell: resultNever}
	}

	var counted, named, namedThatRan []string
	for _, result := range results {
		clusters := clustersByResult[result]
		if isUniform || result == resultGood {
			counted = append(counted, fmt.Sprintf("%s on %s", result, prose.Count(len(clusters), "cluster")))
			continue
		}

		phrase := result + " on " + report.NameClusters(clusters)
		named = append(named, phrase)
		if result != resultNever {
			namedThatRan = append(namedThatRan, phrase)
		}
	}

	text := "last " + strings.Join(append(namedThatRan, counted...), "; ")
	if neverRan := clustersByResult[resultNever]; len(neverRan) > 0 {
		text += "; it hasn't run on " + report.NameClusters(neverRan) + " yet"
	}

	return lastResult{result: firstBadResult(results), cell: strings.Join(append(named, counted...), "; "), text: text}
}

// firstBadResult returns the first result that isn't a success, or resultGood if there is none. It ignores resultNever, which only means
// that some clusters didn't have their first run yet.
func firstBadResult(results []string) string {
	for _, result := range results {
		if result != resultGood && result != resultNever {
			return result
		}
	}
	return resultGood
}

// groupToRun returns the group on which `schedule run` requests a schedule's command. meant has the schedule's entry for each of several
// clusters. A request takes one group, so these clusters must be all of the schedule's group, or all of the group that the person named.
func (c call) groupToRun(meant []config.Schedule) (string, error) {
	sched := meant[0]
	namesNarrowerGroup := c.req.Group != "" && c.req.Group != config.GroupAll
	if !namesNarrowerGroup || report.IsWholeGroup(c.Config, sched.Group, clustersOfSchedules(meant)) {
		return sched.Group, nil
	}

	namedMembers, _ := c.Config.Group(c.req.Group)
	for _, member := range namedMembers {
		// The schedule doesn't cover this cluster.
		if c.Config.ScheduleOn(sched.Name, member.Name) < 0 {
			return "", model.NothingStarted(model.Refusal{Text: fmt.Sprintf("schedule %s covers only a part of @%s", sched.Name,
				c.req.Group),
				Next: model.Advise("For one cluster, type %s", model.Typed("schedule run "+sched.Key()))})
		}
	}
	return c.req.Group, nil
}
