package config

import (
	"slices"
	"strconv"
	"time"
)

// The kinds of cluster.
const (
	KindALS   = "als"
	KindHosts = "hosts" // Plain Debian or Ubuntu machines, without kato and without a core.
)

// Host is one machine of a cluster of the kind hosts.
type Host struct {
	Name    string   `koanf:"name"`
	Address string   `koanf:"address"` // Address is written host:port. Load also accepts the forms of package hostform.
	Roles   []string `koanf:"roles"`   // Procedures choose hosts by these words, with role:NAME.
	// User takes the place of the cluster's user. A host with IdentityFile or Identities gets none of the cluster's keys.
	User         string      `koanf:"user" json:",omitempty"`
	IdentityFile string      `koanf:"identity_file" json:",omitempty"`
	Identities   *Identities `koanf:"identities" json:",omitempty"`
}

// Roll contains the steps that surround the work on each node, when alsbot works on one node after the other.
type Roll struct {
	Drain   []Step        `koanf:"drain"`
	Healthy []Step        `koanf:"healthy"` // These steps only read.
	Undrain []Step        `koanf:"undrain"`
	Pause   time.Duration `koanf:"pause"` // Pause is the time between two nodes.
	// MaxUnavailable is how many plain hosts may be out of service at once, as a number or a percentage. Empty means 1.
	MaxUnavailable string `koanf:"max_unavailable" json:",omitempty"`
	// Ignore contains patterns of the units, sites, ports and mounts that needn't be back after a plain host's turn.
	Ignore []string `koanf:"ignore" json:",omitempty"`
	// Observe is how long restarted services must keep running on the first host. 0 stands for the default.
	Observe time.Duration `koanf:"observe" json:",omitempty"`
}

// budgetForm matches a value of max_unavailable. Its groups are the number and the percent sign.
var budgetForm = form(`^([0-9]{1,6}) ?(%?)$`)

// Budget returns how many of the cluster's nodes may be out of service at once, according to roll.max_unavailable, such as 2 or 25%.
// A percentage is rounded down, to at least 1. ALS nodes go one at a time.
func (c Cluster) Budget() int {
	parts := budgetForm().FindStringSubmatch(c.Roll.MaxUnavailable)
	if parts == nil || !c.IsHosts() {
		return 1
	}

	number, unit := parts[1], parts[2]
	budget, _ := strconv.Atoi(number) // The pattern matched at most six digits.
	if unit == "%" {
		budget = len(c.Hosts) * budget / 100
	}
	return max(budget, 1)
}

// OS limits what alsbot does to the operating system of a cluster's nodes.
type OS struct {
	Exclude     []string `koanf:"exclude"` // Exclude contains patterns of package names, as path.Match reads them.
	NeverReboot []string `koanf:"never_reboot"`
	// RebootSelf lets alsbot reboot the node that it runs on.
	RebootSelf bool `koanf:"reboot_self" json:",omitempty"`
	// NeverRestart contains names or patterns of services and containers, with or without ".service" and ".container".
	NeverRestart []string `koanf:"never_restart" json:",omitempty"`
	// RemoveOldKernels lets `os patch` purge a node's old kernels before it installs updates there.
	RemoveOldKernels bool `koanf:"remove_old_kernels" json:",omitempty"`
	// Changelogs lets nodes download the changelogs of their updates, which name the CVEs. nil means true.
	Changelogs *bool `koanf:"changelogs" json:",omitempty"`
	// MaxAge is how long a security fix may wait before it counts as late.
	MaxAge time.Duration `koanf:"max_age" json:",omitempty"`
	// UndoWithin is how long plain hosts keep the packages that `os patch` replaced. 0 keeps none.
	UndoWithin time.Duration `koanf:"undo_within" json:",omitempty"`
	// OnFailure says what follows if `os patch` breaks a plain host: "stop" or "undo".
	OnFailure string `koanf:"on_failure" json:",omitempty"`
}

// These are the values of os.on_failure.
const (
	stopOnFailure = "stop"
	undoOnFailure = "undo"
)

// UndoesFailures reports whether alsbot may undo an update by itself.
func (o OS) UndoesFailures() bool { return o.OnFailure == undoOnFailure }

// These are the defaults of os.max_age and os.undo_within.
const (
	usualFixAge     = 14 * 24 * time.Hour
	usualUndoWithin = 7 * 24 * time.Hour
)

// IsHosts reports whether the cluster consists of plain hosts. A cluster that only lists hosts counts too, so that a mistake in
// its kind leads to no further problems.
func (c Cluster) IsHosts() bool {
	listsOnlyHosts := len(c.Hosts) > 0 && c.Core == ""
	return c.Kind == KindHosts || listsOnlyHosts
}

// Host returns the host with this name.
func (c Cluster) Host(name string) (Host, bool) {
	if i := slices.IndexFunc(c.Hosts, func(h Host) bool { return h.Name == name }); i >= 0 {
		return c.Hosts[i], true
	}
	return Host{}, false
}

// HostNames returns the names of the cluster's hosts, in the order of the config.
func (c Cluster) HostNames() (names []string) {
	for _, h := range c.Hosts {
		names = append(names, h.Name)
	}
	return names
}

// SecretOf returns the path under which Config.Secret finds the secret of a step of the cluster's roll, or "" if the step has none.
func (c Cluster) SecretOf(s Step) string { return secretOf("clusters", c.Name, s) }

// HasHosts reports whether any cluster consists of plain hosts.
func (c *Config) HasHosts() bool {
	for i := range c.Clusters { // A Cluster is too large to copy for each command.
		if c.Clusters[i].IsHosts() {
			return true
		}
	}
	return false
}

// OnlyHosts reports whether the config has plain hosts and no ALS cluster.
func (c *Config) OnlyHosts() bool {
	return c.HasHosts() && !slices.ContainsFunc(c.Clusters, func(cl Cluster) bool { return !cl.IsHosts() })
}
