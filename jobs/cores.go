package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/config"
	"alsbot/executor"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// KnowCore records by what the core of a configured cluster is known, and returns it. While an
// address has shown no host key, it may be another one of the machine that was known before.
func KnowCore(ctx context.Context, st store.Store, c config.Cluster) ([]string, error) {
	now := append([]string{addressOf(c)}, executor.OwnKeys(core(c))...)
	var before []string
	err := st.View(ctx, func(tx store.Tx) (err error) { before, err = runs.Core(tx, c.Name); return err })
	known := now
	if len(now) == 1 && slices.Contains(before, now[0]) {
		known = before
	} else if len(now) == 1 {
		known = append(before, now[0])
	}
	if err != nil || slices.Equal(before, known) {
		return now, err
	}
	return now, st.Update(ctx, func(tx store.Tx) error { return runs.SetCore(tx, c.Name, known) })
}

func addressOf(c config.Cluster) string { return strings.TrimSpace(c.Core + " " + c.Via) }

// LeftBehind returns, by the names on record, the present ones of clusters that the config has under
// another name and doesn't say so. cores are those on record: see runs.Cores.
func LeftBehind(cfg *config.Config, cores map[string][]string) map[string]string {
	present := map[string]string{}
	for name, marks := range cores {
		i := slices.IndexFunc(cfg.Clusters, func(c config.Cluster) bool { return slices.Contains(marks, addressOf(c)) })
		if _, known := cfg.Cluster(name); !known && i >= 0 {
			present[name] = cfg.Clusters[i].Name
		}
	}
	return present
}

// WhatStays says what becomes of a cluster that LeftBehind has found, and which line is missing.
func WhatStays(former, present string) string {
	return fmt.Sprintf("@%s is now @%s in the config, and its runs, queue and backups stay behind. To take them along, add `formerly: "+
		"%s` below `name: %s`", former, present, former, present)
}

// Meet records when alsbot came to know each of these clusters, and their cores.
func Meet(ctx context.Context, st store.Store, seen []config.Cluster, now time.Time) error {
	for _, c := range seen {
		if _, err := KnowCore(ctx, st, c); err != nil {
			return err
		}
	}
	return st.Update(ctx, func(tx store.Tx) (err error) {
		for _, c := range seen {
			if _, known, bad := report.Met.Get(tx, c.Name); !known {
				err = errors.Join(err, bad, report.Met.Put(tx, c.Name, now.UTC().Round(0)))
			}
		}
		return err
	})
}
