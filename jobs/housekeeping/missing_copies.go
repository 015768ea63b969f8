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

// This file starts the runs that make up missing copies. A cluster has one at a time, and each success leads to the next.

func (hk *Housekeeper) findMissingCopies() {
	select {
	case hk.copiesChanged <- struct{}{}:
	default: // A look is already due.
	}
}

// catchUpCopies looks for missing copies whenever it is woken, until ctx ends.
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

// catchUpNext starts a cluster's next make-up run. If none can start, it brings the alert about copies up to date.
// complete has, by cluster, the digest of records that lack no copy, so that those aren't decoded each hour.
func (hk *Housekeeper) catchUpNext(ctx context.Context, c config.Cluster, complete map[string]string) error {
	var all []runs.Backup
	due := map[string][]followup.Gap{}
	bad := hk.st.View(ctx, func(tx store.Tx) error {
		digest, err := backupstore.Digest(tx, c.Name)
		if err != nil || digest == complete[c.Name] {
			return err
		}
		closed, err := plainfiles.ClosedToCopies(tx, hk.cfg, c)
		if err != nil {
			return err
		}

		complete[c.Name] = digest
		all, err = runs.Backups(tx, c.Name)
		for _, where := range c.Backup.Fetch {
			if slices.Contains(closed, where) {
				continue
			}
			gaps, unread := followup.Gaps(tx, c, all, where, time.Now())
			due[where] = followup.Due(gaps, time.Now())
			if err = errors.Join(err, unread); err != nil || len(gaps) > 0 {
				delete(complete, c.Name)
			}
		}
		return err
	})
	if bad != nil {
		return bad
	}
	var gap followup.Gap
	for _, where := range c.Backup.Fetch {
		if len(due[where]) == 0 || len(gap.Files) > 0 {
			continue
		}
		var err error
		if gap, err = hk.firstPossible(ctx, c, all, where, due[where]); err != nil {
			hk.log.Debug("missing copies have to wait", "cluster", c.Name, "location", where, "reason", err)
		}
	}
	id := ""
	bad = hk.st.Update(ctx, func(tx store.Tx) (err error) {
		if len(gap.Files) > 0 {
			id, err = gap.Create(tx, c.Name)
		}
		if id != "" || err != nil {
			return err
		}
		if open, err := alert.OpenAbout(tx, c.Name, subjectOfCopies); open == nil || err != nil {
			return err
		}
		return hk.follow(tx, c, alert.Pass{})
	})
	if id != "" && bad == nil {
		hk.engine.Kick(id)
	}
	return bad
}

// firstPossible returns the first gap with files that their nodes have, and that the location can take. The result has only those files.
// Asking first keeps an outage from filling the store with failed runs.
func (hk *Housekeeper) firstPossible(ctx context.Context, c config.Cluster, all []runs.Backup, where string,
	gaps []followup.Gap) (none followup.Gap, err error) {
	to, err := hk.tryLocation(ctx, where)
	if err != nil {
		return none, err
	}

	var silent []string
	for _, g := range gaps {
		cluster := g.Maker.Cluster
		cluster.Name = c.Name
		cluster.History.Archives = all
		files := backup.Fitting(cluster, slices.DeleteFunc(g.Files, func(a runs.Backup) bool { return slices.Contains(silent, a.Node) }), to)
		results, unread := hk.prober.Probe(ctx, cluster, archives.Probes(cluster, archives.ListID, files))
		err = errors.Join(err, unread)
		for _, r := range results {
			if !r.OK() {
				silent = append(silent, r.Node)
			}
		}

		states := archives.States(results, archives.ListID, files)
		g.Files = slices.DeleteFunc(files, func(a runs.Backup) bool { return !archives.IsPresent(states[a.Run]) })
		if len(g.Files) > 0 {
			return g, nil
		}
	}

	return none, err
}

// locationLimit is how long a location may take for its test.
const locationLimit = time.Minute

// tryLocation writes to a location, and reads its free space.
func (hk *Housekeeper) tryLocation(ctx context.Context, where string) (model.CopyLocation, error) {
	ctx, cancel := context.WithTimeout(ctx, locationLimit)
	defer cancel()
	place, err := offsite.Open(hk.cfg, where)
	if err == nil {
		err = place.TryWriting(ctx)
	}
	if err != nil {
		return model.CopyLocation{}, err
	}
	return offsite.FreeSpace(ctx, hk.cfg, where), nil
}
