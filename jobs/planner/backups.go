package planner

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/driver"
	"alsbot/jobs/reach"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// WithBackupID returns a run whose request has the ID of a backup in place of `latest`.
func (p *Planner) WithBackupID(ctx context.Context, r runs.Run) (runs.Run, error) {
	op := p.Rules.OperationOf(r.Request)
	if !op.NamesLatest(r.Request) || op.Definition != r.Request.Definition { // Build refuses a procedure that has changed.
		return r, nil
	}

	cluster, err := p.clusterOf(ctx, op, r)
	if ctx.Err() != nil {
		return r, driver.ErrInterrupted // alsbot is stopping. Its next start plans the run again.
	}
	if err != nil {
		return r, err
	}

	req, err := archives.WithBackupID(op, r.Request, cluster)
	if err != nil {
		return r, err
	}

	r.Typed = r.Text
	r.Text = req.Command()
	r.Request = req
	return r, nil
}

// withoutOwnHost returns a new run without a --node that only names its backup's own host, where that lowers the run's effect.
// Any other run stays as it is, and planning reports what is wrong with it.
func (p *Planner) withoutOwnHost(ctx context.Context, r runs.Run) runs.Run {
	if !hostbackup.MayNameOwnHost(r.Request) {
		return r
	}

	op := p.Rules.OperationOf(r.Request)
	cluster, err := p.clusterOf(ctx, op, r)
	if err != nil {
		return r
	}

	if req, isOwn := hostbackup.WithoutOwnHost(r.Request, cluster); isOwn {
		r.Request = req
		r.Text = req.Command()
		r.Effect = op.Effect(req)
	}

	return r
}

// ResolveLatest stores the ID of the backup that a new run names as `latest`, before the run is planned. From then on the run means
// that backup, however long it waits, and retention keeps the backup.
func (p *Planner) ResolveLatest(ctx context.Context, r runs.Run) (runs.Run, error) {
	settled, err := p.WithBackupID(ctx, r)
	if err != nil || settled.Text == r.Text {
		return r, err
	}

	_, err = p.Ledger.Transition(ctx, r.ID, runs.System, func(_ store.Tx, r *runs.Run) error {
		if r.State != runs.Planned {
			return runs.ErrUnchanged // The run was cancelled in the meantime.
		}
		r.Typed = settled.Typed
		r.Text = settled.Text
		r.Request = settled.Request
		return nil
	})

	return settled, err
}

// noteAcceptedLosses marks the last backups of the series that have ended on purpose, so that `restore --missing` skips them.
func noteAcceptedLosses(tx store.Tx, req model.Request, all []backups.Archive) error {
	if req.Operation != archives.RestoreSource || !req.Has(archives.FlagMissing) {
		return nil
	}
	stored, err := problemstore.BackupsOf(tx, req.Cluster)
	for i, a := range all {
		if stored.Ended[a.Series()] == a.Run {
			all[i].Notes.Add(source.LossAccepted, a.Run)
		}
	}
	return err
}

// mayMeanLatestOf reports whether `latest` in a request may stand for the backup of another cluster. A rehearsal needs no --from.
func mayMeanLatestOf(op model.Operation, req model.Request, cluster string) bool {
	return op.Scratch || op.NamesLatest(req) && req.Flag(model.FlagFrom) == cluster
}

// addForeignBackups adds to a history the backups of other clusters that a request names, or may mean by `latest`. It adds only
// backups of clusters that the requester operates.
func (p *Planner) addForeignBackups(ctx context.Context, op model.Operation, r runs.Run, h *model.History) error {
	var found []runs.Backup
	if err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		found, err = runs.BackupsElsewhere(tx, r.Request.Cluster, r.Request.Args)
		for _, c := range p.Config.Clusters {
			if !mayMeanLatestOf(op, r.Request, c.Name) || c.Name == r.Request.Cluster || err != nil {
				continue
			}
			last, ok, bad := runs.LastBackup(tx, c.Name)
			last.Members = nil
			if ok && !slices.Contains(r.Request.Args, last.Run) {
				found = append(found, last)
			}
			err = bad
		}

		return err
	}); err != nil {
		return err
	}

	if len(found) == 1 && found[0].Source != nil { // A database is restored together with the accounts of its server.
		if err := p.Store.View(ctx, func(tx store.Tx) error {
			all, err := runs.Backups(tx, found[0].Cluster)
			found = append(found, hostbackup.AccountsOf(all, found[0])...)
			return err
		}); err != nil {
			return err
		}
	}

	for _, b := range found {
		ok, err := p.Rights.May(ctx, r.By, reply.Operator, b.Cluster, access.Fresh)
		if err != nil {
			return p.Rights.LookupFailed(r.By, err)
		}
		if ok {
			h.Archives = append(h.Archives, b)
		}
	}

	return nil
}

// addBackupsAtPath adds to a history the records of the archive that an import has found at a path. It refuses an archive of
// another cluster that the requester doesn't operate.
func (p *Planner) addBackupsAtPath(ctx context.Context, r runs.Run, sum string, h *model.History) error {
	if sum == "" {
		return nil
	}

	var found []runs.Backup
	if err := p.Store.View(ctx, func(tx store.Tx) (err error) { found, err = runs.BackupsOf(tx, sum); return err }); err != nil {
		return err
	}

	own := false
	foreign := false
	for _, b := range found {
		ok := b.Cluster == r.Request.Cluster
		if !ok {
			var err error
			if ok, err = p.Rights.May(ctx, r.By, reply.Operator, b.Cluster, access.Fresh); err != nil {
				return p.Rights.LookupFailed(r.By, err)
			}
		}

		_, known := p.Config.Cluster(b.Cluster) // A cluster that the config lacks may have been renamed.
		own = own || ok
		foreign = foreign || known && !ok
		if ok && !slices.ContainsFunc(h.Archives, func(a backups.Archive) bool { return a.Run == b.Run }) {
			h.Archives = append(h.Archives, b)
		}
	}

	if foreign && !own {
		return &model.Refusal{Text: r.Request.Arg(0) + " is a backup of another cluster, and you aren't an operator there",
			Next: model.Advise("Ask one of its operators to run the import.")}
	}
	return nil
}

