package forms

import (
	"cmp"
	"context"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/jobs/schedule"
	"alsbot/store"
)

// Watched returns what the store knows of a cluster. The error is a *NotClusterError if the config has no such cluster.
func (b *Builder) Watched(ctx context.Context, cluster string) (known report.Cluster, err error) {
	c, ok := b.Config.Cluster(cluster)
	if !ok {
		return known, &NotClusterError{cluster}
	}

	err = b.Store.View(ctx, func(tx store.Tx) (err error) {
		known, err = report.ReadWhole(tx, b.Config, c, time.Now())
		return err
	})
	return known, err
}

// NotClusterError says that the config has no cluster of a name.
type NotClusterError struct{ Name string }

func (n *NotClusterError) Error() string { return "the config names no cluster " + n.Name }

const (
	maxOwnRuns      = 5   // how many of the person's own runs Home shows
	maxRunsSearched = 500 // how many recent runs are searched for the person's own
)

// Home returns the overview for a person, from the store alone.
func (b *Builder) Home(ctx context.Context, by runs.Principal) (home reply.Home, err error) {
	visible, err := b.Rights.Visible(ctx, by, access.AllClusters)
	if err != nil {
		return home, err
	}
	home.Roles = b.rolesOf(ctx, by, visible)

	err = b.Store.View(ctx, func(tx store.Tx) (err error) {
		if home.Clusters, err = report.ReadAll(tx, b.Config, visible, time.Now()); err != nil {
			return err
		}
		if home.Coming, err = b.Queues.Coming(tx, b.Rights.Showing(visible)); err != nil {
			return err
		}
		home.Schedules = nextRunsOfSchedules(b.Config, home.Coming)

		if err := b.addOpenRuns(tx, by, visible, &home); err != nil {
			return err
		}
		if home.Mine, err = b.lastOwnRuns(tx, by, visible); err != nil {
			return err
		}
		return b.markForbidden(tx, by, &home)
	})
	if err != nil {
		return home, err
	}

	// The requests that the person may decide come first, and then those that expire soonest.
	slices.SortStableFunc(home.Waiting, func(x, y reply.Request) int {
		return cmp.Or(trueFirst(x.May, y.May), x.Approval.Expires.Compare(y.Approval.Expires))
	})
	return home, nil
}

// rolesOf returns a person's roles on some clusters, by cluster. A role whose lookup fails is left out.
func (b *Builder) rolesOf(ctx context.Context, by runs.Principal, clusters access.Clusters) map[string][]reply.Role {
	roles := map[string][]reply.Role{}
	for _, cluster := range clusters {
		for _, role := range []reply.Role{reply.Viewer, reply.Operator, reply.Approver} {
			if ok, err := b.Rights.May(ctx, by, role, cluster.Name, access.Cached); err == nil && ok {
				roles[cluster.Name] = append(roles[cluster.Name], role)
			}
		}
	}
	return roles
}

// trueFirst compares two booleans so that true sorts first.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// addOpenRuns adds to a Home page the requests that wait for approval, and the other open changes, on the visible clusters. home.Roles
// must be set.
func (b *Builder) addOpenRuns(tx store.Tx, by runs.Principal, visible access.Clusters, home *reply.Home) error {
	anyState := func(runs.State) bool { return true }
	return runs.EachActive(tx, anyState, func(r runs.Run) error {
		if !visible.Has(r.Request.Cluster) {
			return nil
		}

		approval, exists, err := runs.GetApproval(tx, r.ID)
		if err != nil {
			return err
		}
		needsDecision := r.State == runs.Awaiting && exists && approval.State == runs.ApprovalWaiting
		if !needsDecision {
			if !policy.ReadOnly(r) {
				home.Running = append(home.Running, r)
			}
			return nil
		}

		frozen, err := b.Frozen(tx, r)
		if err != nil {
			return err
		}
		isApprover := slices.Contains(home.Roles[r.Request.Cluster], reply.Approver)
		// OwnVote objects if this is the person's own request.
		mayDecide := isApprover && b.Rights.OwnVote(by, r) == ""
		home.Waiting = append(home.Waiting, reply.Request{Run: r, Approval: approval, May: mayDecide, Frozen: frozen})
		return nil
	})
}

// lastOwnRuns returns the last ended runs that a person requested on the visible clusters, the newest first.
func (b *Builder) lastOwnRuns(tx store.Tx, by runs.Principal, visible access.Clusters) ([]runs.Run, error) {
	var ids []string
	searched := 0
	const everyCluster = ""
	err := runs.LatestHeads(tx, everyCluster, func(head runs.Run) bool {
		isOwnEndedRun := b.Rights.SamePerson(by, head.By) && head.State.Final()
		if isOwnEndedRun && visible.Has(head.Request.Cluster) {
			ids = append(ids, head.ID)
		}
		searched++
		return len(ids) < maxOwnRuns && searched < maxRunsSearched
	})
	if err != nil {
		return nil, err
	}

	var own []runs.Run
	for _, id := range ids {
		r, _, err := runs.Get(tx, id)
		if err != nil {
			return nil, err
		}
		own = append(own, r)
	}
	return own, nil
}

// nextRunsOfSchedules returns each schedule with its command and its next time, with the paused ones last. coming contains those times, and
// also the waiting runs, which are skipped.
func nextRunsOfSchedules(cfg *config.Config, coming []report.Event) (next []reply.NextRun) {
	commands := map[string]string{}
	for _, sched := range cfg.Schedules {
		commands[sched.Name+" @"+sched.Cluster] = schedule.CommandOf(sched)
	}

	for _, event := range coming {
		if event.Schedule != "" {
			command := commands[event.Schedule+" @"+event.Cluster]
			next = append(next, reply.NextRun{Name: event.Schedule, Command: command, Cluster: event.Cluster, Next: event.At,
				Paused: event.Paused})
		}
	}

	slices.SortStableFunc(next, func(a, b reply.NextRun) int { return trueFirst(b.Paused, a.Paused) })
	return next
}

// Coming returns the runs that wait and the next time of each schedule, on the clusters that a person may see. Runs that are in
// a queue come first, and the rest is in the order in which it will start. Requests that still need approval aren't listed.
func (b *Builder) Coming(ctx context.Context, by runs.Principal) (events []report.Event, err error) {
	visible, err := b.Rights.Visible(ctx, by, access.AllClusters)
	if err != nil {
		return nil, err
	}

	err = b.Store.View(ctx, func(tx store.Tx) error {
		events, err = b.Queues.Coming(tx, b.Rights.Showing(visible))
		return err
	})
	return events, err
}
