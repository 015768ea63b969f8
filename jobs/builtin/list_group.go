package builtin

import (
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file contains what `runs` needs for a group as its filter, and for the runs on groups.

// filter returns a function that reports whether a run concerns the cluster or the group that the call names. A run on a group concerns
// each of its members.
func (c call) filter() func(runs.Run) bool {
	if c.named() == "" || c.req.Group == config.GroupAll {
		return func(runs.Run) bool { return true }
	}

	isChosen := map[string]bool{c.named(): true}
	members, _ := c.Config.Group(c.req.Group)
	for _, member := range members {
		isChosen[member.Name] = true
	}
	isChosenMember := func(member runs.Member) bool {
		present, _ := c.Config.Cluster(member.Cluster) // The cluster may have been renamed since.
		return isChosen[member.Cluster] || isChosen[present.Name]
	}

	return func(r runs.Run) bool {
		isOnNamedGroup := c.req.Group != "" && r.Request.Group == c.req.Group
		return isChosen[r.Request.Cluster] || isOnNamedGroup || slices.ContainsFunc(r.Members, isChosenMember)
	}
}

// withGroupRuns adds the matching runs on groups of clusters to the runs that a search found on one cluster, because that cluster's index
// doesn't contain them. It returns the newest runs, at most limit of them, and reads no more than maxRead runs on groups.
func withGroupRuns(tx store.Tx, found RunList, read runs.Reader, matches func(runs.Run) bool, limit, maxRead int) ([]runs.Run, error) {
	list := found.Runs

	// Runs before this time can't get into the list, because it is full or its search stopped there.
	oldest := found.Cut
	if len(list) == limit {
		oldest = list[limit-1].Asked
	}

	added, alreadyRead := 0, 0
	err := runs.LatestWithoutCluster(tx, read, func(r runs.Run) bool {
		if r.Asked.Before(oldest) {
			return false
		}
		if activeSince(r, found.Since) && matches(r) {
			list = append(list, r)
			added++
		}
		alreadyRead++
		return added < limit && alreadyRead < maxRead
	})
	if err != nil {
		return nil, err
	}

	if added > 0 {
		slices.SortStableFunc(list, func(a, b runs.Run) int { return b.Asked.Compare(a.Asked) })
	}
	return list[:min(len(list), limit)], nil
}

// activeSince reports whether a run was requested or ended at or after a time, or is still running.
func activeSince(r runs.Run, since time.Time) bool {
	return !r.Asked.Before(since) || !r.Ended.Before(since) || r.State == runs.Running
}

// countedByMember reports whether a run on a group has a member whose own run is among ids, the runs that are open or failed. A count of
// runs leaves such a run on a group out, because it would count the member's run twice.
func countedByMember(r runs.Run, ids []string) bool {
	return slices.ContainsFunc(r.Members, func(m runs.Member) bool { return m.Run != "" && slices.Contains(ids, m.Run) })
}
