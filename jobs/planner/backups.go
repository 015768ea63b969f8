package planner

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/stacks"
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
	if !op.ChoosesBackup(r.Request) || op.Definition != r.Request.Definition { // Build refuses a procedure that has changed.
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

// withoutOwnHost removes --node from a new restore if the flag only names the host from which the backup was taken. Without the flag,
// the run has a weaker effect, which decides its approval. Any other run is returned unchanged, and planning reports what is wrong with it.
func (p *Planner) withoutOwnHost(ctx context.Context, r runs.Run) runs.Run {
	if !hostbackup.MayNameOwnHost(r.Request) {
		return r
	}

	op := p.Rules.OperationOf(r.Request)
	cluster, err := p.clusterOf(ctx, op, r)
	if err != nil {
		return r
	}

	if req, isOwn := hostbackup.WithoutOwnHost(op, r.Request, cluster); isOwn {
		r.Request = req
		r.Text = req.Command()
		r.Effect = op.Effect(req)
	}

	return r
}

// ResolveLatest stores the ID of the backup that a new run names as `latest`, before the run is planned. From then on the run means
// that backup, however long it waits, and retention keeps the backup.
func (p *Planner) ResolveLatest(ctx context.Context, r runs.Run) (runs.Run, error) {
	resolved, err := p.WithBackupID(ctx, r)
	if err != nil || resolved.Text == r.Text {
		return r, err
	}

	_, err = p.Ledger.Transition(ctx, r.ID, runs.System, func(_ store.Tx, r *runs.Run) error {
		if r.State != runs.Planned {
			return runs.ErrUnchanged // The run was cancelled in the meantime.
		}
		r.Typed = resolved.Typed
		r.Text = resolved.Text
		r.Request = resolved.Request
		return nil
	})

	return resolved, err
}

// noteAcceptedLosses keeps `restore --missing` from bringing back data that was removed on purpose, such as a dropped database.
// A series consists of the backups of one such thing. The function marks in history the last backup of each series that ended on purpose.
func noteAcceptedLosses(tx store.Tx, req model.Request, history []backups.Archive) error {
	if req.Operation != archives.RestoreSource || !req.Has(archives.FlagMissing) {
		return nil
	}

	stored, err := problemstore.BackupsOf(tx, req.Cluster)
	if err != nil {
		return err
	}

	for i, archive := range history {
		if stored.Ended[archive.Series()] == archive.Run {
			history[i].Notes.Add(source.LossAccepted, archive.Run)
		}
	}
	return nil
}

// mayUseLatestBackup reports whether a request may use the last backup of another cluster, as with `latest --from CLUSTER`.
func mayUseLatestBackup(op model.Operation, req model.Request, cluster string) bool {
	if op.Scratch { // A rehearsal needs no --from.
		return true
	}
	return op.NamesLatest(req) && req.Flag(model.FlagFrom) == cluster
}

// addForeignBackups adds to a history the backups of other clusters that a request names, or may mean by `latest`. It adds only
// backups of clusters that the requester operates.
func (p *Planner) addForeignBackups(ctx context.Context, op model.Operation, r runs.Run, h *model.History) error {
	var foreign []runs.Backup
	err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		foreign, err = p.foreignBackupsOf(tx, op, r.Request)
		return err
	})
	if err != nil {
		return err
	}

	if len(foreign) == 1 && foreign[0].Source != nil { // A stack is restored with its databases, and a database with its accounts.
		err := p.Store.View(ctx, func(tx store.Tx) error {
			ofSameCluster, err := runs.Backups(tx, foreign[0].Cluster)
			if err != nil {
				return err
			}
			foreign = append(foreign, hostbackup.LoadedWith(ofSameCluster, foreign[0])...)
			return nil
		})
		if err != nil {
			return err
		}
	}

	for _, b := range foreign {
		isOperator, err := p.Rights.May(ctx, r.By, reply.Operator, b.Cluster, access.Fresh)
		if err != nil {
			return p.Rights.LookupFailed(r.By, err)
		}
		if isOperator {
			h.Archives = append(h.Archives, b)
		}
	}

	return nil
}

