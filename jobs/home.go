package jobs

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"alsbot/als"
	"alsbot/config"
	"alsbot/jobs/reply"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

const (
	homeRuns     = 5
	homeReadBack = 500 // runs among which to find the person's
)

// Home returns what concerns a person.
func (b *forms) Home(ctx context.Context, by runs.Principal) (h reply.Home, err error) {
	seen, err := b.rights.visible(ctx, by, "")
	if err != nil {
		return h, err
	}
	h.Roles = map[string][]reply.Role{}
	for _, c := range seen {
		for _, role := range []reply.Role{reply.Viewer, reply.Operator, reply.Approver} {
			if ok, err := b.rights.may(ctx, by, role, c.Name, Cached); err == nil && ok {
				h.Roles[c.Name] = append(h.Roles[c.Name], role)
			}
		}
		w, err := b.Watched(ctx, c.Name)
		if err != nil {
			return h, err
		}
		h.Clusters = append(h.Clusters, w)
	}
	err = b.st.View(ctx, func(tx store.Tx) error {
		h.Coming, err = b.queues.coming(tx, b.rights.showing(seen))
		h.Schedules = schedulesIn(b.cfg, h.Coming)
		return errors.Join(err, b.homeRuns(tx, by, seen, &h))
	})
	slices.SortStableFunc(h.Waiting, func(x, y reply.Request) int {
		return cmp.Or(boolOrder(x.May, y.May), x.Approval.Expires.Compare(y.Approval.Expires))
	})
	return h, err
}

// boolOrder puts true first.
func boolOrder(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func (b *forms) homeRuns(tx store.Tx, by runs.Principal, seen clusters, h *reply.Home) error {
	err := runs.EachActive(tx, func(runs.State) bool { return true }, func(r runs.Run) error {
		if !seen.has(r.Request.Cluster) {
			return nil
		}
		a, ok, err := runs.GetApproval(tx, r.ID)
		switch {
		case r.State == runs.Awaiting && ok && a.State == runs.ApprovalWaiting:
			may := slices.Contains(h.Roles[r.Request.Cluster], reply.Approver) && (b.cfg.Approval.Self || !b.rights.samePerson(by, r.By))
			h.Waiting = append(h.Waiting, reply.Request{Run: r, Approval: a, May: may})
		case r.Effect != als.Read && !r.Request.Dry:
			h.Running = append(h.Running, r)
		}
		return err
	})
	read := 0
	return errors.Join(err, runs.Latest(tx, "", func(r runs.Run) bool {
		if b.rights.samePerson(by, r.By) && r.State.Final() && seen.has(r.Request.Cluster) {
			h.Mine = append(h.Mine, r)
		}
		read++
		return len(h.Mine) < homeRuns && read < homeReadBack
	}))
}

// schedulesIn returns the schedules in a list of what is coming, with the paused ones last.
func schedulesIn(cfg *config.Config, coming []report.Event) (next []reply.NextRun) {
	commands := map[string]string{}
	for _, s := range cfg.Schedules {
		commands[s.Name] = CommandOf(s)
	}
	for _, e := range coming {
		if e.Schedule != "" {
			next = append(next, reply.NextRun{Name: e.Schedule, Command: commands[e.Schedule], Cluster: e.Cluster, Next: e.At, Paused: e.Paused})
		}
	}
	slices.SortStableFunc(next, func(a, b reply.NextRun) int { return boolOrder(b.Paused, a.Paused) })
	return next
}
