package reach

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// Target returns how a node of a cluster is reached. It finds the cluster in the config, and calls the function Target.
// The node may be a host of another cluster, in the form host@cluster that model.OfCluster gives it.
func (p *Prober) Target(cluster model.Cluster, node string) (executor.Target, error) {
	host, otherCluster, isOfOtherCluster := strings.Cut(node, "@")
	if isOfOtherCluster && mayLeaveCluster(cluster, node) {
		cluster = model.Cluster{Name: otherCluster}
		node = host
	}

	c, ok := p.cfg.Cluster(cluster.Name)
	if !ok {
		return executor.Target{}, fmt.Errorf("cluster @%s is no longer in alsbot's config", cluster.Name)
	}
	return Target(c, cluster.Nodes, node)
}

// mayLeaveCluster reports whether a step may go to a host of another cluster. The config must have chosen that host for steps of a roll,
// or the host must have made a backup that the run may use, which needs an operator there. No other name may lead to another cluster.
func mayLeaveCluster(cluster model.Cluster, host string) bool {
	isFromHost := func(a backups.Archive) bool { return model.OfCluster(a.Node, a.Cluster) == host }
	return runsStepsOn(cluster.Roll, host) || slices.ContainsFunc(cluster.History.Archives, isFromHost)
}

// runsStepsOn reports whether the config has chosen a host for steps of a roll.
func runsStepsOn(roll model.Roll, host string) bool {
	tasks := slices.Concat(roll.Drain, roll.Healthy, roll.Undrain)
	return slices.ContainsFunc(tasks, func(t model.Task) bool { return t.On == host })
}

// Target returns how a node of a configured cluster is reached. Everything that alsbot dials goes through here. The core is dialed at
// its own address. Another node is dialed at the address that the config gives it, or else at its IP address on the core's port.
// nodes are the cluster's nodes as far as they are known. A node that the config doesn't allow is an error, of type *model.Refusal.
func Target(c config.Cluster, nodes []kato.Node, node string) (executor.Target, error) {
	if c.IsHosts() {
		return hostTarget(c, node)
	}

	_, port, err := net.SplitHostPort(c.Core)
	if err != nil {
		return executor.Target{}, fmt.Errorf("clusters.%s.core: %w", c.Name, err)
	}

	t := CoreTarget(c)
	coreHost := CoreHost(c)
	t.Name = node + " (@" + c.Name + ")"
	namesCore := node == model.Core || node == coreHost || kato.IsLoopback(node)
	if namesCore || node == model.CoreOf(nodes, coreHost) {
		return t, nil
	}

	t.Addr = net.JoinHostPort(node, port)
	if addr, ok := c.Addresses[node]; ok {
		t.Addr = addr
	}
	return t, checkNode(c, node)
}

// CoreTarget returns how the core of a cluster is reached.
func CoreTarget(c config.Cluster) executor.Target {
	return targetAt(c, config.Host{Address: c.Core})
}

// targetAt returns how a machine is reached. The settings that the host or a bastion leaves open come from the cluster.
func targetAt(c config.Cluster, h config.Host) executor.Target {
	keysOf := func(file string, identities *config.Identities) (string, *executor.Identities) {
		if file == "" && identities == nil {
			return c.IdentityFile, (*executor.Identities)(c.Identities)
		}
		return file, (*executor.Identities)(identities)
	}

	viaFiles := make([]string, len(c.Bastions))
	viaIdentities := make([]*executor.Identities, len(c.Bastions))
	for i, bastion := range c.Bastions {
		viaFiles[i], viaIdentities[i] = keysOf(bastion.IdentityFile, bastion.Identities)
	}

	file, identities := keysOf(h.IdentityFile, h.Identities)
	target := executor.Target{
		Addr: h.Address, User: cmp.Or(h.User, c.User), IdentityFile: file, KnownHosts: c.KnownHosts,
		Via: c.Via, RunAs: c.RunAs, Legacy: c.LegacySSH, RunsDir: c.RunsDir,
	}
	return target.Through(viaFiles...).Offering(identities, viaIdentities...).InCluster(c.Name)
}

// CoreHost returns the name by which kato may know a cluster's core. That is the name of the node whose configured address is the
// core's address, or else the host part of the core's address.
func CoreHost(c config.Cluster) string {
	for _, node := range slices.Sorted(maps.Keys(c.Addresses)) {
		if c.Addresses[node] == c.Core {
			return node
		}
	}
	host, _, _ := net.SplitHostPort(c.Core)
	return host
}

// Machines merges the nodes that alsbot dials at the same address, so that nothing runs twice on one machine. It returns a warning
// for each merged node, and the findings of ForeignNodes.
func Machines(c config.Cluster, nodes []kato.Node) (machines []kato.Node, findings []model.Finding) {
	indexByAddress := map[string]int{} // The values are indexes into machines.
	for _, node := range nodes {
		target, _ := Target(c, nodes, node.IP) // ForeignNodes reports a node that the config doesn't allow.
		i, isDuplicate := indexByAddress[target.Addr]
		if !isDuplicate {
			indexByAddress[target.Addr] = len(machines)
			machines = append(machines, node)
			continue
		}

		kept := machines[i]
		other := node
		if other.IP == model.CoreOf(nodes, CoreHost(c)) { // The core keeps its name.
			kept, other = other, kept
		}

		machines[i] = kept.Merge(other)
		findings = append(findings, model.Finding{Level: model.Warn, Key: "one-machine", Subjects: []string{kept.IP, other.IP},
			Text: fmt.Sprintf("alsbot reaches %s and %s at the same address, so they count as one node, %[1]s", kept.IP, other.IP),
			Fix:  model.Advise("If they are two nodes, correct %s of the cluster in alsbot's config.", model.Typed("addresses"))})
	}

	return machines, append(findings, ForeignNodes(c, nodes)...)
}

// ForeignNodes returns a stopping finding for each node that the config doesn't allow. The core of a cloned cluster still lists the
// nodes of the original.
func ForeignNodes(c config.Cluster, nodes []kato.Node) (findings []model.Finding) {
	for _, node := range nodes {
		var refusal *model.Refusal
		if _, err := Target(c, nodes, node.IP); errors.As(err, &refusal) {
			findings = append(findings, model.Finding{
				Level: model.Stop, Key: "foreign-node", Subjects: []string{node.IP}, Text: refusal.Text, Fix: refusal.Next,
			})
		}
	}
	return findings
}

// TargetOf returns the machine and the account that a target leads to.
func TargetOf(node string, t executor.Target) model.Target {
	return model.Target{Node: node, Addr: t.Addr, User: t.User, RunAs: t.RunAs, Via: t.Via}
}

// RunsDirID identifies the directory in which a target keeps its commands.
func RunsDirID(t executor.Target) string {
	return t.RunsDir + " of " + t.User + " at " + t.Addr
}