// foreignBackupsOf returns the backups of other clusters that a request names, or may mean by `latest`. It checks no rights.
func (p *Planner) foreignBackupsOf(tx store.Tx, op model.Operation, req model.Request) ([]runs.Backup, error) {
	foreign, err := runs.BackupsElsewhere(tx, req.Cluster, req.Args)
	if err != nil {
		return nil, err
	}

	for _, c := range p.Config.Clusters {
		if !mayUseLatestBackup(op, req, c.Name) || c.Name == req.Cluster {
			continue
		}

		exports, err := exportsThatLatestMayMean(tx, req, c.Name)
		if err != nil {
			return nil, err
		}

		for _, export := range exports {
			// The list of the archive's contents is left out.
			export.Members = nil
			if !slices.Contains(req.Args, export.Run) { // A backup that the request names is in the list already.
				foreign = append(foreign, export)
			}
		}
	}

	return foreign, nil
}

// exportsThatLatestMayMean returns the last verified backup of an ALS cluster. For a request with --before, it returns all verified
// backups of the cluster's present core.
func exportsThatLatestMayMean(tx store.Tx, req model.Request, cluster string) (exports []runs.Backup, err error) {
	last, exists, err := runs.LastBackup(tx, cluster)
	if err != nil || !exists {
		return nil, err
	}
	if !req.Has(model.FlagBefore) {
		return []runs.Backup{last}, nil
	}

	all, err := runs.Backups(tx, cluster)
	if err != nil {
		return nil, err
	}
	for _, b := range all {
		if b.Whole() && b.Good() && runs.SameCore(b.Core, last.Core) {
			exports = append(exports, b)
		}
	}
	return exports, nil
}

// addBackupsAtPath adds to a history the records of the archive that an import found at a path. sum is the SHA-256 of that archive,
// or "" if no archive was read. It refuses an archive that belongs only to other clusters, which the requester doesn't operate.
func (p *Planner) addBackupsAtPath(ctx context.Context, r runs.Run, sum string, h *model.History) error {
	if sum == "" {
		return nil
	}

	var records []runs.Backup
	err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		records, err = runs.BackupsOf(tx, sum)
		return err
	})
	if err != nil {
		return err
	}

	anyAllowed := false
	anyForbidden := false
	for _, b := range records {
		isAllowed := b.Cluster == r.Request.Cluster
		if !isAllowed {
			if isAllowed, err = p.Rights.May(ctx, r.By, reply.Operator, b.Cluster, access.Fresh); err != nil {
				return p.Rights.LookupFailed(r.By, err)
			}
		}

		if !isAllowed {
			// A cluster that the config lacks forbids nothing, because it may have been renamed.
			_, isConfigured := p.Config.Cluster(b.Cluster)
			anyForbidden = anyForbidden || isConfigured
			continue
		}

		anyAllowed = true
		if !slices.ContainsFunc(h.Archives, func(a backups.Archive) bool { return a.Run == b.Run }) {
			h.Archives = append(h.Archives, b)
		}
	}

	if anyForbidden && !anyAllowed {
		return &model.Refusal{Text: r.Request.Arg(0) + " is a backup of another cluster, and you aren't an operator there",
			Next: model.Advise("Ask one of its operators to run the import.")}
	}
	return nil
}

// checkImportRights refuses an import from the core node of another ALS cluster, unless the requester operates that cluster.
// That node contains the same data as the cluster's backups.
func (p *Planner) checkImportRights(ctx context.Context, op model.Operation, r runs.Run) error {
	host := op.OldCore(r.Request)
	// An empty host means that the request doesn't import from a running core node.
	if host == "" {
		return nil
	}

	for _, c := range p.Config.Clusters {
		if !reach.BelongsTo(c, host) {
			continue
		}

		isOperator, err := p.Rights.May(ctx, r.By, reply.Operator, c.Name, access.Fresh)
		if err != nil {
			return p.Rights.LookupFailed(r.By, err)
		}
		if !isOperator {
			return &model.Refusal{Text: "you aren't an operator of the cluster to which " + host + " belongs",
				Next: model.Advise("Ask one of its operators to run the import.")}
		}
	}

	return nil
}

