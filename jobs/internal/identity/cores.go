// Package identity recognizes a cluster by the address and the host keys of its core, so that its records follow it when the config
// renames it.
package identity

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/als/kato"
	"alsbot/config"
	"alsbot/executor"
	"alsbot/internal/machine"
	"alsbot/internal/machinestore"
	"alsbot/jobs/internal/reach"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// RecordCore stores the marks of a cluster's core, and returns them.
func RecordCore(ctx context.Context, st store.Store, c config.Cluster) ([]string, error) {
	now := marksOf(c)
	var before []string
	err := st.View(ctx, func(tx store.Tx) (err error) { before, err = runs.Core(tx, c.Name); return err })
	if err != nil || slices.Equal(before, now) {
		return now, err
	}
	return now, st.Update(ctx, func(tx store.Tx) error { return putMarks(tx, c.Name, now) })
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
	return append([]string{Address(c)}, executor.OwnKeys(reach.CoreTarget(c))...)
}

// putMarks stores the marks of a core. A new address without a known host key is added to the old marks, because it may be another
// address of the same machine.
func putMarks(tx store.Tx, cluster string, now []string) error {
	// The address is the first mark, so a list of one mark has no host key.
	before, err := runs.Core(tx, cluster)
	if err != nil || slices.Equal(before, now) || len(now) == 1 && slices.Contains(before, now[0]) {
		return err
	}
	if len(now) == 1 {
		now = append(before, now[0])
	}
	return runs.SetCore(tx, cluster, now)
}

// Address returns the address of a cluster's core, with its bastions. Two clusters with the same Address are one cluster.
// For plain hosts, it returns the mark of the first.
func Address(c config.Cluster) string {
	if len(c.Hosts) > 0 {
		return runs.HostMark(c.Hosts[0].Endpoint(), c.Via)
	}
	return strings.TrimSpace(c.Core + " " + c.Via)
}

// NamesOfCore returns the entries of the config that lead to a cluster's core or to one of its hosts, the cluster's own included.
func NamesOfCore(cfg *config.Config, c config.Cluster) (same []config.Cluster) {
	for i := range cfg.Clusters {
		if other := &cfg.Clusters[i]; c.SharesMachine(other) {
			same = append(same, *other)
		}
	}
	return same
}

// UndeclaredRenames finds clusters that the config has renamed without `formerly`. It maps their stored names to their present
// names. cores comes from runs.Cores.
func UndeclaredRenames(cfg *config.Config, cores map[string][]string) map[string]string {
	present := map[string]string{}
	for name, marks := range cores {
		if _, known := cfg.Cluster(name); known {
			continue
		}
		if i := slices.IndexFunc(cfg.Clusters, func(c config.Cluster) bool { return slices.Contains(marks, Address(c)) }); i >= 0 {
			present[name] = cfg.Clusters[i].Name
		}
	}
	return present
}

// RenameAdvice explains a rename that UndeclaredRenames has found, and which line the config lacks.
func RenameAdvice(former, present string) string {
	return fmt.Sprintf("@%s is now @%s in the config, and its runs, queue and backups stay behind. To take them along, add `formerly: "+
		"%s` below `name: %s`", former, present, former, present)
}

// RegisterClusters stores the address and the host keys of each cluster's core. For a new cluster it also stores now as the time
// at which alsbot first saw it.
func RegisterClusters(ctx context.Context, st store.Store, seen []config.Cluster, now time.Time) error {
	var marks [][]string
	for _, c := range seen {
		marks = append(marks, marksOf(c))
	}
	return st.Update(ctx, func(tx store.Tx) (err error) {
		err = machinestore.Register(tx, machinesOf(seen))
		for i, c := range seen {
			err = errors.Join(err, putMarks(tx, c.Name, marks[i]))
			if _, known, bad := report.Met.Get(tx, c.Name); !known {
				err = errors.Join(err, bad, report.Met.Put(tx, c.Name, now.UTC().Round(0)))
			}
		}
		return err
	})
}

// machinesOf returns the machine that each plain host and each core of some clusters stands for.
func machinesOf(clusters []config.Cluster) map[machine.Name]machine.ID {
	ids := map[machine.Name]machine.ID{}
	for _, c := range clusters {
		if !c.IsHosts() {
			ids[machine.Name{Cluster: c.Name, Node: kato.Core}] = machine.ID(Address(c))
		}
		for _, h := range c.Hosts {
			ids[machine.Name{Cluster: c.Name, Node: h.Name}] = machine.ID(strings.TrimSpace(h.Endpoint() + " " + c.Via))
		}
	}
	return ids
}
