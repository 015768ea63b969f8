package housekeeping

import (
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/notify/alert"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/records/plainfiles"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/store"
)

// This file starts the runs that catch up on missing copies. A cluster has one such run at a time, and each success leads to the next.

// wakeCopyCatchUp makes catchUpCopies search for missing copies soon. It doesn't block.
func (hk *Housekeeper) wakeCopyCatchUp() {
	select {
	case hk.copiesChanged <- struct{}{}:
	default: // A search is already due.
	}
}

// catchUpCopies works whenever it is woken, until ctx ends. It starts the runs that make missing copies of backups. It also applies
// backup.keep_on_host, which removes backups from their hosts once they are copied.
func (hk *Housekeeper) catchUpCopies(ctx context.Context) {
	complete := map[string]string{}
	for {
		select {
		case <-ctx.Done():
			return
		case <-hk.copiesChanged:
		}

		for _, c := range hk.cfg.Clusters {
			if len(c.Backup.Fetch) > 0 {
				hk.logUnlessDone(ctx, "making up missing copies of @"+c.Name, hk.catchUpNext(ctx, c, complete))
				hk.logUnlessDone(ctx, "applying keep_on_host to @"+c.Name, hk.offload(ctx, c))
			}
		}
	}
}

// catchUpNext starts a cluster's next run that makes missing copies of backups. If none can start, it brings the alert about copies up to
// date. complete remembers the clusters that lacked no copy last time. A gap is a set of backups that one run copies to one location.
func (hk *Housekeeper) catchUpNext(ctx context.Context, c config.Cluster, complete map[string]string) error {
	var records []runs.Backup
	var due map[string][]followup.Gap
	err := hk.st.View(ctx, func(tx store.Tx) (err error) {
		records, due, err = hk.dueMissingCopies(tx, c, complete)
		return err
	})
	if err != nil {
		return err
	}

	var gap followup.Gap
	for _, where := range c.Backup.Fetch {
		if len(due[where]) == 0 {
			continue
		}

		if gap, err = hk.firstCopyableGap(ctx, c, records, where, due[where]); err != nil {
			hk.log.Debug("missing copies have to wait", "cluster", c.Name, "location", where, "reason", err)
		}
		if len(gap.Files) > 0 {
			break
		}
	}

	runID := ""
	err = hk.st.Update(ctx, func(tx store.Tx) (err error) {
		if len(gap.Files) > 0 {
			if runID, err = gap.Create(tx, c.Name); err != nil || runID != "" {
				return err
			}
		}

		openAlert, err := alert.OpenAbout(tx, c.Name, subjectOfCopies)
		if err != nil || openAlert == nil {
			return err
		}
		return hk.updateAlerts(tx, c, alert.Pass{})
	})
	if err != nil {
		return err
	}

	if runID != "" {
		hk.engine.Kick(runID)
	}
	return nil
}

// dueMissingCopies returns the records of a cluster's backups and, by location, the missing copies that are due for another try.
// complete contains, by cluster, the digest of records that lack no copy, and this function updates it. While the digest is unchanged,
// it returns nothing, so that the records aren't decoded each hour.
func (hk *Housekeeper) dueMissingCopies(tx store.Tx, c config.Cluster, complete map[string]string) (records []runs.Backup,
	due map[string][]followup.Gap, err error) {
	digest, err := backupstore.Digest(tx, c.Name)
	if err != nil || digest == complete[c.Name] {
		return nil, nil, err
	}

	closed, err := plainfiles.ClosedToCopies(tx, hk.cfg, c)
	if err != nil {
		return nil, nil, err
	}

	delete(complete, c.Name)
	if records, err = runs.Backups(tx, c.Name); err != nil {
		return nil, nil, err
	}

	due = map[string][]followup.Gap{}
	lacksCopies := false
	for _, where := range c.Backup.Fetch {
		// This location gets no copies until somebody decides whether they are encrypted.
		if slices.Contains(closed, where) {
			continue
		}

		gaps, err := followup.Gaps(tx, c, records, where, time.Now())
		if err != nil {
			return nil, nil, err
		}
		lacksCopies = lacksCopies || len(gaps) > 0
		due[where] = followup.Due(gaps, time.Now())
	}

	if !lacksCopies {
		complete[c.Name] = digest
	}
	return records, due, nil
}

// firstCopyableGap selects backups that can be copied now to a location which lacks them. Each gap is a set of such backups for one run.
// The result is the first gap with files that are still on their nodes and fit into the location, and contains only those files.
// It is empty if no gap qualifies. records contains all backups of the cluster.
// Asking the nodes and the location first keeps an outage from filling the store with failed runs.
func (hk *Housekeeper) firstCopyableGap(ctx context.Context, c config.Cluster, records []runs.Backup, where string,
	gaps []followup.Gap) (followup.Gap, error) {
	location, err := hk.tryLocation(ctx, where)
	if err != nil {
		return followup.Gap{}, err
	}

	var silentNodes []string
	var errs []error // The next gap may be on other nodes, so it still gets its try.
	for _, gap := range gaps {
		// Maker is the run that made the backups.
		cluster := gap.Maker.Cluster
		cluster.Name = c.Name
		cluster.History.Archives = records

		files := slices.DeleteFunc(gap.Files, func(file runs.Backup) bool { return slices.Contains(silentNodes, file.Node) })
		files = backup.Fitting(cluster, files, location)

		results, err := hk.prober.Probe(ctx, cluster, archives.Probes(cluster, archives.ListID, files))
		errs = append(errs, err)
		for _, result := range results {
			if !result.OK() {
				silentNodes = append(silentNodes, result.Node)
			}
		}

		states := archives.States(results, archives.ListID, files)
		gap.Files = nil
		for _, file := range files {
			if archives.IsPresent(states[file.Run]) {
				gap.Files = append(gap.Files, file)
			}
		}
		if len(gap.Files) > 0 {
			return gap, nil
		}
	}

	return followup.Gap{}, errors.Join(errs...)
}

// locationLimit is how long a location may take for its test.
const locationLimit = time.Minute

// tryLocation tests that a location can be written to, and returns its free space.
func (hk *Housekeeper) tryLocation(ctx context.Context, where string) (model.CopyLocation, error) {
	ctx, cancel := context.WithTimeout(ctx, locationLimit)
	defer cancel()

	location, err := offsite.Open(hk.cfg, where)
	if err != nil {
		return model.CopyLocation{}, err
	}
	if err := location.TryWriting(ctx); err != nil {
		return model.CopyLocation{}, err
	}
	return offsite.FreeSpace(ctx, hk.cfg, where), nil
}
