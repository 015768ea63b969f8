package housekeeping

import (
	"context"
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
// one alert, so its end is announced once.

// subjectOfCopies is the subject of a cluster's alert about missing copies.
var subjectOfCopies = problem.SubjectOf(problem.CopyMissing, "", "")

const triesAgain = "Check that location. When it is back, alsbot tries missing copies again by itself."

// raiseCopyAlert opens a cluster's alert about missing copies of backups, unless it is open or muted. why is a clause that gives the
// reason. isReported is true if the message of a run already announced the problem.
func raiseCopyAlert(tx store.Tx, cfg *config.Config, c config.Cluster, why string, isReported bool) error {
	history, err := problem.ReadAlertHistory(tx, c.Name, time.Now())
	if err != nil {
		return err
	}

	words := problem.Words{Text: why, Next: model.Cluster{Name: c.Name}.Command("backups"), ByHand: triesAgain}
	facts := problem.Facts{Cluster: c.Name, Now: c.Now(), AlertHistory: history}
	return alert.Raise(tx, cfg, problem.Alone(facts, problem.CopyMissing, words), isReported)
}

// kindOfAlertToKeepOpen returns CopyMissing if a cluster's alert about missing backup copies has to stay open, and otherwise "".
// A failed copy can open that alert before the list of problems shows it. The alert then stays until every location has caught up.
func kindOfAlertToKeepOpen(tx store.Tx, c config.Cluster, list problem.List) (problem.Kind, error) {
	openAlert, err := alert.OpenAbout(tx, c.Name, subjectOfCopies)
	if err != nil {
		return "", err
	}

	isListed := slices.ContainsFunc(list.All, func(p problem.Problem) bool { return p.Kind == problem.CopyMissing })
	if openAlert == nil || isListed {
		return "", nil
	}

	if isBehind, err := isAnyLocationBehind(tx, c); isBehind || err != nil {
		return problem.CopyMissing, nil //nolint:nilerr // What can't be read isn't known to be solved.
	}
	return "", nil
}

// isAnyLocationBehind reports whether a location for the copies of a cluster's backups, such as an S3 bucket, is unreachable or lacks a
// copy that alsbot is going to make.
func isAnyLocationBehind(tx store.Tx, c config.Cluster) (bool, error) {
	records, err := runs.Backups(tx, c.Name)
	if err != nil {
		return false, err
	}

	for _, where := range c.Backup.Fetch {
		gaps, err := followup.Gaps(tx, c, records, where, time.Now())
		if err != nil {
			return false, err
		}
		if len(gaps) > 0 || seemsUnreachable(copiesInLocation(where, records)) {
			return true, nil
		}
	}

	return false, nil
}

// seemsUnreachable reports whether a location has good backup copies on record, and alsbot could reach none of them. Each element of
// recorded describes one copy. Copies that were stored on another alsbot host say nothing about the location.
func seemsUnreachable(recorded []runs.Backup) bool {
	hasGoodCopy := false
	for _, b := range recorded {
		if !b.Copies[0].Good() || copies.Elsewhere(b.Copies[0]) != nil {
			continue
		}
		if b.Reachable() > 0 {
			return false
		}
		hasGoodCopy = true
	}
	return hasGoodCopy
}

// databasesDir stands for the data of a host's database servers and volumes.
const databasesDir = "/var/lib"

// noteHostsWithCopiesOnDataDisk records the hosts whose backup copies would all be on the same disk as their data, if alsbot itself ran
// on that host. One broken disk would then destroy both. alsbot may not know yet on which host it runs, and the record lets the list of
// problems warn as soon as it does.
func (k *copyKeeper) noteHostsWithCopiesOnDataDisk(ctx context.Context, c config.Cluster) error {
	var exposed []string
	for _, src := range configured.Sources(c) {
		if !sharesDisk(src, c.Backup.Fetch) {
			continue
		}
		for _, host := range c.Hosts {
			if src.IsOn(host.Name, host.Roles) {
				exposed = append(exposed, host.Name)
			}
		}
	}
	exposed = prose.Unique(exposed)

	return k.st.Update(ctx, func(tx store.Tx) error {
		stored, err := problemstore.BackupsOf(tx, c.Name)
		if err != nil || slices.Equal(exposed, stored.ExposedIfOwn) {
			return err
		}
		return problemstore.UpdateBackups(tx, c.Name, func(b *problemstore.Backups) { b.ExposedIfOwn = exposed })
	})
}

// sharesDisk reports whether every location for backup copies is a local directory on the same disk as the data that src backs up.
// It assumes that the data is on this machine.
func sharesDisk(src source.Source, locations []string) bool {
	dataPaths := src.Names
	if src.Kind != source.Paths {
		dataPaths = []string{databasesDir}
	}

	for _, location := range locations {
		isLocal := filepath.IsAbs(location)
		isOnSameDisk := func(dataPath string) bool { return ownhost.SameDisk(location, dataPath) }
		if !isLocal || !slices.ContainsFunc(dataPaths, isOnSameDisk) {
			return false
		}
	}
	return len(locations) > 0
}