// mayImport refuses an import from the core of another cluster that the requester doesn't operate. That core has the same data as
// its backups.
func (p *Planner) mayImport(ctx context.Context, op model.Operation, r runs.Run) error {
	host := op.OldCore(r.Request)
	if host == "" {
		return nil
	}

	for _, c := range p.Config.Clusters {
		if !reach.BelongsTo(c, host) {
			continue
		}

		ok, err := p.Rights.May(ctx, r.By, reply.Operator, c.Name, access.Fresh)
		if err != nil {
			return p.Rights.LookupFailed(r.By, err)
		}
		if !ok {
			return &model.Refusal{Text: "you aren't an operator of the cluster to which " + host + " belongs",
				Next: model.Advise("Ask one of its operators to run the import.")}
		}
	}

	return nil
}

// recordArchives records what the checks have found out about archives. If the operation needs the last verified backup, it checks
// that the backup still exists, and otherwise falls back to an earlier one.
func (p *Planner) recordArchives(ctx context.Context, op model.Operation, r runs.Run, seen model.Results, cluster *model.Cluster) error {
	now, news := backup.WithReadings(r.Request, *cluster, seen)
	if !op.Relies { // The operation doesn't need the last verified backup.
		return p.recordBackups(ctx, cluster, news)
	}

	seen, err := p.Prober.Probe(ctx, now, archives.BackupProbes(now))
	if err != nil {
		return err
	}

	var all []backups.Copy
	for _, a := range cluster.History.Archives {
		all = append(all, a.Copies...)
	}

	var lost []backups.Archive
	*cluster, lost = archives.FindBackup(now, seen, func(c backups.Copy) backups.Copy {
		found, _ := copies.Probe(ctx, p.Config, c, all) // Upkeep reports why a copy is unreachable.
		return found
	})

	return p.recordBackups(ctx, cluster, append(news, lost...))
}

// findMissing searches again for missing backups that a request may use. Someone may have moved them back, or mounted their
// filesystem again.
func (p *Planner) findMissing(ctx context.Context, op model.Operation, r runs.Run) error {
	if !op.Archives { // The operation uses no backups.
		return nil
	}

	for _, c := range p.Config.Clusters {
		// AnyCluster is true if the request may name a backup of another cluster.
		if c.Name != r.Request.Cluster && !op.AnyCluster {
			continue
		}

		cluster := model.Cluster{Name: c.Name, Host: reach.CoreHost(c), BackupDir: c.Backup.Directory, Asked: r.Asked,
			Now: time.Now().UTC().Round(0)}
		if err := p.Store.View(ctx, func(tx store.Tx) error {
			all, err := runs.Backups(tx, c.Name)
			cluster.History.Archives = slices.DeleteFunc(all, func(b runs.Backup) bool {
				mayBeUsed := c.Name == r.Request.Cluster || mayMeanLatestOf(op, r.Request, c.Name) || slices.Contains(r.Request.Args, b.Run)
				return b.Seen != backups.Missing || !mayBeUsed
			})
			return err
		}); err != nil {
			return err
		}

		if c.Name != r.Request.Cluster && len(cluster.History.Archives) > 0 { // An error of the search could reveal a hidden cluster.
			ok, err := p.Rights.May(ctx, r.By, reply.Operator, c.Name, access.Fresh)
			if err != nil {
				return p.Rights.LookupFailed(r.By, err)
			}
			if !ok {
				continue
			}
		}

		seen, err := p.Prober.Probe(ctx, cluster, archives.ProbeAll(cluster))
		if err != nil {
			return err
		}

		_, news := backup.WithReadings(model.Request{}, cluster, seen)
		if err := p.recordBackups(ctx, &cluster, news); err != nil {
			return err
		}
	}

	return nil
}

func (p *Planner) recordBackups(ctx context.Context, cluster *model.Cluster, news []backups.Archive) error {
	if len(news) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	return p.Store.Update(ctx, func(tx store.Tx) error { return runs.RecordBackupReadings(tx, cluster.Name, news, cluster.Now) })
}

// nightly has the operations of each night's backup. Their verdicts read only the backups that their plans name, and the records of
// the others would fill half of the store.
var nightly = []string{archives.TakeSources, backup.Fetch.Name, backup.Prune.Name}

// keepBackupsForVerdict leaves in a cluster's history the backups with which the run of a plan is judged.
func (p *Planner) keepBackupsForVerdict(ctx context.Context, op model.Operation, req model.Request, c *model.Cluster,
	plan model.Plan) (err error) {
	if c.IsHosts() && op.Archives && op.Name != backup.List.Name {
		withSimilar := !slices.Contains(nightly, op.Name)
		c.History.Archives = archives.NeededForVerdict(req, *c, plan, withSimilar)
	}
	if slices.ContainsFunc(plan.Steps, func(s model.Step) bool { return s.Produces != "" }) {
		c.History.Files, err = p.Ledger.Files(ctx, req)
	}
	return err
}
