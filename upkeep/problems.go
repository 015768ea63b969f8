package upkeep

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/config"
	"alsbot/internal/present/alert"
	"alsbot/internal/present/problem"
	"alsbot/internal/records/problemstore"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// This file hands the lists of problems to package alert: after each periodic check, once an hour, and when copies have been made up.

// listOf returns the health of a cluster with its list of problems. Their times are in the cluster's zone.
func listOf(tx store.Tx, cfg *config.Config, c config.Cluster) (report.Health, problem.List, error) {
	known, err := report.ReadWhole(tx, cfg, c, time.Now())
	if err != nil {
		return report.Health{}, problem.List{}, err
	}
	h := known.Health(c.Now())
	return h, problem.Of(h), nil
}

// follow tells people what has begun and ended on a cluster. check is nil outside a periodic check.
func (u *Upkeep) follow(tx store.Tx, c config.Cluster, check *alert.Check) error {
	if err := adoptOnce(tx, u.cfg, c); err != nil {
		return err
	}
	h, list, err := listOf(tx, u.cfg, c)
	isReported, unread := u.inDaily(tx, c.Name)
	copies, unknown := alert.OpenAbout(tx, c.Name, subjectOfCopies)
	if err = errors.Join(err, unread, unknown); err != nil {
		return err
	}
	pass := alert.Pass{Config: u.cfg, List: list, Check: check, IsAtWork: h.AtWork != "", Reminds: !isReported}
	if copies != nil && !slices.ContainsFunc(list.All, func(p problem.Problem) bool { return p.Kind == problem.CopyMissing }) {
		if isBehind, err := isAnyLocationBehind(tx, c); isBehind || err != nil {
			pass.Keeps = problem.CopyMissing
		}
	}
	return alert.Follow(tx, pass)
}

// followOwn tells people of the problems of alsbot itself. A snapshot that fails where copies do too follows their alert.
func (u *Upkeep) followOwn(ctx context.Context) error {
	return u.st.Update(ctx, func(tx store.Tx) error {
		list, err := problem.ReadOwn(tx, u.cfg, time.Now())
		if err = errors.Join(err, u.watchSnapshots(tx, list)); err != nil {
			return err
		}
		pass := alert.Pass{Config: u.cfg, List: list, Reminds: true}
		for _, c := range u.cfg.Clusters {
			isReported, unread := u.inDaily(tx, c.Name)
			copies, unknown := alert.OpenAbout(tx, c.Name, subjectOfCopies)
			err = errors.Join(err, unread, unknown)
			pass.Reminds = pass.Reminds && !isReported
			isShared := func(place string) bool { return slices.Contains(c.Backup.Fetch, strings.TrimSuffix(place, "/")) }
			if copies != nil && slices.ContainsFunc(u.cfg.Store.Snapshots.To, isShared) {
				pass.Within = copies
			}
		}
		return errors.Join(err, alert.Follow(tx, pass))
	})
}

// forgetHushes removes the notes about runs that retention has removed. It removes no more than most.
func forgetHushes(tx store.Tx, most int) error {
	return problemstore.Hushes.DeleteFunc(tx, store.Range{}, most, func(id string, _ problemstore.Hush) bool {
		_, isKept, err := runs.Head(tx, id)
		return !isKept && err == nil
	})
}
