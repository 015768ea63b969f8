package upkeep

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/config"
	"alsbot/copies"
	"alsbot/internal/gate/calls"
	"alsbot/internal/gate/followup"
	"alsbot/internal/records/clusterkeys"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// A failed run, the hourly check of a location and a cluster's health can each show that copies are missing. This file makes one alert of
// them, with one end.

// copyAlerts has a row while a cluster's alert is open, with the locations that people have heard about.
var copyAlerts = store.Bucket[[]string]{Name: clusterkeys.CopyAlerts} // The key is the cluster's name.

const (
	copiesConcern = "copies"
	triesAgain    = "Check that location. When it is back, alsbot tries missing copies again by itself."
)

func openCopyAlert(tx store.Tx, cluster, where string) (isNew bool, err error) {
	told, _, err := copyAlerts.Get(tx, cluster)
	if err != nil || slices.Contains(told, where) {
		return false, err
	}
	return true, copyAlerts.Put(tx, cluster, append(told, where))
}

// noteFailedCopy is the EndHook that opens the alert when people are called to an automatic copy that has failed.
func noteFailedCopy(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		if !followup.IsCopy(*r) || r.State != runs.Failed {
			return nil
		}
		if call, err := calls.After(tx, r); err != nil || !call.Due {
			return err
		}
		c, _ := cfg.Cluster(r.Request.Cluster)
		behind, err := locationsBehind(tx, c)
		for _, where := range behind {
			_, unwritten := openCopyAlert(tx, c.Name, where)
			err = errors.Join(err, unwritten)
		}
		return err
	}
}

// locationsBehind returns a cluster's locations that are unreachable, or lack a copy that alsbot is going to make.
func locationsBehind(tx store.Tx, c config.Cluster) (behind []string, err error) {
	all, err := runs.Backups(tx, c.Name)
	for _, where := range c.Backup.Fetch {
		gaps, unread := followup.Gaps(tx, c, all, where, time.Now())
		err = errors.Join(err, unread)
		own := slices.DeleteFunc(recordedIn(where, all), func(b runs.Backup) bool {
			return !b.Copies[0].Good() || copies.Elsewhere(b.Copies[0]) != nil
		})
		isAway := len(own) > 0 && !slices.ContainsFunc(own, func(b runs.Backup) bool { return b.Reachable() > 0 })
		if isAway || len(gaps) > 0 {
			behind = append(behind, where)
		}
	}
	return behind, err
}

// followCopyAlert announces missing copies that nothing else has announced, and ends the alert when no copy is missing.
func (u *Upkeep) followCopyAlert(tx store.Tx, c config.Cluster) error {
	_, isOpen, err := copyAlerts.Get(tx, c.Name)
	_, isWatched, unread := report.Watches.Get(tx, c.Name+"/"+copiesConcern)
	if err = errors.Join(err, unread); err != nil || !isOpen && !isWatched {
		return err
	}
	known, err := report.Read(tx, u.cfg, c, time.Now())
	behind, unread := locationsBehind(tx, c)
	if err = errors.Join(err, unread); err != nil {
		return err
	}
	switch i := slices.IndexFunc(known.Watches, func(w report.Concern) bool { return w.Kind == copiesConcern }); {
	case i >= 0 && !isOpen && !known.Contact.Lost():
		text := fmt.Sprintf("⚠️ @%s: %s. Next, type %s.", c.Name, known.Watches[i].Text, known.Watches[i].Do)
		return errors.Join(copyAlerts.Put(tx, c.Name, behind), tellChannel(tx, u.cfg, c, runs.Outgoing{Text: text}))
	case i < 0 && isOpen && len(behind) == 0:
		text := fmt.Sprintf("%s Solved on @%s: %s.", solvedIcon, c.Name, solvedWords[copiesConcern])
		return errors.Join(copyAlerts.Delete(tx, c.Name), tellChannel(tx, u.cfg, c, runs.Outgoing{Text: text, Solved: true}))
	}
	return nil
}
