package config

import (
	"slices"
	"strings"
	"sync"

	"alsbot/internal/config/window"
	"alsbot/internal/machine"
)

// resolved has the machines of a config, and the keys that they were resolved from.
type resolved struct {
	index *machine.Index
	from  []placement

	// sealed is the config that has promised not to change. The maps then keep the rules of each cluster that was asked for.
	sealed             *Config
	approvals, windows sync.Map
}

// Seal promises that nobody will change the clusters or the rules of approval any more. Questions about one cluster then take the
// same time however many clusters there are. Call it before the config is in use. A copy of the config isn't sealed.
func (c *Config) Seal() {
	c.machines = c.resolveMachines()
	c.machines.sealed = c
}

func (c *Config) isSealed() bool { return c.machines != nil && c.machines.sealed == c }

// remembered returns the answer for a cluster, and finds it only the first time.
func remembered[T any](answers *sync.Map, cluster string, find func(string) T) T {
	answer, known := answers.Load(cluster)
	if !known {
		answer, _ = answers.LoadOrStore(cluster, find(cluster))
	}
	typed, _ := answer.(T) // A map has only one type of answer.
	return typed
}

// placement has the keys of a cluster that say where its machines are.
type placement struct {
	name, core, via string
	hosts           []Host
}

// resolveMachines finds out which names in the config are one machine.
func (c *Config) resolveMachines() *resolved {
	var all []machine.Listing
	var from []placement
	for i := range c.Clusters {
		cl := &c.Clusters[i]
		all = append(all, cl.listings()...)
		from = append(from, placement{name: cl.Name, core: cl.Core, via: cl.Via, hosts: slices.Clone(cl.Hosts)})
	}
	return &resolved{index: machine.NewIndex(all), from: from}
}

func (c *Cluster) listings() (all []machine.Listing) {
	add := func(node, address string) {
		if address != "" {
			all = append(all, machine.Listing{Cluster: c.Name, Node: node, ID: machine.IDOf(address, c.Via)})
		}
	}
	add(onCore, c.Core)
	for _, h := range c.Hosts {
		add(h.Name, h.Address)
	}
	return all
}

// fits reports whether the clusters still have the names and addresses that were resolved.
func (r *resolved) fits(clusters []Cluster) bool {
	if r == nil || len(r.from) != len(clusters) {
		return false
	}

	for i := range clusters {
		now, then := &clusters[i], &r.from[i]
		if now.Name != then.name || now.Core != then.core || now.Via != then.via || len(now.Hosts) != len(then.hosts) {
			return false
		}
		for k := range now.Hosts {
			if now.Hosts[k].Name != then.hosts[k].Name || now.Hosts[k].Address != then.hosts[k].Address {
				return false
			}
		}
	}

	return true
}

// Machines says which names in the config are one machine. Load resolves them once. For a Config that a program has built or
// changed itself, each call resolves them again.
func (c *Config) Machines() *machine.Index {
	if c.loading || c.isSealed() || c.machines.fits(c.Clusters) {
		return c.machines.index
	}
	return c.resolveMachines().index
}

// sharing returns the other clusters that have a machine of a cluster, and that matter to the caller. A list of schedules asks for
// each of its rows, and usually no cluster matters, so that is checked before the machines are.
func (c *Config) sharing(cluster string, matters func(*Cluster) bool) (others []Cluster) {
	first := 0
	for first < len(c.Clusters) && !matters(&c.Clusters[first]) {
		first++
	}

	if first == len(c.Clusters) {
		return nil
	}

	for _, name := range c.Machines().Sharing(cluster) {
		if other, _ := c.Cluster(name); matters(&other) {
			others = append(others, other)
		}
	}

	return others
}

// WindowsOf returns the maintenance windows that apply to a cluster. They are open only while the windows of all clusters that
// share a machine with it are open too. Windows that would leave no time at all don't apply.
func (c *Config) WindowsOf(cluster string) []Window {
	if _, known := c.index[cluster]; known && c.isSealed() {
		return remembered(&c.machines.windows, cluster, c.findWindows)
	}
	return c.findWindows(cluster)
}

func (c *Config) findWindows(cluster string) []Window {
	cl, _ := c.Cluster(cluster)
	windows, _ := c.commonWindows(cl)
	return windows
}

// commonWindows is WindowsOf, and also returns the clusters whose windows don't apply.
func (c *Config) commonWindows(cl Cluster) (windows []Window, ignored []string) {
	var lists [][]Window
	if len(cl.Windows) > 0 {
		lists = append(lists, cl.Windows)
	}

	var obeyed []string
	for _, other := range c.sharing(cl.Name, func(other *Cluster) bool { return len(other.Windows) > 0 }) {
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
	return cl.Windows, append(ignored, obeyed...)
}

// warnShared warns of a cluster that has a machine of an earlier one, and of windows that can't all be obeyed.
func (c *Config) warnShared(i int) {
	cl := c.Clusters[i]
	p := at("clusters", i)
	others := c.Machines().Sharing(cl.Name)
	if len(others) > 0 && c.index[others[0]] < i {
		switch first := c.Clusters[c.index[others[0]]]; {
		case cl.IsHosts():
			c.warnf("%s.hosts: has a host of %s: the two clusters share a queue and their freezes", p, first.Name)
		case first.IsHosts():
			c.warnf("%s.core: is also a host of %s: the two clusters share a queue and their freezes", p, first.Name)
		default:
			c.warnf("%s.core: is also the core of %s: they share a queue, but each has its own runs and backups", p, first.Name)
		}
	}

	if _, ignored := c.commonWindows(cl); len(ignored) > 0 {
		c.warnf("%s.windows: %s shares machines with %s, and their windows don't overlap, so %s ignores theirs. "+
			"Give these clusters a common window", p, cl.Name, strings.Join(ignored, ", "), cl.Name)
	}
}
