package config

import (
	"slices"
	"strings"
	"sync"

	"alsbot/internal/config/window"
	"alsbot/internal/machine"
)

// machineCache contains the index of a config's machines, and the addresses that the index was built from.
type machineCache struct {
	index     *machine.Index
	builtFrom []clusterAddresses

	// sealed is the config on which Seal was called. The two maps then cache the results of ApprovalOf and WindowsOf, by cluster.
	sealed             *Config
	approvals, windows sync.Map
}

// Seal promises that nobody will change the clusters or the rules of approval any more. A query about one cluster then takes the
// same time however many clusters there are. Call it before the config is in use. A copy of the config isn't sealed.
func (c *Config) Seal() {
	c.machines = c.resolveMachines()
	c.machines.sealed = c
}

func (c *Config) isSealed() bool { return c.machines != nil && c.machines.sealed == c }

// cached returns the answer that is stored for a cluster in answers. If there is none yet, it calls find and stores the result.
func cached[T any](answers *sync.Map, cluster string, find func(string) T) T {
	answer, known := answers.Load(cluster)
	if !known {
		answer, _ = answers.LoadOrStore(cluster, find(cluster))
	}
	typed, _ := answer.(T) // A map has only one type of answer.
	return typed
}

// clusterAddresses contains the keys of a cluster that say where its machines are.
type clusterAddresses struct {
	name, core, via string
	hosts           []Host
}

// resolveMachines finds out which names in the config are one machine.
func (c *Config) resolveMachines() *machineCache {
	var listings []machine.Listing
	var addresses []clusterAddresses
	for i := range c.Clusters {
		cl := &c.Clusters[i]
		listings = append(listings, cl.machineListings()...)
		addresses = append(addresses, clusterAddresses{name: cl.Name, core: cl.Core, via: cl.Via, hosts: slices.Clone(cl.Hosts)})
	}
	return &machineCache{index: machine.NewIndex(listings), builtFrom: addresses}
}

// machineListings returns the cluster's entries for the index that finds out which configured names are the same machine. There is one
// for the main node of an ALS cluster (its core), and one for each plain host.
func (c *Cluster) machineListings() (listings []machine.Listing) {
	add := func(node, address string) {
		if address != "" {
			listings = append(listings, machine.Listing{Cluster: c.Name, Node: node, ID: machine.IDOf(address, c.Via)})
		}
	}

	add(onCore, c.Core)
	for _, h := range c.Hosts {
		add(h.Name, h.Address)
	}
	return listings
}

// isCurrentFor reports whether the clusters still have the names and addresses that the cache was built from. m may be nil.
func (m *machineCache) isCurrentFor(clusters []Cluster) bool {
	if m == nil || len(m.builtFrom) != len(clusters) {
		return false
	}

	for i := range clusters {
		if !m.builtFrom[i].matches(&clusters[i]) {
			return false
		}
	}
	return true
}

// matches reports whether a cluster has this name, core and bastions, and hosts with these names and addresses.
func (a *clusterAddresses) matches(cl *Cluster) bool {
	if cl.Name != a.name || cl.Core != a.core || cl.Via != a.via {
		return false
	}
	if len(cl.Hosts) != len(a.hosts) {
		return false
	}

	for i := range cl.Hosts {
		if cl.Hosts[i].Name != a.hosts[i].Name || cl.Hosts[i].Address != a.hosts[i].Address {
			return false
		}
	}
	return true
}

// Machines returns the index that says which names in the config are the same machine, such as a host that two clusters list. Load builds
// it once. For a Config that a program has built or changed itself, each call builds it again.
func (c *Config) Machines() *machine.Index {
	cannotChange := c.loading || c.isSealed()
	if cannotChange || c.machines.isCurrentFor(c.Clusters) {
		return c.machines.index
	}
	return c.resolveMachines().index
}

