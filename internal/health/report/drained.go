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

// noteDrainer marks the item of a drained node if a cluster's undrain steps don't undo what the cluster drainer has done.
func noteDrainer(cfg *config.Config, in config.Cluster, drainer string, item *machine.ShownItem) {
	other, _ := cfg.Cluster(drainer)
	if other.Name == in.Name {
		return
	}

	here := machine.Name{Cluster: in.Name, Node: item.Node}
	names := namesOf(cfg, here)
	if !in.IsHosts() && !other.IsHosts() && slices.Contains(cfg.Machines().Sharing(in.Name), other.Name) {
		names = append(names, machine.Name{Cluster: other.Name, Node: item.Node}) // Two names of one core have the same nodes.
	}

	i := slices.IndexFunc(names, func(name machine.Name) bool { return name.Cluster == other.Name })
	item.Abandoned = i < 0
	item.Foreign = item.Abandoned || !undrainAlike(cfg, in, other, names[i].Node == item.Node)
	if item.Foreign && !item.Abandoned && audience.OfCluster(cfg, in.Name).MaySee(other.Name) {
		item.DrainedAs = names[i]
	}
}

// undrainAlike reports whether two clusters run exactly the same to undrain a machine, as they may if the steps are in `defaults`.
func undrainAlike(cfg *config.Config, a, b config.Cluster, sameNodeName bool) bool {
	mayDiffer := func(s config.Step) bool {
		command := strings.Join(s.Run, " ")
		byName := strings.Contains(command, "{CLUSTER}") || (strings.Contains(command, "{NODE}") && !sameNodeName)
		byHost := s.On != "" && !slices.Equal(cfg.Machines().Find(a.Name, s.On), cfg.Machines().Find(b.Name, s.On))
		return byName || byHost || len(s.For) > 0
	}
	return a.User == b.User && reflect.DeepEqual(a.Roll.Undrain, b.Roll.Undrain) && !slices.ContainsFunc(a.Roll.Undrain, mayDiffer)
}

// namesOf returns all names of the machine that has a name.
func namesOf(cfg *config.Config, node machine.Name) []machine.Name {
	for _, own := range cfg.Machines().Of(node.Cluster) {
		if own.Node == node.Node {
			return slices.Clip(cfg.Machines().Names(own.ID))
		}
	}
	return []machine.Name{node}
}
