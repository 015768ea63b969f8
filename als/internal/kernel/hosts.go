package kernel

import "time"

// ClusterKind says what a cluster consists of.
type ClusterKind string

// The kinds of cluster. ALS has the zero value, because stored runs of earlier releases have no kind.
const (
	ALSCluster   ClusterKind = ""
	HostsCluster ClusterKind = "hosts"
)

// IsHosts reports whether the cluster consists of plain hosts, which have neither kato nor a core.
func (c Cluster) IsHosts() bool { return c.Kind == HostsCluster }

// Kinds says which kinds of cluster have an operation.
type Kinds int

// The values of Operation.Kinds.
const (
	OnALS Kinds = iota
	OnHosts
	OnBoth
)

// Has reports whether clusters of a kind have the operation.
func (k Kinds) Has(kind ClusterKind) bool {
	return k == OnBoth || (k == OnHosts) == (kind == HostsCluster)
}

// Roll has the config's tasks around the work on each node of a roll. They run on the node whose turn it is.
type Roll struct {
	Drain   []Task        `json:"drain,omitempty"`
	Healthy []Task        `json:"healthy,omitempty"` // These tasks only read.
	Undrain []Task        `json:"undrain,omitempty"`
	Pause   time.Duration `json:"pause,omitempty"` // Pause is the time between two nodes.
}

// OS has the config's limits on changes to the operating system.
type OS struct {
	Exclude     []string `json:"exclude,omitempty"`      // Exclude has patterns of package names, as path.Match reads them.
	NeverReboot []string `json:"never_reboot,omitempty"` // NeverReboot has nodes, as the field IP of a node names them.
}
