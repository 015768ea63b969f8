package forms

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/jobs/schedule"
	"alsbot/store"
)

// Watched returns what the store knows of a cluster. The error is a *NotClusterError if the config has no such cluster.
func (b *Builder) Watched(ctx context.Context, cluster string) (w report.Cluster, err error) {
	c, ok := b.Config.Cluster(cluster)
	if !ok {
		return w, &NotClusterError{cluster}
	}

	err = b.Store.View(ctx, func(tx store.Tx) (err error) {
		w, err = report.ReadWhole(tx, b.Config, c, time.Now())
		return err
	})
	return w, err
}

// NotClusterError says that the config has no cluster of a name.
type NotClusterError struct{ Name string }

func (n *NotClusterError) Error() string { return "the config names no cluster " + n.Name }

const (
	homeRuns     = 5
	homeReadBack = 500 // how many recent runs are searched for the person's own
)

// Home returns the overview for a person, from the store alone.
func (b *Builder) Home(ctx context.Context, by runs.Principal) (h reply.Home, err error) {
	seen, err := b.Rights.Visible(ctx, by, access.AllClusters)
	if err != nil {
		return h, err
	}

	h.Roles = map[string][]reply.Role{}
	for _, c := range seen {
		for _, role := range []reply.Role{reply.Viewer, reply.Operator, reply.Approver} {
			if ok, err := b.Rights.May(ctx, by, role, c.Name, access.Cached); err == nil && ok {
				h.Roles[c.Name] = append(h.Roles[c.Name], role)
			}
		}
	}

	err = b.Store.View(ctx, func(tx store.Tx) error {
		if h.Clusters, err = report.ReadAll(tx, b.Config, seen, time.Now()); err != nil {
			return err
		}
		h.Coming, err = b.Queues.Coming(tx, b.Rights.Showing(seen))
		h.Schedules = schedulesIn(b.Config, h.Coming)
		return errors.Join(err, b.homeRuns(tx, by, seen, &h), b.markForbidden(tx, by, &h))
	})

	slices.SortStableFunc(h.Waiting, func(x, y reply.Request) int {
		return cmp.Or(trueFirst(x.May, y.May), x.Approval.Expires.Compare(y.Approval.Expires))
	})
	return h, err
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

// homeRuns adds to a Home page the requests that wait for approval, the open changes, and the person's own last runs.
func (b *Builder) homeRuns(tx store.Tx, by runs.Principal, seen access.Clusters, h *reply.Home) error {
	err := runs.EachActive(tx, func(runs.State) bool { return true }, func(r runs.Run) error {
		if !seen.Has(r.Request.Cluster) {
			return nil
		}

		a, ok, err := runs.GetApproval(tx, r.ID)
		switch {
		case r.State == runs.Awaiting && ok && a.State == runs.ApprovalWaiting:
			may := slices.Contains(h.Roles[r.Request.Cluster], reply.Approver) &&
				b.Rights.OwnVote(by, r) == ""
			frozen, unread := b.Frozen(tx, r)
			err = errors.Join(err, unread)
			h.Waiting = append(h.Waiting, reply.Request{Run: r, Approval: a, May: may, Frozen: frozen})
		case r.Effect != model.Read && !r.Request.Dry:
			h.Running = append(h.Running, r)
		}

		return err
	})

	read := 0
	const everyCluster = ""
	unlisted := runs.LatestHeads(tx, everyCluster, func(head runs.Run) bool {
		if b.Rights.SamePerson(by, head.By) && head.State.Final() && seen.Has(head.Request.Cluster) {
			r, _, unread := runs.Get(tx, head.ID)
			h.Mine = append(h.Mine, r)
			err = errors.Join(err, unread)
		}
		read++
		return len(h.Mine) < homeRuns && read < homeReadBack
	})

	return errors.Join(err, unlisted)
}

// schedulesIn returns the schedules in a list of what is coming, with the paused ones last.
func schedulesIn(cfg *config.Config, coming []report.Event) (next []reply.NextRun) {
	commands := map[string]string{}
	for _, s := range cfg.Schedules {
		commands[s.Name+" @"+s.Cluster] = schedule.CommandOf(s)
	}

	for _, e := range coming {
		if e.Schedule != "" {
			next = append(next, reply.NextRun{Name: e.Schedule, Command: commands[e.Schedule+" @"+e.Cluster], Cluster: e.Cluster,
				Next: e.At, Paused: e.Paused})
		}
	}

	slices.SortStableFunc(next, func(a, b reply.NextRun) int { return trueFirst(b.Paused, a.Paused) })
	return next
}

// Coming returns the runs that wait and the next time of each schedule, on the clusters that a person may see. Runs that are in
// a queue come first, and the rest is in the order in which it will start. Requests that still need approval aren't listed.
func (b *Builder) Coming(ctx context.Context, by runs.Principal) (events []report.Event, err error) {
	seen, err := b.Rights.Visible(ctx, by, access.AllClusters)
	if err != nil {
		return nil, err
	}
	err = b.Store.View(ctx, func(tx store.Tx) error {
		events, err = b.Queues.Coming(tx, b.Rights.Showing(seen))
		return err
	})
	return events, err
}
