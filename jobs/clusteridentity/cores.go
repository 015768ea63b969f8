// Package clusteridentity recognizes a cluster by the address and the host keys of its core, so that its records follow it when the config
// renames it. It also gives a machine the limits of all its names.
package clusteridentity

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// RecordCore stores the marks of a cluster's core, and returns what runs.Core has of them.
func RecordCore(ctx context.Context, st store.Store, c config.Cluster) ([]string, error) {
	now := marksOf(c)
	core, _ := runs.SplitMarks(now)
	var before []string
	err := st.View(ctx, func(tx store.Tx) (err error) { before, err = runs.Marks(tx, c.Name); return err })
	if err != nil || slices.Equal(before, now) {
		return core, err
	}
	return core, st.Update(ctx, func(tx store.Tx) error { return putMarks(tx, c.Name, now) })
}

// marksOf returns the marks by which a core is recognized: its address first, then its host keys.
// Plain hosts are recognized by all their addresses, and by the keys of the first host.
func marksOf(c config.Cluster) (marks []string) {
	if c.IsHosts() && len(c.Hosts) > 0 {
		for _, h := range c.Hosts {
			marks = append(marks, runs.HostMark(h.Endpoint(), c.Via))
		}
		first, _ := reach.Target(c, nil, c.Hosts[0].Name) // The name is the config's own.
		return append(marks, executor.OwnKeys(first)...)
	}
	return append([]string{strings.TrimSpace(c.Core + " " + c.Via)}, executor.OwnKeys(reach.CoreTarget(c))...)
}

// putMarks stores the marks of a core. A new address without a known host key is added to the old marks, because it may be another
// address of the same machine.
func putMarks(tx store.Tx, cluster string, now []string) error {
	// The address is the first mark, so a list of one mark has no host key.
	before, err := runs.Marks(tx, cluster)
	if err != nil || slices.Equal(before, now) || len(now) == 1 && slices.Contains(before, now[0]) {
		return err
	}
	if len(now) == 1 {
		now = append(before, now[0])
	}
	return runs.SetCore(tx, cluster, now)
}

// Listed returns the cluster that the config lists under a name, as its `name` or in `formerly`. Config.Cluster also knows the
// renames without `formerly`, so that runs at work can be followed to their end. Nothing new may start under such a name.
func Listed(cfg *config.Config, name string) (config.Cluster, bool) {
	c, known := cfg.Cluster(name)
	if !known || c.Name != name && c.Formerly != name {
		return config.Cluster{}, false
	}
	return c, true
}

// UndeclaredRenames finds clusters that the config has renamed without `formerly`. It maps their stored names to their present
// names. cores comes from runs.Cores. A rename gives exactly the same machines a name that is new. A cluster that was removed or
// split isn't renamed, whichever clusters have its machines now.
func UndeclaredRenames(cfg *config.Config, cores map[string][]string) map[string]string {
	machines := cfg.Machines()
	present := map[string]string{}
	for former, marks := range cores {
		if _, known := cfg.Cluster(former); known {
			continue
		}

		ids := machine.Marked(marks)
		wasHosts := slices.ContainsFunc(marks, runs.IsHostMark)
		if wasHosts { // A cluster that has all these hosts has the first.
			ids = ids[:1]
		}

		for _, id := range ids {
			for _, name := range machines.Names(id) {
				c, _ := cfg.Cluster(name.Cluster)
				isNew := cores[c.Name] == nil || slices.Contains(marks, successorMark(c.Name))
				isSame := c.IsHosts() == wasHosts && (!wasHosts || machines.Set(c.Name) == machine.SetOf(machine.Marked(marks)))
				if isNew && isSame && present[former] == "" {
					present[former] = c.Name
				}
			}
		}
	}

	return present
}

// successorMark is added to the marks of a name that was replaced without `formerly`. Once the new name is on record too, nothing
// else tells that rename from the removal of a second name.
func successorMark(present string) string { return "now @" + present }

// Register stores which machine each name of a whole config stands for, and the address and the host keys of each cluster's core.
// For a new cluster it also stores now as the time at which alsbot first saw it.
func Register(ctx context.Context, st store.Store, cfg *config.Config, now time.Time) error {
	ids := cfg.Machines().IDs()
	registerClusters := registration(cfg.Clusters, now)
	listed := *cfg
	listed.Renamed(nil)
	return st.Update(ctx, func(tx store.Tx) error {
		cores, err := runs.Cores(tx)
		for former, present := range UndeclaredRenames(&listed, cores) {
			if cores[present] == nil {
				err = errors.Join(err, runs.SetCore(tx, former, append(cores[former], successorMark(present))))
			}
		}
		return errors.Join(err, machinestore.Register(tx, ids), registerClusters(tx))
	})
}

// RenameAdvice explains a rename that UndeclaredRenames has found, and which line the config lacks.
func RenameAdvice(former, present string) string {
	return fmt.Sprintf("@%s is now @%s in the config, and its runs, queue and backups stay behind. To take them along, add `formerly: "+
		"%s` below `name: %s`", former, present, former, present)
}

// registration reads the host keys of some clusters, and returns the transaction that stores them.
func registration(seen []config.Cluster, now time.Time) func(store.Tx) error {
	var marks [][]string
	for _, c := range seen {
		marks = append(marks, marksOf(c))
	}

	return func(tx store.Tx) (err error) {
		for i, c := range seen {
			err = errors.Join(err, putMarks(tx, c.Name, marks[i]))
			if _, known, bad := report.Met.Get(tx, c.Name); !known {
				err = errors.Join(err, bad, report.Met.Put(tx, c.Name, now.UTC().Round(0)))
			}
		}
		return err
	}
}
