package builtin

import (
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file has what `runs` needs for a group as its filter, and for the runs on groups.

// filter returns whether a run concerns the cluster or the group that the call names. A run on a group concerns each of its members.
func (c call) filter() func(runs.Run) bool {
	if c.named() == "" || c.req.Group == config.GroupAll {
		return func(runs.Run) bool { return true }
	}

	chosen := map[string]bool{c.named(): true}
	members, _ := c.Config.Group(c.req.Group)
	for _, m := range members {
		chosen[m.Name] = true
	}

	return func(r runs.Run) bool {
		return chosen[r.Request.Cluster] || c.req.Group != "" && r.Request.Group == c.req.Group ||
			slices.ContainsFunc(r.Members, func(m runs.Member) bool {
				now, _ := c.Config.Cluster(m.Cluster) // The cluster may have been renamed since.
				return chosen[m.Cluster] || chosen[now.Name]
			})
	}
}

// withGroupRuns adds the matching runs on groups to the newest n runs of one cluster, because that cluster's index doesn't have them.
func withGroupRuns(tx store.Tx, found RunList, read runs.Reader, matches func(runs.Run) bool, n, most int) ([]runs.Run, error) {
	list := found.Runs
	oldest := found.Cut
	added := 0
	if len(list) == n {
		oldest = list[n-1].Asked
	}

	err := runs.LatestWithoutCluster(tx, read, func(r runs.Run) bool {
		if r.Asked.Before(oldest) {
			return false
		}
		if activeSince(r, found.Since) && matches(r) {
			list = append(list, r)
			added++
		}
		most--
		return added < n && most > 0
	})

	if added > 0 {
		slices.SortStableFunc(list, func(a, b runs.Run) int { return b.Asked.Compare(a.Asked) })
	}
	return list[:min(len(list), n)], err
}

func activeSince(r runs.Run, since time.Time) bool {
	return !r.Asked.Before(since) || !r.Ended.Before(since) || r.State == runs.Running
}

// countedByMember reports whether a run on a group is open or has failed because of a member's own run, which is among ids.
// A count of runs would otherwise have that run twice.
func countedByMember(r runs.Run, ids []string) bool {
	return slices.ContainsFunc(r.Members, func(m runs.Member) bool { return m.Run != "" && slices.Contains(ids, m.Run) })
}
