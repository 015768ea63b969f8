package upkeep

import (
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/config"
	"alsbot/internal/present/alert"
	"alsbot/internal/present/problem"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/records/problemstore"
	"alsbot/report"
	"alsbot/store"
)

// This file takes over what 1.5.0 has told people, the first time that a cluster's problems are followed.

// oldCopyAlerts has a row for each cluster on which 1.5.0 has left an alert about copies open.
var oldCopyAlerts = store.Bucket[[]string]{Name: clusterkeys.CopyAlerts}

// adoptOnce keeps the open alerts of 1.5.0 from being repeated or lost, and keeps quiet what was quiet.
func adoptOnce(tx store.Tx, cfg *config.Config, c config.Cluster) error {
	stored, err := problemstore.BackupsOf(tx, c.Name)
	if err != nil || !stored.Began.IsZero() {
		return err
	}
	_, list, err := listOf(tx, cfg, c)
	state, _, unread := alerts.Get(tx, c.Name)
	_, hasCopyAlert, unknown := oldCopyAlerts.Get(tx, c.Name)
	if err = errors.Join(err, unread, unknown); err != nil {
		return err
	}
	adopt := func(voice problemstore.Voice, all ...problem.Problem) {
		err = errors.Join(err, alert.Adopt(tx, cfg, list.Facts, all, voice))
	}
	if !state.Unreachable.IsZero() {
		adopt(problemstore.Aloud, standIn(problem.Unreachable, "", "", state.Unreachable))
	}
	var down []problem.Problem
	for _, name := range state.Told {
		down = append(down, problemCalled(name))
	}
	if !state.Quiet {
		adopt(problemstore.Aloud, down...)
	}
	if hasCopyAlert {
		adopt(problemstore.Aloud, standIn(problem.CopyMissing, "", "", time.Time{}))
	}
	var watches []report.Concern
	unread = report.Watches.Scan(tx, store.Range{Prefix: c.Name + "/"}, func(_ string, w report.Concern) bool {
		watches = append(watches, w)
		return true
	})
	for _, w := range slices.DeleteFunc(watches, report.Concern.Quiet) {
		kind := problem.KindMonitoredAs(w.Kind)
		lasting := list.Where(func(p problem.Problem) bool { return p.Kind == kind }).All
		if len(lasting) == 0 { // It has ended during the upgrade.
			lasting = append(lasting, standIn(kind, "", "", w.Since))
		}
		adopt(problemstore.Aloud, lasting...)
	}
	// 1.5.0 has told of these in its reads and its daily report.
	adopt(problemstore.ByRead, list.Needy().Where(func(p problem.Problem) bool {
		return p.Kind.Screen() == problem.OnUpdates || p.Kind == problem.NoBackup || p.Kind == problem.Unsearched
	}).All...)
	return errors.Join(err, unread, oldCopyAlerts.Delete(tx, c.Name), problemstore.UpdateBackups(tx, c.Name, func(b *problemstore.Backups) {
		b.Began = time.Now().UTC().Round(0)
		for _, loss := range list.Facts.Losses {
			for _, last := range loss.Ended {
				if last.AdoptedFrom == "" { // The last night before a recovery may lack some copies.
					b.Ended[last.Series()] = last.Run
				}
			}
		}
	}))
}

// adoptSnapshotsOnce does the same for the snapshots. told is when 1.5.0 has told of their trouble, or zero.
func adoptSnapshotsOnce(tx store.Tx, cfg *config.Config, own problem.Facts, told time.Time) error {
	const key = "followed"
	_, isDone, err := snapshotsTold.Get(tx, key)
	if isDone || err != nil {
		return err
	}
	if !told.IsZero() {
		open := problem.Problem{Kind: problem.Snapshots, Subject: problem.SubjectOfSnapshots, Since: told}
		err = alert.Adopt(tx, cfg, own, []problem.Problem{open}, problemstore.Aloud)
	}
	return errors.Join(err, snapshotsTold.Put(tx, key, own.Now.UTC().Round(0)))
}

func standIn(kind problem.Kind, host, name string, since time.Time) problem.Problem {
	return problem.Problem{Kind: kind, Host: host, Name: name, Subject: problem.SubjectOf(kind, host, name), Since: since}
}

// problemCalled returns the problem that has a name in alertState. It is the reverse of nameOf.
func problemCalled(name string) problem.Problem {
	if name == unreadable {
		return standIn(problem.Unreadable, "", "", time.Time{})
	}
	host := nodeOf(name)
	what := strings.TrimSuffix(name, " on "+host)
	if service, isService := strings.CutPrefix(what, servicePrefix); isService {
		return standIn(problem.ServiceDown, host, service, time.Time{})
	}
	if what == checkOfContact {
		return standIn(problem.HostDown, host, "", time.Time{})
	}
	return standIn(problem.RoleDown, host, what, time.Time{})
}
