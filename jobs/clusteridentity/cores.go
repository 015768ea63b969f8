// Package clusteridentity recognizes a cluster by the address and the host keys of its core, so that its records follow it when the config
// renames it. It also gives a machine the limits of all its names.
package clusteridentity

import (
	"context"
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

// RecordCore stores a cluster's marks, if they changed. These are the addresses and SSH host keys by which alsbot recognizes the cluster
// after a rename. It returns them as runs.Core does, which leaves out most addresses of a large cluster.
func RecordCore(ctx context.Context, st store.Store, c config.Cluster) ([]string, error) {
	marks := marksOf(c)
	coreMarks, _ := runs.SplitMarks(marks)

	var stored []string
	err := st.View(ctx, func(tx store.Tx) (err error) {
		stored, err = runs.Marks(tx, c.Name)
		return err
	})
	if err != nil || slices.Equal(stored, marks) {
		return coreMarks, err
	}

	return coreMarks, st.Update(ctx, func(tx store.Tx) error { return putMarks(tx, c.Name, marks) })
}

// marksOf returns the marks by which alsbot recognizes a cluster after a rename. For ALS, they are the address of the core node, and
// then its SSH host keys. For plain hosts, they are all the addresses, and then the keys of the first host.
func marksOf(c config.Cluster) (marks []string) {
	if c.IsHosts() && len(c.Hosts) > 0 {
		for _, h := range c.Hosts {
			marks = append(marks, runs.HostMark(h.Endpoint(), c.Via))
		}
		first, _ := reach.Target(c, nil, c.Hosts[0].Name) // This can't fail, because the name comes from the config.
		return append(marks, executor.OwnKeys(first)...)
	}

	address := strings.TrimSpace(c.Core + " " + c.Via)
	return append([]string{address}, executor.OwnKeys(reach.CoreTarget(c))...)
}

// putMarks stores the marks by which a cluster is recognized: its address, and then its SSH host keys. A new address without a known
// host key is added to the old marks instead of replacing them, because it may be another address of the same machine.
func putMarks(tx store.Tx, cluster string, marks []string) error {
	stored, err := runs.Marks(tx, cluster)
	if err != nil {
		return err
	}
	if slices.Equal(stored, marks) {
		return nil
	}

	hasOnlyAddress := len(marks) == 1 // The address is the first mark.
	if hasOnlyAddress {
		if slices.Contains(stored, marks[0]) {
			return nil
		}
		marks = append(stored, marks[0])
	}

	return runs.SetCore(tx, cluster, marks)
}

// Listed returns the cluster that the config lists under a name, as its `name` or in `formerly`. Config.Cluster also accepts names that
// were replaced without `formerly`, so that running runs can be followed to their end. Nothing new may start under such a name.
func Listed(cfg *config.Config, name string) (config.Cluster, bool) {
	c, known := cfg.Cluster(name)
	isListed := c.Name == name || c.Formerly == name
	if !known || !isListed {
		return config.Cluster{}, false
	}
	return c, true
}

// UndeclaredRenames finds clusters that the config renamed without `formerly`. It maps their stored names to their present names.
// cores contains the stored addresses and host keys of each cluster. A rename gives exactly the same machines a new name.
// A cluster that was removed or split doesn't count as renamed, whichever clusters contain its machines now.
func UndeclaredRenames(cfg *config.Config, cores map[string][]string) map[string]string {
	present := map[string]string{}
	for former, marks := range cores {
		if _, known := cfg.Cluster(former); known {
			continue
		}
		if successor, found := findSuccessor(cfg, cores, marks); found {
			present[former] = successor
		}
	}

	return present
}

// findSuccessor returns the name of the first configured cluster that is new and consists of the same machines as a former cluster.
// marks contains the stored addresses and host keys of the former cluster, and cores those of all clusters.
func findSuccessor(cfg *config.Config, cores map[string][]string, marks []string) (successor string, found bool) {
	machines := cfg.Machines()
	ids := machine.Marked(marks)
	wasHosts := slices.ContainsFunc(marks, runs.IsHostMark)
	if wasHosts { // A cluster that contains all these hosts contains the first, so it is enough to search from there.
		ids = ids[:1]
	}

	for _, id := range ids {
		for _, name := range machines.Names(id) {
			c, _ := cfg.Cluster(name.Cluster)
			// A name is new if nothing is stored under it, or if an earlier start noted it as this cluster's successor.
			isNew := cores[c.Name] == nil || slices.Contains(marks, successorMark(c.Name))
			if !isNew || c.IsHosts() != wasHosts {
				continue
			}

			hasSameMachines := !wasHosts || machines.Set(c.Name) == machine.SetOf(machine.Marked(marks))
			if hasSameMachines {
				return c.Name, true
			}
		}
	}

	return "", false
}

// successorMark returns the mark that is added to the marks of a name that was replaced without `formerly`. Once the new name is
// stored too, nothing else distinguishes that rename from the removal of a second name.
func successorMark(present string) string { return "now @" + present }

// Register stores which machine each host name in a whole config stands for, and the addresses and host keys of each cluster.
// They let alsbot recognize a cluster after a rename. For a new cluster it also stores now as the time at which alsbot first saw it.
func Register(ctx context.Context, st store.Store, cfg *config.Config, now time.Time) error {
	ids := cfg.Machines().IDs()
	registerClusters := registration(cfg.Clusters, now)
	listed := *cfg
	listed.Renamed(nil) // This copy knows only the names that the config lists.

	return st.Update(ctx, func(tx store.Tx) error {
		cores, err := runs.Cores(tx)
		if err != nil {
			return err
		}

		// The old record of a cluster that was renamed without `formerly` gets a note of the new name, for later starts.
		for former, present := range UndeclaredRenames(&listed, cores) {
			if cores[present] != nil {
				continue
			}
			if err := runs.SetCore(tx, former, append(cores[former], successorMark(present))); err != nil {
				return err
			}
		}

		if err := machinestore.Register(tx, ids); err != nil {
			return err
		}
		return registerClusters(tx)
	})
}

// RenameAdvice explains a rename that UndeclaredRenames found, and which line the config lacks.
func RenameAdvice(former, present string) string {
	return fmt.Sprintf("@%s is now @%s in the config, and its runs, queue and backups stay behind. To take them along, add `formerly: "+
		"%s` below `name: %s`", former, present, former, present)
}

// registration reads the addresses and host keys of some clusters now, and returns a function that stores them in a transaction.
// For a new cluster, that function also stores now as the time at which alsbot first saw it.
func registration(clusters []config.Cluster, now time.Time) func(store.Tx) error {
	var marks [][]string
	for _, c := range clusters {
		marks = append(marks, marksOf(c))
	}

	return func(tx store.Tx) error {
		for i, c := range clusters {
			if err := putMarks(tx, c.Name, marks[i]); err != nil {
				return err
			}

			_, known, err := report.Met.Get(tx, c.Name)
			if err != nil {
				return err
			}
			if known {
				continue
			}
			if err := report.Met.Put(tx, c.Name, now.UTC().Round(0)); err != nil {
				return err
			}
		}

		return nil
	}
}
