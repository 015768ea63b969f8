package jobs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/backups"
	"alsbot/config"
	"alsbot/copies"
	"alsbot/jobs/reply"
	"alsbot/runs"
	"alsbot/store"
)

// clusterOf returns what the config and the store know of a run's cluster.
func (p *planner) clusterOf(ctx context.Context, op als.Operation, r runs.Run) (cluster als.Cluster, err error) {
	c, ok := p.cfg.Cluster(r.Request.Cluster)
	if !ok {
		return cluster, &als.Refusal{Text: fmt.Sprintf("Cluster @%s is no longer in alsbot's config", r.Request.Cluster),
			Next: als.Advise("To see the clusters, type %s", als.Typed("clusters"))}
	}
	cluster = als.Cluster{
		Name: c.Name, Host: coreHost(c), Kato: c.Kato, BackupDir: c.Backup.Directory, Config: p.cfg.Path, Run: r.ID, Asked: r.Asked,
		Now: time.Now().UTC().Round(0), Starts: expectedStart(r),
		Generation: configured(c), Keep: backups.Keep(c.Backup.Keep), MaxAge: c.Backup.MaxAge, MaxSize: int64(c.Backup.MaxSize),
		Scratch: isScratch(p.cfg, c.Name), Scheduled: r.By.Source == runs.FromSchedule, Zone: c.Zone, Band: c.Backup.Band,
	}
	if cluster.Socket, err = filepath.Abs(p.cfg.Admin.Socket); err != nil {
		return cluster, fmt.Errorf("finding the socket %s: %w", p.cfg.Admin.Socket, err)
	}
	if cluster.Core, err = KnowCore(ctx, p.st, c); err != nil {
		return cluster, err
	}
	if op.Agent {
		cluster.Agent = agent(p.cfg.Monitoring.NewRelic)
	}
	if op.Archives {
		cluster.Recipients = c.Backup.AgeRecipients
		for _, dir := range c.Backup.Fetch {
			cluster.CopyTo = append(cluster.CopyTo, p.copyHost(dir))
		}
	}
	if err := p.findMissing(ctx, op, r); err != nil {
		return cluster, err
	}
	if cluster.History, err = p.ledger.History(ctx, r.Request, op.Archives, op.Earlier); err != nil {
		return cluster, err
	}
	cluster.History.Foreign = slices.DeleteFunc(cluster.History.Foreign, func(a backups.Archive) bool { // its cluster may be this one
		of, known := p.cfg.Cluster(a.Cluster)
		return !known || of.Name == c.Name
	})
	if err := p.st.View(ctx, func(tx store.Tx) (err error) {
		cluster.Changed, err = runs.LastChange(tx, c.Name)
		return err
	}); err != nil {
		return cluster, err
	}
	if op.AnyCluster {
		if err := errors.Join(p.elsewhere(ctx, op, r, &cluster.History), p.mayImport(ctx, op, r)); err != nil {
			return cluster, err
		}
	}
	cluster.Busy, err = p.holder(ctx, r)
	return cluster, err
}

// expectedStart returns the time by which a run's plan names an archive. A run that has waited is planned again before it
// starts, so its last plan has the true time.
func expectedStart(r runs.Run) time.Time {
	start := time.Now().UTC().Round(0)
	switch {
	case r.State == runs.Running: // its hooks have been given the name
		return r.Cluster.Starts
	case r.Plan == nil && r.ID == previewID(r.By, r.Asked): // a form's preview and the request that it becomes have the same plan
		start = r.Asked
	}
	if r.At.After(start) {
		return r.At
	}
	return start
}

