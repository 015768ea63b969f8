package report

import (
	"reflect"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/present/audience"
)

// This file says which cluster can put a drained machine back in service.

// noteDrainer records whether the cluster in can put a drained machine back in service. A machine can belong to several clusters,
// and drainer names the one whose run drained it. The item is marked Foreign if the undrain steps of the two clusters may differ,
// and also Abandoned if drainer no longer has the machine.
// DrainedAs gets the machine's name in drainer, but only if the viewers of the item's cluster may see drainer.
func noteDrainer(cfg *config.Config, in config.Cluster, drainer string, item *machine.ShownItem) {
	other, _ := cfg.Cluster(drainer)
	if other.Name == in.Name {
		return
	}

	names := namesOf(cfg, machine.Name{Cluster: in.Name, Node: item.Node})
	areBothALS := !in.IsHosts() && !other.IsHosts()
	if areBothALS && slices.Contains(cfg.Machines().Sharing(in.Name), other.Name) {
		names = append(names, machine.Name{Cluster: other.Name, Node: item.Node}) // Two names of one core have the same nodes.
	}

	i := slices.IndexFunc(names, func(name machine.Name) bool { return name.Cluster == other.Name })
	item.Abandoned = i < 0
	if item.Abandoned {
		item.Foreign = true
		return
	}

	nameInDrainer := names[i]
	item.Foreign = !undrainAlike(cfg, in, other, nameInDrainer.Node == item.Node)
	if item.Foreign && audience.OfCluster(cfg, in.Name).MaySee(other.Name) {
		item.DrainedAs = nameInDrainer
	}
}

// undrainAlike reports whether two clusters run exactly the same commands to undrain a machine, as they may if the steps are
// in `defaults`. sameNodeName is true if the machine has the same name in both clusters.
func undrainAlike(cfg *config.Config, a, b config.Cluster, sameNodeName bool) bool {
	if a.User != b.User || !reflect.DeepEqual(a.Roll.Undrain, b.Roll.Undrain) {
		return false
	}

	// Equal steps can still do different things in the two clusters.
	mayDiffer := func(step config.Step) bool {
		command := strings.Join(step.Run, " ")
		usesOtherNodeName := strings.Contains(command, "{NODE}") && !sameNodeName
		differsByName := strings.Contains(command, "{CLUSTER}") || usesOtherNodeName
		differsByHost := step.On != "" && !slices.Equal(cfg.Machines().Find(a.Name, step.On), cfg.Machines().Find(b.Name, step.On))
		return differsByName || differsByHost || len(step.For) > 0
	}
	return !slices.ContainsFunc(a.Roll.Undrain, mayDiffer)
}

// namesOf returns all names that a node's machine has in any cluster. For a node that the config doesn't list, that is only the given name.
func namesOf(cfg *config.Config, node machine.Name) []machine.Name {
	for _, member := range cfg.Machines().Of(node.Cluster) {
		if member.Node == node.Node {
			return slices.Clip(cfg.Machines().Names(member.ID))
		}
	}
	return []machine.Name{node}
}