// recordArchives records what a plan's checks found out about backup files, such as that one is missing. If the operation needs the
// last verified backup, it checks that the backup still exists, and otherwise falls back to an earlier backup.
func (p *Planner) recordArchives(ctx context.Context, op model.Operation, r runs.Run, seen model.Results, cluster *model.Cluster) error {
	updated, changed := backup.WithReadings(r.Request, *cluster, seen)
	if !op.Relies { // The operation doesn't need the last verified backup.
		return p.recordBackups(ctx, cluster, changed)
	}

	seen, err := p.Prober.Probe(ctx, updated, archives.BackupProbes(updated))
	if err != nil {
		return err
	}

	var knownCopies []backups.Copy
	for _, a := range cluster.History.Archives {
		knownCopies = append(knownCopies, a.Copies...)
	}

	var lost []backups.Archive
	*cluster, lost = archives.FindBackup(updated, seen, func(c backups.Copy) backups.Copy {
		probed, _ := copies.Probe(ctx, p.Config, c, knownCopies) // Housekeeping reports why a copy is unreachable.
		return probed
	})

	return p.recordBackups(ctx, cluster, append(changed, lost...))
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

		if err := p.findMissingBackups(ctx, op, r, c); err != nil {
			return err
		}
	}

	return nil
}

// findMissingBackups searches the nodes of the cluster c for backups that are recorded as missing and that a run may use.
// It records what it finds. It skips another cluster than the run's, unless the requester operates that cluster.
func (p *Planner) findMissingBackups(ctx context.Context, op model.Operation, r runs.Run, c config.Cluster) error {
	isOwnCluster := c.Name == r.Request.Cluster
	cluster := model.Cluster{Name: c.Name, Host: reach.CoreHost(c), BackupDir: c.Backup.Directory, Asked: r.Asked,
		Now: time.Now().UTC().Round(0)}

	err := p.Store.View(ctx, func(tx store.Tx) error {
		missing, err := runs.MissingBackups(tx, c.Name)
		if err != nil {
			return err
		}

		for _, b := range missing {
			mayBeUsed := isOwnCluster || mayUseLatestBackup(op, r.Request, c.Name) || slices.Contains(r.Request.Args, b.Run)
			if mayBeUsed {
				cluster.History.Archives = append(cluster.History.Archives, b)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}

	if !isOwnCluster && len(cluster.History.Archives) > 0 { // An error of the search could reveal a hidden cluster.
		isOperator, err := p.Rights.May(ctx, r.By, reply.Operator, c.Name, access.Fresh)
		if err != nil {
			return p.Rights.LookupFailed(r.By, err)
		}
		if !isOperator {
			return nil
		}
	}

	seen, err := p.Prober.Probe(ctx, cluster, archives.ProbeAll(cluster))
	if err != nil {
		return err
	}

	_, changed := backup.WithReadings(model.Request{}, cluster, seen)
	return p.recordBackups(ctx, &cluster, changed)
}

// recordBackups stores the new state of the backups that were found changed on a cluster, for example missing or back again.
func (p *Planner) recordBackups(ctx context.Context, cluster *model.Cluster, changed []backups.Archive) error {
	if len(changed) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	return p.Store.Update(ctx, func(tx store.Tx) error { return runs.RecordBackupReadings(tx, cluster.Name, changed, cluster.Now) })
}

// nightlyOperations lists the operations of each night's backup. Their verdicts read only the backups that their plans name. If their
// runs also kept the records of all other backups, those would fill half of the store.
var nightlyOperations = []string{archives.TakeSources, backup.Fetch.Name, backup.Prune.Name, stacks.Update.Name}

// keepBackupsForVerdict keeps a run's record small. The cluster's history is stored with the run, so it is reduced to the backups that
// are needed to judge the run's outcome (the verdict). If a step produces a file, the records of earlier files are added.
func (p *Planner) keepBackupsForVerdict(ctx context.Context, op model.Operation, req model.Request, c *model.Cluster,
	plan model.Plan) (err error) {
	usesHostBackups := c.IsHosts() && op.Archives
	if usesHostBackups && op.Name != backup.List.Name {
		withSimilar := !slices.Contains(nightlyOperations, op.Name)
		c.History.Archives = archives.NeededForVerdict(req, *c, plan, withSimilar)
	}

	if slices.ContainsFunc(plan.Steps, func(s model.Step) bool { return s.Produces != "" }) {
		c.History.Files, err = p.Ledger.Files(ctx, req)
	}
	return err
}
