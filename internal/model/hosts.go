package model

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
)

// ClusterKind says what a cluster consists of.
type ClusterKind string

// The kinds of cluster. ALS has the zero value, because stored runs of earlier releases have no kind.
const (
	ALSCluster   ClusterKind = ""
	HostsCluster ClusterKind = "hosts"
)

// IsHosts reports whether the cluster consists of plain hosts, which have neither kato nor a core.
func (c Cluster) IsHosts() bool { return c.Kind == HostsCluster }

// FewHosts is the size up to which a cluster is small. alsbot then lists each host, and checks them all before each turn of a roll.
const FewHosts = 10

// IsLarge reports whether the cluster has more than FewHosts plain hosts. Its runs are stored in parts, and its messages count the
// hosts that are alike.
func (c Cluster) IsLarge() bool { return c.IsHosts() && len(c.Nodes) > FewHosts }

// Kinds says which kinds of cluster an operation is available on.
type Kinds int

// The values of Operation.Kinds.
const (
	OnALS Kinds = iota
	OnHosts
	OnBoth
)

// Has reports whether k includes a kind of cluster.
func (k Kinds) Has(kind ClusterKind) bool {
	switch k {
	case OnBoth:
		return true
	case OnHosts:
		return kind == HostsCluster
	default:
		return kind != HostsCluster
	}
}

// Roll contains the config's tasks around the work on each node of a roll. A task runs on the node whose turn it is, unless Task.On
// names a host. A host of another cluster is written as OfCluster returns it.
type Roll struct {
	Drain   []Task        `json:"drain,omitempty"`
	Healthy []Task        `json:"healthy,omitempty"` // These tasks only read.
	Undrain []Task        `json:"undrain,omitempty"`
	Pause   time.Duration `json:"pause,omitempty"` // Pause is the time between two nodes.
	// MaxUnavailable is how many hosts may be out of service at once. 0 means 1.
	MaxUnavailable int `json:"max_unavailable,omitempty"`
	// Ignore and Observe are the config's settings for the comparison of a plain host with its baseline.
	Ignore  []string      `json:"ignore,omitempty"`
	Observe time.Duration `json:"observe,omitempty"`
	// Addresses contains each plain host's address, without its port. Only planning needs it, so it isn't stored.
	Addresses map[string]string `json:"-"`
}

// OfCluster returns the Node of a step that runs on a host of another cluster. No host has an @ in its name.
func OfCluster(host, cluster string) string { return host + "@" + cluster }

// OS contains the config's limits on changes to the operating system.
type OS struct {
	Exclude     []string `json:"exclude,omitempty"`      // patterns of package names, as path.Match reads them
	NeverReboot []string `json:"never_reboot,omitempty"` // nodes, as kato.Node.Name names them
	// ExcludeOn contains further patterns for the nodes that other clusters list too. Its keys are the nodes as steps name them.
	ExcludeOn map[string][]string `json:"exclude_on,omitempty"`
	// NeverRestart contains patterns of the units that alsbot doesn't restart. NeverRestartOn adds patterns by node, as ExcludeOn does.
	NeverRestart   []string            `json:"never_restart,omitempty"`
	NeverRestartOn map[string][]string `json:"never_restart_on,omitempty"`
	// NoChangelogs is true if os.changelogs is off.
	NoChangelogs bool `json:"no_changelogs,omitempty"`
	// RemoveOldKernels is os.remove_old_kernels. KeepKernelsOn contains the nodes, as steps name them, that also belong to a cluster
	// without that setting.
	RemoveOldKernels bool     `json:"remove_old_kernels,omitempty"`
	KeepKernelsOn    []string `json:"keep_kernels_on,omitempty"`
	// UndoWithin is os.undo_within. It is 0 if no old packages are kept.
	UndoWithin time.Duration `json:"undo_within,omitempty"`
	// UndoesFailures is true if os.on_failure is undo.
	UndoesFailures bool `json:"undoes_failures,omitempty"`
}

// CheckPassed is the state of a check that passed, in the table of `status` on plain hosts. The columns of that table are
// host, check and state.
const CheckPassed = "ok"

// CheckRebooting is the state of a host that fails its checks while a run waits for it to return from a reboot.
const CheckRebooting = "rebooting"

// IsHostName reports whether a step's node is a plain host. The nodes of ALS have addresses, not names. The placeholders Core, for the
// main node of ALS, and Here, for alsbot's own host, don't count either.
func IsHostName(node string) bool {
	if node == "" || node == Core || node == Here {
		return false
	}
	isAddress := kato.IsIP(node) || kato.IsLoopback(node)
	return !isAddress
}

// ClusterKind returns whether the plan's steps are for plain hosts or for ALS. Steps on a host of another cluster, whose name contains
// an @, don't count. A run on ALS may use such a host, for example a load balancer, to take its nodes out of service.
func (p Plan) ClusterKind() ClusterKind {
	isOnPlainHost := func(s Step) bool { return IsHostName(s.Node) && !strings.Contains(s.Node, "@") }
	if slices.ContainsFunc(p.Steps, isOnPlainHost) {
		return HostsCluster
	}
	return ALSCluster
}
