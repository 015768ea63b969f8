package jobs

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// Home is what concerns one person, from the store alone: no cluster is asked
// because a page is opened.
type Home struct {
	Waiting   []Request // for approval, those that the person may decide about first
	Running   []runs.Run
	Clusters  []report.Cluster
	Schedules []NextRun
	Mine      []runs.Run        // the person's last runs
	Roles     map[string][]Role // on each cluster
}

// Request is a run that waits for approval.
type Request struct {
	Run      runs.Run
	Approval runs.Approval
	May      bool // the person may decide about it
}

// NextRun is a schedule and when it runs next.
type NextRun struct {
	Name, Command string
	Cluster       string // "" for all
	Next          time.Time
	Paused        bool
}

const (
	homeRuns     = 5
	homeReadBack = 500 // runs among which to find the person's
)

// Home returns what concerns a person.
func (e *Engine) Home(ctx context.Context, by runs.Principal) (h Home, err error) {
	seen, err := e.rights.visible(ctx, by, "")
	if err != nil {
		return h, err
	}
	h.Roles = map[string][]Role{}
	for _, c := range seen {
		for _, role := range []Role{Viewer, Operator, Approver} {
			if ok, err := e.rights.may(ctx, by, role, c.Name, Cached); err == nil && ok {
				h.Roles[c.Name] = append(h.Roles[c.Name], role)
			}
		}
		w, err := e.Watched(ctx, c.Name)
		if err != nil {
			return h, err
		}
		h.Clusters = append(h.Clusters, w)
	}
	err = e.planner.st.View(ctx, func(tx store.Tx) error {
		h.Schedules, err = nextRuns(tx, e.rights, seen)
		return errors.Join(err, e.homeRuns(tx, by, seen, &h))
	})
	slices.SortStableFunc(h.Waiting, func(a, b Request) int {
		return cmp.Or(boolOrder(a.May, b.May), a.Approval.Expires.Compare(b.Approval.Expires))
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

func (e *Engine) homeRuns(tx store.Tx, by runs.Principal, seen clusters, h *Home) error {
	err := runs.EachActive(tx, func(runs.State) bool { return true }, func(r runs.Run) error {
		if !seen.has(r.Request.Cluster) {
			return nil
		}
		a, ok, err := runs.GetApproval(tx, r.ID)
		switch {
		case r.State == runs.Awaiting && ok && a.State == runs.ApprovalWaiting:
			may := slices.Contains(h.Roles[r.Request.Cluster], Approver) && (e.policy.cfg.Approval.Self || !e.rights.samePerson(by, r.By))
			h.Waiting = append(h.Waiting, Request{Run: r, Approval: a, May: may})
		case r.Effect != als.Read && !r.Request.Dry:
			h.Running = append(h.Running, r)
		}
		return err
	})
	read := 0
	return errors.Join(err, runs.Latest(tx, "", func(r runs.Run) bool {
		if e.rights.samePerson(by, r.By) && r.State.Final() && seen.has(r.Request.Cluster) {
			h.Mine = append(h.Mine, r)
		}
		read++
		return len(h.Mine) < homeRuns && read < homeReadBack
	}))
}

// nextRuns returns the schedules of these clusters, first the one that runs next.
func nextRuns(tx store.Tx, rs *rights, seen clusters) (next []NextRun, err error) {
	for _, s := range rs.cfg.Schedules {
		if !rs.shows(seen, s.Cluster) {
			continue
		}
		at, err := parseSlots(s.Cron, s.Timezone)
		if err != nil {
			return nil, err
		}
		st, _, err := runs.Schedules.Get(tx, s.Name)
		if err != nil {
			return nil, err
		}
		next = append(next, NextRun{Name: s.Name, Command: CommandOf(s), Cluster: s.Cluster,
			Next: at.Next(time.Now()), Paused: st.Paused != nil})
	}
	slices.SortStableFunc(next, func(a, b NextRun) int { return cmp.Or(boolOrder(b.Paused, a.Paused), a.Next.Compare(b.Next)) })
	return next, nil
}
