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

// applyRenames moves the stored runs and backups of a renamed cluster to its present name, if the config gives the old name in
// `formerly`. Without that key, the records stay under the old name, which causes a warning. Both cases are reported once, in the log
// and the cluster's Slack channel. If records would pass to another cluster, applyRenames changes nothing and returns a *config.Error.
func applyRenames(ctx context.Context, cfg *config.Config, st store.Store, log *slog.Logger) error {
	var notices, warnings []string
	var undeclared map[string]string
	err := st.Update(ctx, func(tx store.Tx) error {
		moved, err := moveRecords(tx, cfg)
		if err != nil {
			return err
		}
		// cores contains the recorded addresses and host keys by cluster name. They reveal the same machines under a new name.
		cores, err := runs.Cores(tx)
		if err != nil {
			return err
		}

		notices, err = announceMoves(tx, cfg, moved)
		if err != nil {
			return err
		}

		undeclared = clusteridentity.UndeclaredRenames(cfg, cores)
		warnings, err = announceUndeclaredRenames(tx, cfg, undeclared, cores)
		return err
	})
	if err != nil {
		return err
	}

	cfg.Renamed(undeclared)
	for _, text := range notices {
		log.Info(text)
	}
	for _, text := range warnings {
		log.Warn(text)
	}
	return nil
}

// announceMoves posts a notice in the Slack channel of each renamed cluster whose records were moved, and returns the notices.
// moved contains the former names of those clusters.
func announceMoves(tx store.Tx, cfg *config.Config, moved []string) (notices []string, err error) {
	for _, c := range cfg.Clusters {
		if !slices.Contains(moved, c.Formerly) {
			continue
		}

		notice := fmt.Sprintf("@%s is now @%s. Its runs, queue and backups came along", c.Formerly, c.Name)
		if err := postInChannelOf(tx, c, notice); err != nil {
			return nil, err
		}
		notices = append(notices, notice)
	}
	return notices, nil
}

// announceUndeclaredRenames posts a warning for each cluster that was renamed without the config key `formerly`, and returns the
// warnings. undeclared maps former names to present names. cores contains the recorded addresses and host keys, by cluster name.
func announceUndeclaredRenames(tx store.Tx, cfg *config.Config, undeclared map[string]string, cores map[string][]string) ([]string, error) {
	var warnings []string
	for _, c := range cfg.Clusters {
		// If the new name is already on record, an earlier start gave the warning.
		if cores[c.Name] != nil {
			continue
		}

		for _, former := range slices.Sorted(maps.Keys(undeclared)) {
			if undeclared[former] != c.Name {
				continue
			}

			warning := clusteridentity.RenameAdvice(former, c.Name)
			if err := postInChannelOf(tx, c, "⚠️ "+warning); err != nil {
				return nil, err
			}
			warnings = append(warnings, warning)
		}
	}
	return warnings, nil
}

// postInChannelOf posts a sentence in a cluster's channel, if the cluster has a channel. It adds the final period.
func postInChannelOf(tx store.Tx, c config.Cluster, sentence string) error {
	if c.Channel == "" {
		return nil
	}
	return runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: c.Name, Text: sentence + "."})
}

// moveRecords moves the stored runs and backups of renamed clusters to their present names, and returns the former names that had
// records. It returns a *config.Error if records would pass to a cluster of other machines, as when two names were swapped.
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
// there are none. cores contains the recorded addresses and host keys by cluster name, which reveal the same machines under a new name.
func CheckNames(cfg *config.Config, cores map[string][]string, onResult func(Checked)) bool {
	c := &checker{emit: onResult, passed: true}
	_, problems := clusteridentity.Renames(cfg, cores)
	for _, mistake := range problems {
		c.fail("config", errors.New(mistake.String()))
	}

	undeclared := clusteridentity.UndeclaredRenames(cfg, cores)
	for _, name := range slices.Sorted(maps.Keys(undeclared)) {
		c.fail("clusters "+undeclared[name], errors.New(clusteridentity.RenameAdvice(name, undeclared[name])))
	}
	return c.passed
}

// checkClusterNames checks a config that is to replace the running config. It returns an error if more records would stay behind
// under a former name, or if a run is running on a cluster that the new config lacks. The error lists all such mistakes.
func (a *App) checkClusterNames(cfg *config.Config) error {
	// The recorded addresses and host keys of each cluster reveal the same machines under a new name.
	cores, err := a.cores(context.Background())
	if err != nil {
		return err
	}

	// Records that the running config already left behind don't prevent a reload.
	undeclared := clusteridentity.UndeclaredRenames(cfg, cores)
	maps.DeleteFunc(cores, func(name string, _ []string) bool {
		c, isKnown := a.cfg.Cluster(name)
		isFormerName := isKnown && c.Name != name
		return isFormerName && undeclared[name] != ""
	})

	var mistakes []error
	CheckNames(cfg, cores, func(c Checked) { mistakes = append(mistakes, errors.New(c.Text)) })

	err = a.store.View(context.Background(), func(tx store.Tx) error {
		isRunning := func(s runs.State) bool { return s == runs.Running }
		return runs.EachActive(tx, isRunning, func(r runs.Run) error {
			cluster := r.Request.Cluster
			_, isKnown := cfg.Cluster(cluster)
			isOnGroup := cluster == ""
			isRenamed := undeclared[cluster] != "" // CheckNames reports that.
			if isKnown || isOnGroup || isRenamed {
				return nil
			}

			mistakes = append(mistakes, fmt.Errorf("run %s (%s) is at work, and the config no longer has @%s: wait for its end, or cancel it",
				r.ID, r.Brief(), cluster))
			return nil
		})
	})
	return errors.Join(append(mistakes, err)...)
}

// cores returns, by cluster name, the recorded addresses and host keys by which alsbot recognizes a renamed cluster.
func (a *App) cores(ctx context.Context) (marks map[string][]string, err error) {
	err = a.store.View(ctx, func(tx store.Tx) error {
		marks, err = runs.Cores(tx)
		return err
	})
	return marks, err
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
