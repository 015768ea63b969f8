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
	state, err := report.ReadWhole(tx, cfg, c, time.Now())
	if err != nil {
		return report.Health{}, err
	}
	return state.Health(c.Now()), nil
}

// updateAllAlerts opens and ends the alerts of all clusters, once an hour. Before that, it records as a problem any node that is still
// unreachable after somebody gave up on a run there.
func (hk *Housekeeper) updateAllAlerts(ctx context.Context) error {
	var errs []error // One cluster's failure doesn't silence the others.
	for _, c := range hk.cfg.Clusters {
		err := hk.st.Update(ctx, func(tx store.Tx) error {
			finding, err := abandonedNode(tx, c.Name)
			if err != nil {
				return err
			}
			if err := problemstore.NoteFinding(tx, c.Name, problemstore.AbandonedNode, finding); err != nil {
				return err
			}
			return hk.updateAlerts(tx, c, alert.Pass{})
		})
		errs = append(errs, err)
	}

	return errors.Join(errs...)
}

// abandonedNode searches a cluster for a run that somebody gave up on because its node didn't answer, and whose node is still silent.
// The finding is empty if there is no such run.
func abandonedNode(tx store.Tx, cluster string) (finding problemstore.Finding, err error) {
	var readErr error
	err = remoteFilesOf.Scan(tx, store.Range{}, func(runID string, files remoteFiles) (goOn bool) {
		if files.Notified || files.Found { // The channel already got a later message about this run.
			return true
		}

		var r runs.Run
		if r, _, readErr = runs.Get(tx, runID); readErr != nil {
			return false
		}

		isAbandoned := r.State == runs.Lost && !r.Unresponsive.IsZero()
		if !isAbandoned || r.Request.Cluster != cluster {
			return true
		}

		finding = problemstore.Finding{Text: "the node of run " + runID + ", which someone gave up on, doesn't answer",
			Next: model.Typed("run " + runID), Since: r.Unresponsive}
		return false
	})
	if err != nil {
		return problemstore.Finding{}, err
	}
	return finding, readErr
}

// refreshAlerts brings the messages of a cluster's alerts in Slack up to date, without waiting for the next check. It opens no alert.
func (hk *Housekeeper) refreshAlerts(ctx context.Context, c config.Cluster) error {
	var alerts []problemstore.Alert
	if err := hk.st.View(ctx, func(tx store.Tx) (err error) {
		alerts, err = problemstore.Alerts(tx, c.Name)
		return err
	}); err != nil {
		return err
	}

	isShownInSlack := func(a problemstore.Alert) bool { return a.Shown != nil }
	if !slices.ContainsFunc(alerts, isShownInSlack) {
		return nil
	}
	return hk.st.Update(ctx, func(tx store.Tx) error { return hk.updateAlerts(tx, c, alert.Pass{BeginsNothing: true}) })
}

// refreshAfterMutes updates the alerts of all clusters and of alsbot itself whenever the mutes change, until ctx ends.
func (hk *Housekeeper) refreshAfterMutes(ctx context.Context) {
	for range hk.st.Watch(ctx, problemstore.MutesBucket.Name) {
		for _, c := range hk.cfg.Clusters {
			hk.logUnlessDone(ctx, "updating the alerts of @"+c.Name, hk.refreshAlerts(ctx, c))
		}
		hk.logUnlessDone(ctx, "following the problems of alsbot itself", hk.updateOwnAlerts(ctx))
	}
}

// updateAlerts compares a cluster's problems with its open alerts, and notifies people of the problems that began and ended.
// The caller sets pass.Check after a periodic health check, or pass.BeginsNothing if no alert may be opened.
// updateAlerts fills in the rest.
func (hk *Housekeeper) updateAlerts(tx store.Tx, c config.Cluster, pass alert.Pass) error {
	health, err := hk.healthForAlerts(tx, c)
	if err != nil {
		return err
	}
	pass.Config, pass.List = hk.cfg, health.List
	// While a run works on a machine, it may hide problems, so no alert ends.
	pass.IsAtWork = health.AtWork != ""

	hasDailyReport, err := hk.isInDailyReport(tx, c.Name)
	if err != nil {
		return err
	}
	// Without a daily report, the alerts themselves remind people of open problems.
	pass.Reminds = !hasDailyReport

	if pass.Keeps, err = kindOfAlertToKeepOpen(tx, c, health.List); err != nil {
		return err
	}
	// Scheduled runs that failed because of a problem are tried again once it has ended.
	if pass.IsMakingUp, err = makeRetriesDue(tx, hk.cfg, health.List); err != nil {
		return err
	}
	return alert.Follow(tx, pass)
}

