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

// otherNames has the names that the machines of some clusters have or had in other clusters, by those other clusters.
type otherNames map[string][]otherName

type otherName struct {
	node string
	machinestore.Stay
	isPresent bool // The config still has the name.
}

// otherNamesOf finds the other names of the machines that some clusters have now.
func otherNamesOf(tx store.Tx, cfg *config.Config, clusters []string) (otherNames, error) {
	found := otherNames{}
	own := map[machine.ID]bool{}
	machines := cfg.Machines()
	for _, cluster := range clusters {
		for _, one := range machines.Of(cluster) {
			own[one.ID] = true
			for _, name := range machines.Names(one.ID) {
				found[name.Cluster] = append(found[name.Cluster], otherName{node: name.Node, isPresent: true})
			}
		}
	}

	all, err := machinestore.AllStays(tx)
	for name, stays := range all {
		if renamed, known := cfg.Cluster(name.Cluster); known {
			name.Cluster = renamed.Name
		}
		for _, stay := range stays {
			if own[stay.ID] {
				found[name.Cluster] = append(found[name.Cluster], otherName{node: name.Node, Stay: stay})
			}
		}
	}

	for _, cluster := range clusters {
		delete(found, cluster)
	}

	return found, err
}

// narrow reports whether a change on another cluster may have reached one of the machines. If they have all left that cluster, the
// row keeps only their own packages.
func (o otherNames) narrow(r Row) (_ Row, touches bool) {
	var nodes []string
	stillShares := false
	for _, name := range o[r.Cluster] {
		if name.Covers(r.Started) && (mayChoose(r.Command, name.node) || slices.Contains(r.drained, name.node)) {
			nodes = append(nodes, name.node)
			stillShares = stillShares || name.isPresent
		}
	}

	if stillShares || slices.Contains(nodes, model.Core) || len(r.Installed) == 0 {
		return r, len(nodes) > 0
	}

	for i, one := range r.Installed {
		r.Installed[i].Hosts = slices.DeleteFunc(one.Hosts, func(h changelog.Host) bool { return !slices.Contains(nodes, h.Name) })
		touches = touches || len(r.Installed[i].Hosts) > 0
	}

	return r, touches
}

// mayChoose reports whether a command may be about a node. It isn't if its --node has only the names of other plain hosts.
func mayChoose(command, node string) bool {
	_, rest, chooses := strings.Cut(command, " --"+model.FlagNode+" ")
	if !chooses || node == model.Core || strings.Contains(rest, " --"+model.FlagNode+" ") {
		return true
	}
	choice, _, _ := strings.Cut(rest, " ")
	return slices.ContainsFunc(strings.Split(choice, ","), func(one string) bool {
		return strings.EqualFold(one, node) || strings.ContainsAny(one, `:"'`) || kato.IsIP(one)
	})
}
