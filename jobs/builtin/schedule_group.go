package builtin

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file has what `schedule list` and `schedule run` need for a schedule on a group.

func clustersOfSchedules(some []config.Schedule) (names []string) {
	for _, s := range some {
		names = append(names, s.Cluster)
	}
	return names
}

// lastTimes is lastTime for several clusters of a schedule on a group. It counts the results, and names the clusters of each but
// the good one.
func (h *Handler) lastTimes(tx store.Tx, line report.Folded) (lastResult, error) {
	var complaint string
	var results, idle []string
	on := map[string][]string{}
	for _, cluster := range line.Clusters {
		last, err := h.lastTime(tx, h.Config.Schedules[h.Config.ScheduleOn(line.Schedule, cluster)], line.At.Location())
		if err != nil {
			return lastResult{}, err
		}

		if on[last.result] == nil {
			results = append(results, last.result)
		}

		on[last.result] = append(on[last.result], cluster)
		if last.complaint != "" {
			idle = append(idle, cluster)
			complaint = last.complaint
		}
	}

	if len(idle) > 1 {
		complaint = fmt.Sprintf("Schedule %s didn't run the last time on %s. To see why, type `schedule list @%s`.", line.Schedule,
			report.NameClusters(idle), idle[0])
	}

	var bad, good, ran []string
	for _, result := range results {
		switch {
		case len(results) == 1 && result == resultNever:
			return lastResult{result: result, cell: result, complaint: complaint}, nil
		case len(results) == 1 || result == resultGood:
			good = append(good, fmt.Sprintf("%s on %s", result, prose.Count(len(on[result]), "cluster")))
		default:
			bad = append(bad, result+" on "+report.NameClusters(on[result]))
			if result != resultNever {
				ran = append(ran, bad[len(bad)-1])
			}
		}
	}

	words := "last " + strings.Join(append(ran, good...), "; ")
	if waiting := on[resultNever]; len(waiting) > 0 {
		words += "; it hasn't run on " + report.NameClusters(waiting) + " yet"
	}

	cell := strings.Join(append(bad, good...), "; ")
	worst := results[max(0, slices.IndexFunc(results, func(result string) bool { return result != resultGood && result != resultNever }))]
	if worst == resultNever { // Only some clusters have had their first run.
		worst = resultGood
	}

	return lastResult{result: worst, cell: cell, words: words, complaint: complaint}, nil
}

// groupToRun returns the group on which `schedule run` requests the command of several members. A request takes one group, so the
// members must be all of the schedule's group, or all of the group that the call names.
func (c call) groupToRun(meant []config.Schedule) (string, error) {
	own := meant[0].Group
	clusters := clustersOfSchedules(meant)
	named, _ := c.Config.Group(c.req.Group)
	switch {
	case c.req.Group == "" || c.req.Group == config.GroupAll || report.IsWholeGroup(c.Config, own, clusters):
		return own, nil
	case !slices.ContainsFunc(named, func(m config.Cluster) bool { return c.Config.ScheduleOn(meant[0].Name, m.Name) < 0 }):
		// The schedule covers every cluster of the named group.
		return c.req.Group, nil
	}

	return "", model.NothingStarted(model.Refusal{Text: fmt.Sprintf("schedule %s covers only a part of @%s", meant[0].Name, c.req.Group),
		Next: model.Advise("For one cluster, type %s", model.Typed("schedule run "+meant[0].Key()))})
}
