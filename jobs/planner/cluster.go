package planner

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/health/report"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/undrain"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/plainfiles"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/jobs/clusteridentity"
	"alsbot/jobs/policy"
	"alsbot/jobs/promotion"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// patchSchedule returns the schedule that patches a cluster. Finding it parses all schedules of the cluster, which mustn't happen for
// each of their runs.
func (p *Planner) patchSchedule(c config.Cluster) configured.Schedule {
	find, _ := p.patchSchedules.LoadOrStore(c.Name, sync.OnceValue(func() configured.Schedule { return configured.PatchSchedule(p.Config, c) }))
	return find.(func() configured.Schedule)()
}

// clusterOf returns what the config and the store know of a run's cluster.
func (p *Planner) clusterOf(ctx context.Context, op model.Operation, r runs.Run) (cluster model.Cluster, err error) {
	c, ok := p.Config.Cluster(r.Request.Cluster)
	if !ok {
		return cluster, &model.Refusal{Text: fmt.Sprintf("Cluster @%s is no longer in alsbot's config", r.Request.Cluster),
			Next: model.Advise("To see the clusters, type %s", model.Typed("clusters"))}
	}
	if err := RequireOperation(op, c); err != nil {
		return cluster, err
	}

	cluster = model.Cluster{
		Name: c.Name, Host: reach.CoreHost(c), Kato: c.Kato, BackupDir: c.Backup.Directory, Config: p.Config.Path, Run: r.ID,
		Asked: r.Asked,
		Now:   time.Now().UTC().Round(0), Starts: expectedStart(r),
		Generation: reach.ConfiguredGeneration(c), Keep: backups.Keep(c.Backup.Keep), MaxAge: c.Backup.MaxAge,
		MaxSize: int64(c.Backup.MaxSize), KeepOnHost: p.Config.KeepOnHostNow(c),
		Scratch: policy.IsScratch(p.Config, c.Name), Scheduled: r.By.Source == runs.FromSchedule, Zone: c.Zone, Band: c.Backup.Band,
		Kind: configured.Kind(c), Nodes: reach.Hosts(c), Roll: rollOf(p.Config, c), OS: clusteridentity.OSOf(p.Config, c),
		OwnBootID: ownhost.BootID(), SystemdBootID: ownhost.SystemdBootID(),
		Unattended: r.Sequence != nil && r.Sequence.Unattended,
	}
	cluster.SelfReboot = configured.SelfReboot(p.Config, c)
	if c.IsHosts() {
		cluster.Kato = ""
	}

	// In Slack, an offer is a button, which mustn't lead around a test.
	s := p.patchSchedule(c)
	hasButton := r.By.Source == runs.FromSlack && !r.Request.Has(model.FlagNode) && !r.Request.Has(model.FlagSkip)
	readsItsWork := !ops.InstallsSoftware(r.Request) && (c.IsHosts() || op.Family != osupdates.Patch.Family) // kato installs no packages.
	if readsItsWork && (cluster.Scheduled || hasButton && s.Request.Has(model.FlagTestedOn)) {
		cluster.PatchedBy = s.Name
	}

	if cluster.Socket, err = filepath.Abs(p.Config.Admin.Socket); err != nil {
		return cluster, fmt.Errorf("finding the socket %s: %w", p.Config.Admin.Socket, err)
	}
	if cluster.Core, err = clusteridentity.RecordCore(ctx, p.Store, c); err != nil {
		return cluster, err
	}
	if err := p.AddStage(ctx, r, &cluster); err != nil {
		return cluster, err
	}
	if cluster.Like, err = p.Promotions().Proof(ctx, r); err != nil {
		return cluster, err
	}
	if cluster.Covered, err = p.covered(ctx, r, c); err != nil {
		return cluster, err
	}

	if op.Agent { // The operation needs the settings of New Relic's agent.
		cluster.Agent = agent(p.Config.Monitoring.NewRelic)
	}

	if op.Archives {
		cluster.Sources = configured.Sources(c)
		cluster.Ignore, cluster.MaxPause = c.Backup.Ignore, c.Backup.MaxPause
		cluster.Recipients = c.Backup.AgeRecipients
		cluster.Secrets = configured.Secrets(p.Config)
		if cluster.CopyTo, err = p.destinations(ctx, c); err != nil {
			return cluster, err
		}
	}

	if err := p.findMissing(ctx, op, r); err != nil {
		return cluster, err
	}
	if cluster.History, err = p.Ledger.History(ctx, r.Request, op.Archives, op.Earlier); err != nil {
		return cluster, err
	}

	followup.Narrow(r, &cluster)
	// An archive of an unknown cluster may be this cluster's, under a former name.
	cluster.History.Foreign = slices.DeleteFunc(cluster.History.Foreign, func(a backups.Archive) bool {
		of, known := p.Config.Cluster(a.Cluster)
		return !known || of.Name == c.Name
	})
	if err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		if cluster.History.Open, err = report.OpenItems(tx, p.Config, c); err != nil {
			return err
		}
		if cluster.Unprotected, err = p.Queues.Unprotected(tx, r); err != nil {
			return err
		}
		cluster.Changed, err = runs.LastChange(tx, c.Name)
		return errors.Join(err, noteAcceptedLosses(tx, r.Request, cluster.History.Archives), runs.AddContinued(tx, r, &cluster.History))
	}); err != nil {
		return cluster, err
	}

	for _, item := range cluster.History.Open {
		// Once the cluster that has drained a host no longer lists it, `undrain` in any cluster puts the host back.
		if item.Foreign && (!item.Abandoned || op.Name != undrain.Undrain.Name) && !slices.Contains(cluster.ForeignDrains, item.Run) {
			cluster.ForeignDrains = append(cluster.ForeignDrains, item.Run)
		}
	}

	if op.AnyCluster { // The request may name a backup of another cluster.
		if err := errors.Join(p.addForeignBackups(ctx, op, r, &cluster.History), p.mayImport(ctx, op, r)); err != nil {
			return cluster, err
		}
	}

	cluster.Busy, err = p.holder(ctx, r)
	return cluster, err
}

