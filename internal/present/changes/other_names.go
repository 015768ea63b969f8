package changes

import (
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// otherNames contains the names that the machines of some clusters have or had in other clusters. Its keys are those other clusters.
type otherNames map[string][]otherName

// otherName is the name of a machine in another cluster, with the period in which the machine had that name.
type otherName struct {
	node              string
	machinestore.Stay      // The zero Stay covers all times.
	isPresent         bool // The config still contains the name.
}

// otherNamesOf finds the other clusters that list, or once listed, a present machine of these clusters, and the machine's names there.
// A report needs them because a change on such a cluster may have reached the machine.
func otherNamesOf(tx store.Tx, cfg *config.Config, clusters []string) (otherNames, error) {
	staysByName, err := machinestore.AllStays(tx)
	if err != nil {
		return nil, err
	}

	// The config has the present names.
	names := otherNames{}
	isOfClusters := map[machine.ID]bool{}
	machines := cfg.Machines()
	for _, cluster := range clusters {
		for _, member := range machines.Of(cluster) {
			isOfClusters[member.ID] = true
			for _, name := range machines.Names(member.ID) {
				names[name.Cluster] = append(names[name.Cluster], otherName{node: name.Node, isPresent: true})
			}
		}
	}

	// The store has the earlier names. A stay is a period in which a name belonged to one machine.
	for name, stays := range staysByName {
		if renamed, known := cfg.Cluster(name.Cluster); known {
			name.Cluster = renamed.Name
		}
		for _, stay := range stays {
			if isOfClusters[stay.ID] {
				names[name.Cluster] = append(names[name.Cluster], otherName{node: name.Node, Stay: stay})
			}
		}
	}

	for _, cluster := range clusters {
		delete(names, cluster)
	}

	return names, nil
}

// narrow reports whether r, a change on another cluster, may have reached a machine that the report's clusters list too. It also returns
// the row. If all those machines have since left the other cluster, the row's installed packages keep only those machines.
func (o otherNames) narrow(r Row) (_ Row, touches bool) {
	var nodes []string
	stillShares := false
	for _, name := range o[r.Cluster] {
		// The machine didn't have this name when the run started.
		if !name.Covers(r.Started) {
			continue
		}
		if mayTargetNode(r.Command, name.node) || slices.Contains(r.drained, name.node) {
			nodes = append(nodes, name.node)
			stillShares = stillShares || name.isPresent
		}
	}

	// model.Core is a placeholder for the main node of ALS, and can't be compared with the names of hosts.
	keepsAllHosts := stillShares || slices.Contains(nodes, model.Core)
	if keepsAllHosts || len(r.Installed) == 0 {
		return r, len(nodes) > 0
	}

	isOtherHost := func(host changelog.Host) bool { return !slices.Contains(nodes, host.Name) }
	for i := range r.Installed {
		installation := &r.Installed[i]
		installation.Hosts = slices.DeleteFunc(installation.Hosts, isOtherHost)
		touches = touches || len(installation.Hosts) > 0
	}

	return r, touches
}

// mayTargetNode reports whether a command may be about a node. It returns false only if the command has exactly one --node, which lists
// nothing but the names of other plain hosts.
func mayTargetNode(command, node string) bool {
	const flag = " --" + model.FlagNode + " "
	if node == model.Core {
		return true
	}

	_, rest, hasFlag := strings.Cut(command, flag)
	if !hasFlag || strings.Contains(rest, flag) {
		return true
	}

	value, _, _ := strings.Cut(rest, " ")
	for word := range strings.SplitSeq(value, ",") {
		// A role, a quoted value or an address may stand for the node too.
		isPlainName := !strings.ContainsAny(word, `:"'`) && !kato.IsIP(word)
		if !isPlainName || strings.EqualFold(word, node) {
			return true
		}
	}
	return false
}
