package screens

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops/status"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// markProblems gives the screen of `status` the levels of the problems that its reading leaves. The store gets that reading only later.
func (w Writer) markProblems(ctx context.Context, r runs.Run, v *model.Verdict) error {
	in, isConfigured := w.Config.Cluster(r.Request.Cluster)
	checkResults, isStatus := v.Data.CheckResults()
	if !isConfigured || !isStatus || len(v.Screen) == 0 {
		return nil
	}

	f := problem.Facts{Cluster: in.Name, Hosts: in.HostNames(), Now: in.Now(), Roles: v.Data.Roles,
		Items: openitem.List{Cluster: in.Name, Hosts: in.IsHosts(), Items: v.Data.OpenItems}}
	err := w.Store.View(ctx, func(tx store.Tx) (err error) {
		f.AlertHistory, err = problem.ReadAlertHistory(tx, in.Name, time.Now())
		before, unread := problemstore.CheckResultsOf(tx, in.Name)
		check := problemstore.Check{Cluster: in.Name, At: time.Now(), CheckResults: checkResults, IsBackingUp: func() bool { return r.Cluster.Busy != "" }}
		all, unknown := check.After(tx, before.All)
		f.CheckResults = all
		return errors.Join(err, unread, unknown)
	})

	if status.IsOfSome(r.Request) {
		f.Hosts = hostsRead(r)
		f.CheckResults = slices.DeleteFunc(f.CheckResults, func(s machine.CheckResult) bool { return !slices.Contains(f.Hosts, s.Host) })
	}

	if err == nil {
		problem.Find(f).MarkStatus(v)
	}
	return err
}

// hostsRead returns the plain hosts that `status --node` has asked.
func hostsRead(r runs.Run) []string {
	choice, _ := roll.Choose(r.Request, r.Cluster) // The plan has refused an unknown host.
	return choice.Nodes
}

// describeHost adds to the status of one plain host what the store knows of its updates and backups.
func (w Writer) describeHost(ctx context.Context, r runs.Run, v *model.Verdict) error {
	in, _ := w.Config.Cluster(r.Request.Cluster)
	if !status.IsOfSome(r.Request) || !in.IsHosts() || len(v.Screen) == 0 || len(hostsRead(r)) != 1 {
		return nil
	}

	return w.Store.View(ctx, func(tx store.Tx) error {
		known, err := report.ReadWhole(tx, w.Config, in, time.Now())
		health := known.Health(in.Now())
		h := health.List.Host(hostsRead(r)[0])
		updates, backup := cmp.Or(h.Fixes, "no fix is waiting"), "none"
		if h.Fixes == "" && health.Patches.Why != "" {
			updates = "unknown"
		}
		if !h.Patched.IsZero() {
			updates += "; patched " + prose.Age(time.Now(), h.Patched) + " ago"
		}
		if !h.BackedUp.IsZero() {
			backup = prose.Age(time.Now(), h.BackedUp) + " old"
		}

		v.Screen = append(v.Screen, model.Line{Head: "Updates", Text: updates}, model.Line{Head: "Backup", Text: backup})
		return err
	})
}