// elsewhere adds the backup of another cluster that a request names, and for a
// rehearsal the last good one of each, if the person is an operator there too.
// To others they do not exist.
func (p *planner) elsewhere(ctx context.Context, op als.Operation, r runs.Run, h *als.History) error {
	var found []runs.Backup
	if err := p.st.View(ctx, func(tx store.Tx) (err error) {
		found, err = runs.BackupsElsewhere(tx, r.Request.Cluster, r.Request.Args)
		for _, c := range p.cfg.Clusters {
			if !op.Scratch || c.Name == r.Request.Cluster || err != nil {
				continue
			}
			last, ok, bad := runs.LastBackup(tx, c.Name)
			if last.Members = nil; ok && !slices.Contains(r.Request.Args, last.Run) {
				found = append(found, last)
			}
			err = bad
		}
		return err
	}); err != nil {
		return err
	}
	for _, b := range found {
		ok, err := p.rights.may(ctx, r.By, reply.Operator, b.Cluster, Fresh)
		if err != nil {
			return p.rights.unknown(r.By, err)
		}
		if ok {
			h.Archives = append(h.Archives, b)
		}
	}
	return nil
}

// ofPath adds what is on record of the archive that an import has found at a path. That of
// another cluster is refused to a person who is no operator there, as it is by its ID.
func (p *planner) ofPath(ctx context.Context, r runs.Run, sum string, h *als.History) error {
	if sum == "" {
		return nil
	}
	var found []runs.Backup
	if err := p.st.View(ctx, func(tx store.Tx) (err error) { found, err = runs.BackupsOf(tx, sum); return err }); err != nil {
		return err
	}
	own, foreign := false, false
	for _, b := range found {
		ok := b.Cluster == r.Request.Cluster
		if !ok {
			var err error
			if ok, err = p.rights.may(ctx, r.By, reply.Operator, b.Cluster, Fresh); err != nil {
				return p.rights.unknown(r.By, err)
			}
		}
		_, known := p.cfg.Cluster(b.Cluster) // one that isn't may have got another name
		own, foreign = own || ok, foreign || known && !ok
		if ok && !slices.ContainsFunc(h.Archives, func(a backups.Archive) bool { return a.Run == b.Run }) {
			h.Archives = append(h.Archives, b)
		}
	}
	if foreign && !own {
		return &als.Refusal{Text: r.Request.Arg(0) + " is a backup of another cluster, and you aren't an operator there",
			Next: als.Advise("Ask one of its operators to run the import.")}
	}
	return nil
}

// mayImport refuses the host name of another cluster's core to a person who is no operator
// there: its data is the same as in a backup.
func (p *planner) mayImport(ctx context.Context, op als.Operation, r runs.Run) error {
	host := op.OldCore(r.Request)
	if host == "" {
		return nil
	}
	for _, c := range p.cfg.Clusters {
		if !owns(c, host) {
			continue
		}
		ok, err := p.rights.may(ctx, r.By, reply.Operator, c.Name, Fresh)
		if err != nil {
			return p.rights.unknown(r.By, err)
		}
		if !ok {
			return &als.Refusal{Text: "you aren't an operator of the cluster to which " + host + " belongs",
				Next: als.Advise("Ask one of its operators to run the import.")}
		}
	}
	return nil
}

// configured returns the generation that the config names, "" for auto.
func configured(c config.Cluster) als.Generation {
	if c.Generation == "auto" {
		return ""
	}
	return als.Generation(c.Generation)
}

// check runs the operation's checks.
func (p *planner) check(ctx context.Context, op als.Operation, r runs.Run, cluster *als.Cluster) (als.Results, error) {
	if op.Checks == nil {
		return nil, nil
	}
	checks, err := op.Checks(r.Request, *cluster)
	if err != nil {
		return nil, err
	}
	if r.Effect == als.Restart {
		checks = als.ProbesOldCode(*cluster, checks)
	}
	seen, err := p.prober.Probe(ctx, *cluster, checks)
	if err == nil {
		err = p.ofPath(ctx, r, als.ReadAtPath(r.Request, seen), &cluster.History)
	}
	if err != nil || cluster.Busy != "" {
		return seen, err
	}
	cluster.Busy, err = p.holder(ctx, r) // a run may have begun during the checks
	return seen, err
}