// healthForAlerts returns a cluster's health with its list of problems. The first call for a cluster takes two more steps before that.
// It keeps data that vanished from the backups earlier from raising alerts now, and it migrates the alerts of an earlier release.
func (hk *Housekeeper) healthForAlerts(tx store.Tx, c config.Cluster) (report.Health, error) {
	health, err := healthOf(tx, hk.cfg, c)
	if err != nil {
		return report.Health{}, err
	}

	isFirstPass := health.List.Facts.Stored.Began.IsZero()
	if isFirstPass {
		if err := beginFollowing(tx, health.List.Facts); err != nil {
			return report.Health{}, err
		}
	}

	isUpgraded, err := alert.Upgrade(tx, hk.cfg, health.List)
	if err != nil {
		return report.Health{}, err
	}

	if isFirstPass || isUpgraded { // These steps changed what the list is made from.
		return healthOf(tx, hk.cfg, c)
	}
	return health, nil
}

// beginFollowing records that alsbot now watches a cluster's problems. Data may have vanished before that, such as a dropped database.
// It marks the series of backups of such data as ended, so that they raise no alert.
func beginFollowing(tx store.Tx, facts problem.Facts) error {
	return problemstore.UpdateBackups(tx, facts.Cluster, func(b *problemstore.Backups) {
		b.Began = time.Now().UTC().Round(0)
		for _, loss := range facts.Losses {
			for _, last := range loss.Ended {
				if last.AdoptedFrom == "" { // Backups that `alsbot recover` adopted don't count, because the last night's may lack some copies.
					b.Ended[last.Series()] = last.Run
				}
			}
		}
	})
}

// updateOwnAlerts notifies people of the problems of alsbot itself, such as a failed snapshot of its store. If the snapshots share a
// location with backup copies that have an open alert, new problems go into the thread of that alert.
func (hk *Housekeeper) updateOwnAlerts(ctx context.Context) error {
	return hk.st.Update(ctx, func(tx store.Tx) error {
		list, err := problem.ReadOwn(tx, hk.cfg, time.Now())
		if err != nil {
			return err
		}
		if _, err := alert.Upgrade(tx, hk.cfg, list); err != nil {
			return err
		}

		// The alerts remind people of open problems, unless a daily report does that.
		pass := alert.Pass{Config: hk.cfg, List: list, Reminds: true}
		for _, c := range hk.cfg.Clusters {
			hasDailyReport, err := hk.isInDailyReport(tx, c.Name)
			if err != nil {
				return err
			}
			if hasDailyReport {
				pass.Reminds = false
			}

			copyAlert, err := alert.OpenAbout(tx, c.Name, subjectOfCopies)
			if err != nil {
				return err
			}
			holdsCopies := func(location string) bool { return slices.Contains(c.Backup.Fetch, strings.TrimSuffix(location, "/")) }
			if copyAlert != nil && slices.ContainsFunc(hk.cfg.Store.Snapshots.To, holdsCopies) {
				pass.Within = copyAlert
			}
		}

		return alert.Follow(tx, pass)
	})
}

// isInDailyReport reports whether a scheduled daily report covers a cluster. A paused schedule doesn't count, nor does a report that
// nobody gets.
func (hk *Housekeeper) isInDailyReport(tx store.Tx, cluster string) (isCovered bool, err error) {
	isDelivered := hk.cfg.HasSlack() || len(hk.cfg.Notified(config.OnDaily, cluster)) > 0
	if !isDelivered {
		return false, nil
	}

	for _, schedule := range hk.cfg.Schedules {
		if !schedule.Daily() || !hk.cfg.ScheduleCovers(schedule, cluster) {
			continue
		}

		state, _, err := runs.Schedules.Get(tx, schedule.Name)
		if err != nil {
			return false, err
		}
		if state.Paused == nil {
			isCovered = true
		}
	}
	return isCovered, nil
}

// forgetSuppressions removes up to limit records that say why a failed run needed no notification. It removes those whose runs are no
// longer stored.
func forgetSuppressions(tx store.Tx, limit int) error {
	return problemstore.Suppressions.DeleteFunc(tx, store.Range{}, limit, func(id string, _ problemstore.Suppression) bool {
		_, isKept, err := runs.Head(tx, id)
		return !isKept && err == nil
	})
}
