package housekeeping

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/notify/alert"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file hands the lists of problems to package alert: after each periodic check, once an hour, and when a run or a mute may have
// ended a problem.

// healthOf returns the health of a cluster with its list of problems. Their times are in the cluster's zone.
func healthOf(tx store.Tx, cfg *config.Config, c config.Cluster) (report.Health, error) {
	known, err := report.ReadWhole(tx, cfg, c, time.Now())
	if err != nil {
		return report.Health{}, err
	}
	return known.Health(c.Now()), nil
}

// followAll makes the hourly pass over all clusters.
func (hk *Housekeeper) followAll(ctx context.Context) (err error) {
	for _, c := range hk.cfg.Clusters { // One cluster's failure doesn't silence the others.
		err = errors.Join(err, hk.st.Update(ctx, func(tx store.Tx) error {
			found, err := abandonedNode(tx, c.Name)
			if err != nil {
				return err
			}
			if err := problemstore.NoteFinding(tx, c.Name, problemstore.AbandonedNode, found); err != nil {
				return err
			}
			return hk.follow(tx, c, alert.Pass{})
		}))
	}

	return err
}

// abandonedNode looks for a run that somebody gave up on because its node didn't answer, and whose node is still silent.
func abandonedNode(tx store.Tx, cluster string) (found problemstore.Finding, err error) {
	var unread error
	err = remoteFilesOf.Scan(tx, store.Range{}, func(run string, f remoteFiles) bool {
		if f.Notified || f.Found { // The channel has already been told more about this run.
			return true
		}

		var r runs.Run
		r, _, unread = runs.Get(tx, run)
		if r.State == runs.Lost && !r.Unresponsive.IsZero() && r.Request.Cluster == cluster {
			found = problemstore.Finding{Text: "the node of run " + run + ", which someone gave up on, doesn't answer",
				Next: model.Typed("run " + run), Since: r.Unresponsive}
		}
		return unread == nil && found.Text == ""
	})
	return found, errors.Join(err, unread)
}

// refresh brings a cluster's messages in Slack up to date, without waiting for the next check.
func (hk *Housekeeper) refresh(ctx context.Context, c config.Cluster) error {
	var all []problemstore.Alert
	if err := hk.st.View(ctx, func(tx store.Tx) (err error) {
		all, err = problemstore.Alerts(tx, c.Name)
		return err
	}); err != nil {
		return err
	}

	if !slices.ContainsFunc(all, func(a problemstore.Alert) bool { return a.Shown != nil }) {
		return nil
	}
	return hk.st.Update(ctx, func(tx store.Tx) error { return hk.follow(tx, c, alert.Pass{BeginsNothing: true}) })
}

// refreshAfterMutes does that for all clusters and for alsbot itself whenever the mutes change, until ctx ends.
func (hk *Housekeeper) refreshAfterMutes(ctx context.Context) {
	for range hk.st.Watch(ctx, problemstore.MutesBucket.Name) {
		for _, c := range hk.cfg.Clusters {
			hk.logUnlessDone(ctx, "updating the alerts of @"+c.Name, hk.refresh(ctx, c))
		}
		hk.logUnlessDone(ctx, "following the problems of alsbot itself", hk.followOwn(ctx))
	}
}

// follow tells people what has begun and ended on a cluster. pass says whether a periodic check comes before, or nothing is to begin.
func (hk *Housekeeper) follow(tx store.Tx, c config.Cluster, pass alert.Pass) error {
	h, err := hk.followedHealth(tx, c)
	if err != nil {
		return err
	}
	pass.Config, pass.List = hk.cfg, h.List
	pass.IsAtWork = h.AtWork != ""

	isReported, err := hk.inDaily(tx, c.Name)
	if err != nil {
		return err
	}
	pass.Reminds = !isReported

	if pass.Keeps, err = keptKind(tx, c, h.List); err != nil {
		return err
	}
	if pass.IsMakingUp, err = releaseTries(tx, hk.cfg, h.List); err != nil {
		return err
	}
	return alert.Follow(tx, pass)
}

// followedHealth is healthOf, after the steps that only the first pass on a cluster takes.
func (hk *Housekeeper) followedHealth(tx store.Tx, c config.Cluster) (report.Health, error) {
	h, err := healthOf(tx, hk.cfg, c)
	if err != nil {
		return h, err
	}

	isNew := h.List.Facts.Stored.Began.IsZero()
	if isNew {
		if err := beginFollowing(tx, h.List.Facts); err != nil {
			return h, err
		}
	}

	isUpgraded, err := alert.Upgrade(tx, hk.cfg, h.List)
	if err == nil && (isNew || isUpgraded) {
		return healthOf(tx, hk.cfg, c)
	}
	return h, err
}

// beginFollowing notes the data that had gone before alsbot first followed a cluster's problems. That stays quiet.
func beginFollowing(tx store.Tx, f problem.Facts) error {
	return problemstore.UpdateBackups(tx, f.Cluster, func(b *problemstore.Backups) {
		b.Began = time.Now().UTC().Round(0)
		for _, loss := range f.Losses {
			for _, last := range loss.Ended {
				if last.AdoptedFrom == "" { // The last night before a recovery may lack some copies.
					b.Ended[last.Series()] = last.Run
				}
			}
		}
	})
}

// followOwn tells people of the problems of alsbot itself. A snapshot that fails where copies do too follows their alert.
func (hk *Housekeeper) followOwn(ctx context.Context) error {
	return hk.st.Update(ctx, func(tx store.Tx) error {
		list, err := problem.ReadOwn(tx, hk.cfg, time.Now())
		if err != nil {
			return err
		}
		if _, err := alert.Upgrade(tx, hk.cfg, list); err != nil {
			return err
		}

		pass := alert.Pass{Config: hk.cfg, List: list, Reminds: true}
		for _, c := range hk.cfg.Clusters {
			isReported, unread := hk.inDaily(tx, c.Name)
			copies, unknown := alert.OpenAbout(tx, c.Name, subjectOfCopies)
			if err := errors.Join(unread, unknown); err != nil {
				return err
			}

			pass.Reminds = pass.Reminds && !isReported
			isShared := func(place string) bool { return slices.Contains(c.Backup.Fetch, strings.TrimSuffix(place, "/")) }
			if copies != nil && slices.ContainsFunc(hk.cfg.Store.Snapshots.To, isShared) {
				pass.Within = copies
			}
		}
		return alert.Follow(tx, pass)
	})
}

// inDaily reports whether a scheduled daily report covers a cluster. A paused schedule doesn't count, nor does a report that
// nobody gets.
func (hk *Housekeeper) inDaily(tx store.Tx, cluster string) (reported bool, err error) {
	delivered := hk.cfg.HasSlack() || len(hk.cfg.Notified(config.OnDaily, cluster)) > 0
	for _, s := range hk.cfg.Schedules {
		if s.Daily() && delivered && hk.cfg.ScheduleCovers(s, cluster) {
			known, _, bad := runs.Schedules.Get(tx, s.Name)
			reported = reported || known.Paused == nil
			err = errors.Join(err, bad)
		}
	}
	return reported, err
}

// forgetSuppressions removes the notes about runs that retention has removed. It removes no more than most.
func forgetSuppressions(tx store.Tx, most int) error {
	return problemstore.Suppressions.DeleteFunc(tx, store.Range{}, most, func(id string, _ problemstore.Suppression) bool {
		_, isKept, err := runs.Head(tx, id)
		return !isKept && err == nil
	})
}
