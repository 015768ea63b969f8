package planner

import (
	"cmp"
	"context"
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

// patchSchedule returns the schedule that patches a cluster. The result is cached, because the search parses all schedules of the
// cluster, which is too slow to repeat for each run.
func (p *Planner) patchSchedule(c config.Cluster) configured.Schedule {
	findOnce := sync.OnceValue(func() configured.Schedule { return configured.PatchSchedule(p.Config, c) })
	cached, _ := p.patchSchedules.LoadOrStore(c.Name, findOnce)
	find := cached.(func() configured.Schedule)
	return find()
}

// clusterOf returns what the config and the store know of a run's cluster. With an error, it returns what it had read until then.
func (p *Planner) clusterOf(ctx context.Context, op model.Operation, r runs.Run) (cluster model.Cluster, err error) {
	c, ok := p.Config.Cluster(r.Request.Cluster)
	if !ok {
		return cluster, &model.Refusal{Text: fmt.Sprintf("Cluster @%s is no longer in alsbot's config", r.Request.Cluster),
			Next: model.Advise("To see the clusters, type %s", model.Typed("clusters"))}
	}
	if err := RequireOperation(op, c); err != nil {
		return cluster, err
	}

	cluster = p.clusterFromConfig(op, r, c)
	if cluster.Socket, err = filepath.Abs(p.Config.Admin.Socket); err != nil {
		return cluster, fmt.Errorf("finding the socket %s: %w", p.Config.Admin.Socket, err)
	}
	if cluster.Core, err = clusteridentity.RecordCore(ctx, p.Store, c); err != nil {
		return cluster, err
	}
	if err := p.AddStage(ctx, r, &cluster); err != nil {
		return cluster, err
	}
	// With --like, the request repeats what an earlier run installed and verified.
	if cluster.Like, err = p.Promotions().Proof(ctx, r); err != nil {
		return cluster, err
	}
	if cluster.Covered, err = p.coveredNodes(ctx, r, c); err != nil {
		return cluster, err
	}

	if op.Agent { // The operation needs the settings of New Relic's agent.
		cluster.Agent = agentSettings(p.Config.Monitoring.NewRelic)
	}

	if op.Archives || op.Images {
		cluster.Sources = configured.Sources(c)
		cluster.IsStaging = c.IsHosts() && configured.IsStaging(p.Config, c)
	}
	if op.Archives {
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
	if err := p.addHistory(ctx, op, r, c, &cluster); err != nil {
		return cluster, err
	}
	addForeignDrains(op, &cluster)

	if op.AnyCluster { // The request may name a backup of another cluster.
		if err := p.addOrigins(ctx, op, r, &cluster); err != nil {
			return cluster, err
		}
		if err := p.addForeignBackups(ctx, op, r, &cluster.History); err != nil {
			return cluster, err
		}
		if err := p.checkImportRights(ctx, op, r); err != nil {
			return cluster, err
		}
	}

	cluster.Busy, err = p.holder(ctx, r)
	return cluster, err
}

// clusterFromConfig returns a run's cluster with the settings that every operation needs. It doesn't read the store.
func (p *Planner) clusterFromConfig(op model.Operation, r runs.Run, c config.Cluster) model.Cluster {
	cluster := model.Cluster{
		Name:          c.Name,
		Host:          reach.CoreHost(c),
		Kato:          c.Kato,
		BackupDir:     c.Backup.Directory,
		Config:        p.Config.Path,
		Run:           r.ID,
		Asked:         r.Asked,
		Now:           time.Now().UTC().Round(0),
		Starts:        expectedStart(r),
		Generation:    reach.ConfiguredGeneration(c),
		Keep:          backups.Keep(c.Backup.Keep),
		MaxAge:        c.Backup.MaxAge,
		MaxSize:       int64(c.Backup.MaxSize),
		KeepOnHost:    p.Config.KeepOnHostNow(c),
		Scratch:       policy.IsScratch(p.Config, c.Name),
		Scheduled:     r.By.Source == runs.FromSchedule,
		Zone:          c.Zone,
		Band:          c.Backup.Band,
		Kind:          configured.Kind(c),
		Nodes:         reach.Hosts(c),
		Roll:          rollOf(p.Config, c),
		OS:            clusteridentity.OSOf(p.Config, c),
		OwnBootID:     ownhost.BootID(),
		SystemdBootID: ownhost.SystemdBootID(),
		Unattended:    r.Sequence != nil && r.Sequence.Unattended,
		SelfReboot:    configured.SelfReboot(p.Config, c),
		PatchedBy:     p.scheduleToOffer(op, r, c),
	}

	if c.IsHosts() {
		cluster.Kato = ""
	}
	if c.IsHosts() && op.NeedsSources { // A cluster without sources needs the directory too, to restore another cluster's backup.
		cluster.BackupDir = cmp.Or(cluster.BackupDir, config.DefaultSourceDirectory)
	}
	return cluster
}

// scheduleToOffer decides what the answer to a run suggests for installing pending updates. It returns the name of the cluster's patch
// schedule if the answer should point to that schedule, and "" if it may offer the command for patching.
func (p *Planner) scheduleToOffer(op model.Operation, r runs.Run, c config.Cluster) string {
	// On ALS, the schedule installs kato's patches, and kato installs no packages.
	isAboutPackagesOnALS := !c.IsHosts() && op.Family == osupdates.Patch.Family
	if ops.InstallsSoftware(r.Request) || isAboutPackagesOnALS {
		return ""
	}

	// In Slack, an offer is a button. The button must not bypass the schedule's --tested-on.
	patching := p.patchSchedule(c)
	if op.Images {
		patching = configured.UpdateSchedule(p.Config, c)
	}

	choosesHosts := r.Request.Has(model.FlagNode) || r.Request.Has(model.FlagSkip)
	hasButton := r.By.Source == runs.FromSlack && !choosesHosts
	buttonWouldSkipTest := hasButton && patching.Request.Has(model.FlagTestedOn)
	if r.By.Source == runs.FromSchedule || buttonWouldSkipTest {
		return patching.Name
	}
	return ""
}

// addHistory adds to cluster what the store knows of its past: earlier runs, backups and the last change. It also adds the open items,
// which are things left to do on hosts, such as a pending reboot.
func (p *Planner) addHistory(ctx context.Context, op model.Operation, r runs.Run, c config.Cluster, cluster *model.Cluster) (err error) {
	if cluster.History, err = p.Ledger.History(ctx, r.Request, op.Archives, op.Earlier); err != nil {
		return err
	}

	followup.Narrow(r, cluster)

	// An archive of an unknown cluster doesn't count as foreign, because it may be this cluster's, under a former name.
	cluster.History.Foreign = slices.DeleteFunc(cluster.History.Foreign, func(a backups.Archive) bool {
		owner, isConfigured := p.Config.Cluster(a.Cluster)
		return !isConfigured || owner.Name == c.Name
	})

	return p.Store.View(ctx, func(tx store.Tx) (err error) {
		if cluster.History.Open, err = report.OpenItems(tx, p.Config, c); err != nil {
			return err
		}
		// Unprotected contains the hosts whose backup failed earlier in the same night. A disruptive run leaves them out.
		if cluster.Unprotected, err = p.Queues.Unprotected(tx, r); err != nil {
			return err
		}
		if cluster.Changed, err = runs.LastChange(tx, c.Name); err != nil {
			return err
		}
		if err := noteAcceptedLosses(tx, r.Request, cluster.History.Archives); err != nil {
			return err
		}
		return runs.AddContinued(tx, r, &cluster.History)
	})
}

// addForeignDrains lists in c.ForeignDrains the runs of other clusters that left one of c's hosts drained, if op can't undo that drain.
// This happens when two clusters list the same machine, and have different steps to take it out of service.
func addForeignDrains(op model.Operation, c *model.Cluster) {
	for _, item := range c.History.Open {
		// Once the cluster that drained a host no longer lists the host, `undrain` in any cluster puts the host back.
		mayPutBack := item.Abandoned && op.Name == undrain.Undrain.Name
		if !item.Foreign || mayPutBack {
			continue
		}
		if !slices.Contains(c.ForeignDrains, item.Run) {
			c.ForeignDrains = append(c.ForeignDrains, item.Run)
		}
	}
}

// destinations returns each location to which a cluster's backups are copied, with its free space. A location is Undecided, and gets
// no copies, until the config chooses whether to encrypt them.
func (p *Planner) destinations(ctx context.Context, c config.Cluster) (locations []model.CopyLocation, err error) {
	var closed []string
	err = p.Store.View(ctx, func(tx store.Tx) (err error) {
		closed, err = plainfiles.ClosedToCopies(tx, p.Config, c)
		return err
	})
	if err != nil {
		return nil, err
	}

	for _, dir := range c.Backup.Fetch {
		location := offsite.FreeSpace(ctx, p.Config, dir)
		location.Undecided = slices.Contains(closed, dir)
		locations = append(locations, location)
	}
	return locations, nil
}

// Promotions returns the finder that looks up which patches other clusters have installed and tested.
func (p *Planner) Promotions() promotion.Finder {
	return promotion.Finder{Config: p.Config, Store: p.Store, Rights: p.Rights, Commands: p.Commands}
}

// expectedStart returns when a run is expected to start. The name of the run's backup archive contains that time.
// A run that waited is planned again before it starts, so its last plan contains the true time.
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
// A run that is queued behind the holder waits, and is planned again at its turn.
func (p *Planner) holder(ctx context.Context, r runs.Run) (id string, err error) {
	err = p.Store.View(ctx, func(tx store.Tx) error {
		id, err = runs.Holder(tx, runs.QueueOf(r.Request), r.ID)
		return err
	})
	return id, err
}

// agentSettings returns the config's settings for New Relic's agent, without the license key itself.
func agentSettings(settings config.NewRelic) model.Agent {
	return model.Agent{
		Key:     settings.LicenseKey != "",
		Package: settings.Package,
		Source:  settings.Source,
		Install: settings.Install,
		Config:  settings.ConfigFile,
		Start:   settings.Start,
		Process: settings.Process,
	}
}
