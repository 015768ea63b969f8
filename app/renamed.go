package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/clusteridentity"
	"alsbot/store"
)

// applyRenames moves the records of renamed clusters to their present names, if the config says `formerly`. Without that key, runs
// under the old name end there. Both cases are reported once, in the log and the cluster's channel. If records would pass to
// another cluster, applyRenames changes nothing and returns a *config.Error.
func applyRenames(ctx context.Context, cfg *config.Config, st store.Store, log *slog.Logger) error {
	var came, stay []string
	var left map[string]string
	err := st.Update(ctx, func(tx store.Tx) error {
		came = nil
		stay = nil
		tell := func(c config.Cluster, text string) error {
			if c.Channel == "" {
				return nil
			}
			return runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: c.Name, Text: text + "."})
		}

		moved, err := moveRecords(tx, cfg)
		if err != nil {
			return err
		}

		cores, err := runs.Cores(tx)
		for _, c := range cfg.Clusters {
			if slices.Contains(moved, c.Formerly) {
				came = append(came, fmt.Sprintf("@%s is now @%s. Its runs, queue and backups came along", c.Formerly, c.Name))
				err = errors.Join(err, tell(c, came[len(came)-1]))
			}
		}

		left = clusteridentity.UndeclaredRenames(cfg, cores)
		for _, c := range cfg.Clusters {
			for _, name := range slices.Sorted(maps.Keys(left)) {
				// If the new name is already on record, an earlier start has given the warning.
				if left[name] == c.Name && cores[c.Name] == nil {
					stay = append(stay, clusteridentity.RenameAdvice(name, c.Name))
					err = errors.Join(err, tell(c, "⚠️ "+stay[len(stay)-1]))
				}
			}
		}

		return err
	})

	cfg.Renamed(left)
	for _, text := range came {
		log.Info(text)
	}

	for _, text := range stay {
		log.Warn(text)
	}

	return err
}

// moveRecords moves the records of renamed clusters, and returns the former names that had records.
func moveRecords(tx store.Tx, cfg *config.Config) ([]string, error) {
	cores, err := runs.Cores(tx)
	if err != nil {
		return nil, err
	}

	present, problems := clusteridentity.Renames(cfg, cores)
	if len(problems) > 0 {
		return nil, &config.Error{Problems: problems}
	}

	moved, err := runs.RenameAll(tx, present)
	if err != nil {
		return nil, fmt.Errorf("moving the records of renamed clusters: %w", err)
	}
	return moved, nil
}

// CheckNames reports the records that would stay behind under former cluster names, or pass to another cluster. It returns true if
// there are none. cores is the result of runs.Cores.
func CheckNames(cfg *config.Config, cores map[string][]string, tell func(Checked)) bool {
	c := &checker{print: tell, passed: true}
	_, problems := clusteridentity.Renames(cfg, cores)
	for _, p := range problems {
		c.fail("config", errors.New(p.String()))
	}
	left := clusteridentity.UndeclaredRenames(cfg, cores)
	for _, name := range slices.Sorted(maps.Keys(left)) {
		c.fail("clusters "+left[name], errors.New(clusteridentity.RenameAdvice(name, left[name])))
	}
	return c.passed
}

// namesFit checks a config that is to replace the running config. It returns an error if more records would stay behind under a
// former name, or if a run is running on a cluster that the new config lacks.
func (a *App) namesFit(cfg *config.Config) error {
	cores, err := a.cores(context.Background())
	left := clusteridentity.UndeclaredRenames(cfg, cores)
	maps.DeleteFunc(cores, func(name string, _ []string) bool {
		c, known := a.cfg.Cluster(name)
		return known && c.Name != name && left[name] != "" // These records were already left behind.
	})

	CheckNames(cfg, cores, func(c Checked) { err = errors.Join(err, errors.New(c.Text)) })
	return errors.Join(err, a.store.View(context.Background(), func(tx store.Tx) (lost error) {
		bad := runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running }, func(r runs.Run) error {
			cluster := r.Request.Cluster
			_, known := cfg.Cluster(cluster)
			// A run on a group has no cluster. A cluster in left has only been renamed, which CheckNames reports.
			if cluster != "" && !known && left[cluster] == "" {
				lost = errors.Join(lost, fmt.Errorf("run %s (%s) is at work, and the config no longer has @%s: wait for its end, or cancel it", r.ID, r.Brief(), r.Request.Cluster))
			}
			return nil
		})
		return errors.Join(lost, bad)
	}))
}

func (a *App) cores(ctx context.Context) (all map[string][]string, err error) {
	err = a.store.View(ctx, func(tx store.Tx) error {
		all, err = runs.Cores(tx)
		return err
	})
	return all, err
}

// ClusterNamed returns a cluster of the config by its name. It accepts the
// form that people type in Slack, with an @ in front. It refuses a group.
func ClusterNamed(cfg *config.Config, name string) (config.Cluster, error) {
	cl, ok := cfg.Cluster(strings.TrimPrefix(name, "@"))
	if ok {
		return cl, nil
	}

	members, isGroup := cfg.Group(strings.TrimPrefix(name, "@"))
	if !isGroup {
		members = cfg.Clusters
	}

	var names []string
	for _, c := range members {
		names = append(names, c.Name)
	}

	if isGroup {
		return cl, fmt.Errorf("%q is a group. Name one of its clusters: %s", name, strings.Join(names, ", "))
	}
	return cl, fmt.Errorf("there is no cluster %q in the config; it has: %s", name, strings.Join(names, ", "))
}
