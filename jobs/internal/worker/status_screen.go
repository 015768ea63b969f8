package worker

import (
	"context"
	"errors"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/planning/openitem"
	"alsbot/internal/present/problem"
	"alsbot/internal/records/problemstore"
	"alsbot/runs"
	"alsbot/store"
)

// markProblems gives the screen of `status` the levels of the problems that its reading leaves. The store gets that reading only later.
func (w *Worker) markProblems(ctx context.Context, r runs.Run, v *model.Verdict) error {
	in, isConfigured := w.Config.Cluster(r.Request.Cluster)
	sights, isStatus := model.SightsOf(v.Data.Roles)
	if !isConfigured || !isStatus || len(v.Screen) == 0 {
		return nil
	}
	f := problem.Facts{Cluster: in.Name, Hosts: in.HostNames(), Now: in.Now(), Roles: v.Data.Roles,
		Items: openitem.List{Cluster: in.Name, Hosts: in.IsHosts(), Items: v.Data.OpenItems}}
	err := w.Store.View(ctx, func(tx store.Tx) (err error) {
		f.People, err = problem.ReadTold(tx, in.Name, time.Now())
		before, unread := problemstore.SightingsOf(tx, in.Name)
		check := problemstore.Check{Cluster: in.Name, At: time.Now(), Sights: sights, IsBackingUp: func() bool { return r.Cluster.Busy != "" }}
		all, unknown := check.After(tx, before.All)
		f.Sightings = all
		return errors.Join(err, unread, unknown)
	})
	if err == nil {
		problem.Find(f).MarkStatus(v)
	}
	return err
}