// recordArchives records what the checks have found of archives. Where an operation relies on the last
// verified backup, it looks whether that is still somewhere: else, one before it takes its place.
func (p *planner) recordArchives(ctx context.Context, op als.Operation, r runs.Run, seen als.Results, cluster *als.Cluster) error {
	now, news := als.WithReadings(r.Request, *cluster, seen)
	if !op.Relies {
		return p.recordBackups(ctx, cluster, news)
	}
	seen, err := p.prober.Probe(ctx, now, als.BackupProbes(now))
	if err != nil {
		return err
	}
	var all []backups.Copy
	for _, a := range cluster.History.Archives {
		all = append(all, a.Copies...)
	}
	var lost []backups.Archive
	*cluster, lost = als.FindBackup(now, seen, func(c backups.Copy) backups.Copy {
		found, _ := copies.Probe(ctx, p.cfg, c, all) // why it is away, upkeep says
		return found
	})
	return p.recordBackups(ctx, cluster, append(news, lost...))
}

// findMissing looks for the backups that were missing and that a request may use: someone may
// have moved them back, or mounted their filesystem again.
func (p *planner) findMissing(ctx context.Context, op als.Operation, r runs.Run) error {
	if !op.Archives {
		return nil
	}
	for _, c := range p.cfg.Clusters {
		if c.Name != r.Request.Cluster && !op.AnyCluster {
			continue
		}
		cluster := als.Cluster{Name: c.Name, Host: coreHost(c), BackupDir: c.Backup.Directory, Asked: r.Asked, Now: time.Now().UTC().Round(0)}
		if err := p.st.View(ctx, func(tx store.Tx) error {
			all, err := runs.Backups(tx, c.Name)
			cluster.History.Archives = slices.DeleteFunc(all, func(b runs.Backup) bool {
				return b.Seen != backups.Missing || c.Name != r.Request.Cluster && !op.Scratch && !slices.Contains(r.Request.Args, b.Run)
			})
			return err
		}); err != nil {
			return err
		}
		seen, err := p.prober.Probe(ctx, cluster, als.ArchiveProbes(cluster))
		if err != nil {
			return err
		}
		_, news := als.WithReadings(als.Request{}, cluster, seen)
		if err := p.recordBackups(ctx, &cluster, news); err != nil {
			return err
		}
	}
	return nil
}

func (p *planner) recordBackups(ctx context.Context, cluster *als.Cluster, news []backups.Archive) error {
	if len(news) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	return p.st.Update(ctx, func(tx store.Tx) error { return runs.RecordBackupReadings(tx, cluster.Name, news, cluster.Now) })
}

// holder returns the other run of the same queue that is at work on the cluster,
// or may be; "" if none. What comes after it waits, and is planned again then.
func (p *planner) holder(ctx context.Context, r runs.Run) (id string, err error) {
	err = p.st.View(ctx, func(tx store.Tx) error {
		id, err = runs.Holder(tx, runs.QueueOf(r.Request), r.ID)
		return err
	})
	return id, err
}

// agent returns what the config says of New Relic, without the key itself.
func agent(n config.NewRelic) als.Agent {
	return als.Agent{Key: n.LicenseKey != "", Package: n.Package, Source: n.Source, Install: n.Install, Config: n.ConfigFile, Start: n.Start,
		Process: n.Process}
}

// diskLimit is how long a disk of this host may take to answer.
const diskLimit = 5 * time.Second

// copyHost returns what is known of a directory for copies of archives: nothing if its disk
// doesn't answer, as that of a server that is away.
func (p *planner) copyHost(dir string) als.Host {
	select {
	case r := <-p.disks.DoChan(dir, func() (any, error) { return lookAtCopies(dir), nil }):
		return r.Val.(als.Host)
	case <-time.After(diskLimit):
		return als.Host{Dir: dir, Free: -1, Silent: true}
	}
}

func lookAtCopies(dir string) als.Host {
	h := als.Host{Dir: dir, Free: copies.Free(dir), Point: copies.Point(dir)}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return h // the fetch says what is wrong with it
	}
	for _, entry := range entries {
		whole, ok := copies.PartOf(entry.Name())
		info, err := entry.Info()
		if ok && err == nil && info.Mode().IsRegular() {
			if h.Parts == nil {
				h.Parts = map[string]int64{}
			}
			h.Parts[whole] = info.Size()
		}
	}
	return h
}