// sharing returns the other clusters that share a machine with a cluster, and for which matters returns true.
func (c *Config) sharing(cluster string, matters func(*Cluster) bool) (others []Cluster) {
	// A list of schedules calls this function for each of its rows. Usually no cluster matters, and the machines needn't be compared.
	if !c.anyCluster(matters) {
		return nil
	}

	for _, name := range c.Machines().Sharing(cluster) {
		if other, _ := c.Cluster(name); matters(&other) {
			others = append(others, other)
		}
	}

	return others
}

// anyCluster reports whether some cluster meets a condition. Unlike slices.ContainsFunc, it doesn't copy the clusters, which are large.
func (c *Config) anyCluster(condition func(*Cluster) bool) bool {
	for i := range c.Clusters {
		if condition(&c.Clusters[i]) {
			return true
		}
	}
	return false
}

// WindowsOf returns the maintenance windows that apply to a cluster. They are open only while the windows of all clusters that
// share a machine with it are open too. Windows that would leave no time at all don't apply.
func (c *Config) WindowsOf(cluster string) []Window {
	if _, known := c.index[cluster]; known && c.isSealed() {
		return cached(&c.machines.windows, cluster, c.findWindows)
	}
	return c.findWindows(cluster)
}

// findWindows computes the result of WindowsOf, without the cache.
func (c *Config) findWindows(cluster string) []Window {
	cl, _ := c.Cluster(cluster)
	windows, _ := c.commonWindows(cl)
	return windows
}

// commonWindows narrows the maintenance windows of a cluster to the times at which the clusters that share a machine with it have an
// open window too. ignored names the clusters whose windows don't apply, because they would leave no time at all.
func (c *Config) commonWindows(cl Cluster) (windows []Window, ignored []string) {
	var lists [][]Window // lists contains each distinct list of windows that has to be open.
	if len(cl.Windows) > 0 {
		lists = append(lists, cl.Windows)
	}

	var obeyed []string // obeyed names the other clusters that narrow the windows.
	hasWindows := func(other *Cluster) bool { return len(other.Windows) > 0 }
	for _, other := range c.sharing(cl.Name, hasWindows) {
		isSame := func(list []Window) bool { return window.Text(list) == window.Text(other.Windows) }
		switch {
		case slices.ContainsFunc(lists, isSame):
			if !isSame(cl.Windows) {
				obeyed = append(obeyed, other.Name)
			}
		case len(cl.Windows) > 0 && window.Common(cl.Windows, other.Windows) == nil:
			ignored = append(ignored, other.Name)
		default:
			lists = append(lists, other.Windows)
			obeyed = append(obeyed, other.Name)
		}
	}

	if len(obeyed) == 0 {
		return cl.Windows, ignored
	}
	if common := window.Common(lists[0], lists[1:]...); common != nil {
		return common, ignored
	}

	// No time suits all clusters together, so only the cluster's own windows apply.
	return cl.Windows, append(ignored, obeyed...)
}

// warnSharedMachines warns if the cluster at index i shares a machine with an earlier cluster, and if the windows of the clusters that
// share its machines can't all be obeyed.
func (c *Config) warnSharedMachines(i int) {
	cl := c.Clusters[i]
	key := at("clusters", i)
	others := c.Machines().Sharing(cl.Name)
	// Only the later of two such clusters gets the warning.
	if len(others) > 0 && c.index[others[0]] < i {
		switch first := c.Clusters[c.index[others[0]]]; {
		case cl.IsHosts():
			c.warnf("%s.hosts: has a host of %s: the two clusters share a queue and their freezes", key, first.Name)
		case first.IsHosts():
			c.warnf("%s.core: is also a host of %s: the two clusters share a queue and their freezes", key, first.Name)
		default:
			c.warnf("%s.core: is also the core of %s: they share a queue, but each has its own runs and backups", key, first.Name)
		}
	}

	if _, ignored := c.commonWindows(cl); len(ignored) > 0 {
		c.warnf("%s.windows: %s shares machines with %s, and their windows don't overlap, so %s ignores theirs. "+
			"Give these clusters a common window", key, cl.Name, strings.Join(ignored, ", "), cl.Name)
	}
}
