package upkeep

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"alsbot/config"
	"alsbot/copies"
	"alsbot/internal/gate/followup"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/machine/source"
	"alsbot/internal/model"
	"alsbot/internal/planning/configured"
	"alsbot/internal/present/alert"
	"alsbot/internal/present/problem"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/problemstore"
	"alsbot/runs"
	"alsbot/store"
)

// A failed run and the hourly check of a location can show that copies are missing before the list of problems does. All three share
// one alert, with one end.

var subjectOfCopies = problem.SubjectOf(problem.CopyMissing, "", "")

const triesAgain = "Check that location. When it is back, alsbot tries missing copies again by itself."

// raiseCopyAlert opens that alert, unless it is open or muted. why is a clause.
func raiseCopyAlert(tx store.Tx, cfg *config.Config, c config.Cluster, why string, isReported bool) error {
	told, err := problem.ReadTold(tx, c.Name, time.Now())
	if err != nil {
		return err
	}
	words := problem.Words{Text: why, Next: model.Cluster{Name: c.Name}.Command("backups"), ByHand: triesAgain}
	facts := problem.Facts{Cluster: c.Name, Now: c.Now(), People: told}
	return alert.Raise(tx, cfg, problem.Alone(facts, problem.CopyMissing, words), isReported)
}

// isAnyLocationBehind reports whether one of a cluster's locations is unreachable, or lacks a copy that alsbot is going to make.
func isAnyLocationBehind(tx store.Tx, c config.Cluster) (bool, error) {
	all, err := runs.Backups(tx, c.Name)
	for _, where := range c.Backup.Fetch {
		gaps, unread := followup.Gaps(tx, c, all, where, time.Now())
		err = errors.Join(err, unread)
		own := slices.DeleteFunc(recordedIn(where, all), func(b runs.Backup) bool {
			return !b.Copies[0].Good() || copies.Elsewhere(b.Copies[0]) != nil
		})
		isAway := len(own) > 0 && !slices.ContainsFunc(own, func(b runs.Backup) bool { return b.Reachable() > 0 })
		if isAway || len(gaps) > 0 {
			return true, err
		}
	}
	return false, err
}

// databasesDir stands for the data of a host's database servers and volumes.
const databasesDir = "/var/lib"

// noteExposed records whether alsbot's own host is among a cluster's, and has all its copies on a disk with their data.
func (u *copyKeeper) noteExposed(ctx context.Context, c config.Cluster) error {
	sources := configured.Sources(c)
	var own config.Host
	var stored problemstore.Backups
	err := u.st.View(ctx, func(tx store.Tx) error {
		machines, err := machinestore.States(tx, c.Name)
		for _, h := range c.Hosts {
			if s := machines[h.Name]; ownhost.Has(s.Services.Boots.ID) || ownhost.Has(s.Reboot.BootID) {
				own = h
			}
		}
		var unread error
		stored, unread = problemstore.BackupsOf(tx, c.Name)
		return errors.Join(err, unread)
	})
	exposed := ""
	for _, s := range sources {
		data := s.Names
		if s.Kind != source.Paths {
			data = []string{databasesDir}
		}
		isElsewhere := func(place string) bool {
			return !filepath.IsAbs(place) || !slices.ContainsFunc(data, func(path string) bool { return ownhost.SameDisk(place, path) })
		}
		if own.Name != "" && s.IsOn(own.Name, own.Roles) && len(c.Backup.Fetch) > 0 && !slices.ContainsFunc(c.Backup.Fetch, isElsewhere) {
			exposed = own.Name
		}
	}
	if err != nil || exposed == stored.Exposed {
		return err
	}
	return u.st.Update(ctx, func(tx store.Tx) error {
		return problemstore.UpdateBackups(tx, c.Name, func(b *problemstore.Backups) { b.Exposed = exposed })
	})
}