// destinations returns the state of each location of a cluster's copies.
func (p *Planner) destinations(ctx context.Context, c config.Cluster) (all []model.CopyLocation, err error) {
	var closed []string
	err = p.Store.View(ctx, func(tx store.Tx) (err error) {
		closed, err = plainfiles.ClosedToCopies(tx, p.Config, c)
		return err
	})
	if err != nil {
		return nil, err
	}

	for _, dir := range c.Backup.Fetch {
		to := offsite.FreeSpace(ctx, p.Config, dir)
		to.Undecided = slices.Contains(closed, dir)
		all = append(all, to)
	}
	return all, nil
}

// Promotions returns the finder of other clusters' patches.
func (p *Planner) Promotions() promotion.Finder {
	return promotion.Finder{Config: p.Config, Store: p.Store, Rights: p.Rights, Commands: p.Commands}
}

// expectedStart returns the time by which a run's plan names an archive. A run that has waited is planned again before it
// starts, so its last plan has the true time.
func expectedStart(r runs.Run) time.Time {
	start := time.Now().UTC().Round(0)
	switch {
	case r.State == runs.Running: // The run's hooks already have the archive's name.
		return r.Cluster.Starts
	case r.Plan == nil && r.ID == PreviewID(r.By, r.Asked): // A preview and its run must get the same plan.
		start = r.Asked
	}

	if at := gate.TimeOf(r); at.After(start) {
		return at
	}
	return start
}

// holder returns the ID of another run in the same queue that is working on the cluster, or may be. It returns "" if there is none.
// A run behind it waits, and is planned again at its turn.
func (p *Planner) holder(ctx context.Context, r runs.Run) (id string, err error) {
	err = p.Store.View(ctx, func(tx store.Tx) error {
		id, err = runs.Holder(tx, runs.QueueOf(r.Request), r.ID)
		return err
	})
	return id, err
}

// agent returns the config's settings for New Relic, without the license key itself.
func agent(n config.NewRelic) model.Agent {
	return model.Agent{Key: n.LicenseKey != "", Package: n.Package, Source: n.Source, Install: n.Install, Config: n.ConfigFile,
		Start:   n.Start,
		Process: n.Process}
}
