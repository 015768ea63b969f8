package housekeeping

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/notify/alert"
	"alsbot/internal/ops/configured"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// A failed run and the hourly check of a location can show that copies are missing before the list of problems does. All three share
// one alert, with one end.

var subjectOfCopies = problem.SubjectOf(problem.CopyMissing, "", "")

const triesAgain = "Check that location. When it is back, alsbot tries missing copies again by itself."

// raiseCopyAlert opens that alert, unless it is open or muted. why is a clause.
func raiseCopyAlert(tx store.Tx, cfg *config.Config, c config.Cluster, why string, isReported bool) error {
	told, err := problem.ReadAlertHistory(tx, c.Name, time.Now())
	if err != nil {
		return err
	}
	words := problem.Words{Text: why, Next: model.Cluster{Name: c.Name}.Command("backups"), ByHand: triesAgain}
	facts := problem.Facts{Cluster: c.Name, Now: c.Now(), AlertHistory: told}
	return alert.Raise(tx, cfg, problem.Alone(facts, problem.CopyMissing, words), isReported)
}

// keptKind returns CopyMissing if that alert has to stay open although the list lacks its problem, and otherwise "".
func keptKind(tx store.Tx, c config.Cluster, list problem.List) (problem.Kind, error) {
	open, err := alert.OpenAbout(tx, c.Name, subjectOfCopies)
	isListed := slices.ContainsFunc(list.All, func(p problem.Problem) bool { return p.Kind == problem.CopyMissing })
	if err != nil || open == nil || isListed {
		return "", err
	}

	if isBehind, err := isAnyLocationBehind(tx, c); isBehind || err != nil {
		return problem.CopyMissing, nil //nolint:nilerr // What can't be read isn't known to be solved.
	}
	return "", nil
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

// noteExposed records which of a cluster's hosts would have all their copies on a disk with their data, if alsbot ran on them. So the
// list has that problem from the moment at which it learns which host that is.
func (u *copyKeeper) noteExposed(ctx context.Context, c config.Cluster) error {
	var exposed []string
	for _, s := range configured.Sources(c) {
		if !sharesDisk(s, c.Backup.Fetch) {
			continue
		}
		for _, h := range c.Hosts {
			if s.IsOn(h.Name, h.Roles) {
				exposed = append(exposed, h.Name)
			}
		}
	}
	exposed = prose.Unique(exposed)

	return u.st.Update(ctx, func(tx store.Tx) error {
		stored, err := problemstore.BackupsOf(tx, c.Name)
		if err != nil || slices.Equal(exposed, stored.ExposedIfOwn) {
			return err
		}
		return problemstore.UpdateBackups(tx, c.Name, func(b *problemstore.Backups) { b.ExposedIfOwn = exposed })
	})
}

// sharesDisk reports whether each location is on a disk of this machine on which a source's data would be.
func sharesDisk(s source.Source, locations []string) bool {
	data := s.Names
	if s.Kind != source.Paths {
		data = []string{databasesDir}
	}

	isElsewhere := func(place string) bool {
		return !filepath.IsAbs(place) || !slices.ContainsFunc(data, func(path string) bool { return ownhost.SameDisk(place, path) })
	}
	return len(locations) > 0 && !slices.ContainsFunc(locations, isElsewhere)
}
