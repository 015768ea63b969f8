package als

import (
	"slices"

	"alsbot/als/kato"
)

// CoreOf returns which of the nodes is the core, as kato names it: the one with
// the host name or address under which the core is configured, else the first
// with the role primary, else the one that is a loopback address or alone, or
// Core if none is known. A configured host that is a loopback address is the
// end of a tunnel, and tells nothing.
func CoreOf(nodes []kato.Node, host string) string {
	named := func(n kato.Node) bool { return !kato.IsLoopback(host) && kato.SameName(n.IP, host) }
	own := func(n kato.Node) bool { return kato.IsLoopback(n.IP) }
	primary := func(n kato.Node) bool { return slices.Contains(n.Roles, "primary") }
	for _, is := range []func(kato.Node) bool{named, primary, own, func(kato.Node) bool { return len(nodes) == 1 }} {
		if i := slices.IndexFunc(nodes, is); i >= 0 {
			return nodes[i].IP
		}
	}
	return Core
}

// machine returns the name under which a node counts.
func (c Cluster) machine(name string) string {
	for _, n := range c.Nodes {
		if slices.Contains(n.Also, name) {
			return n.IP
		}
	}
	if kato.IsLoopback(name) && c.CoreIP() != Core {
		return c.CoreIP()
	}
	return name
}

// status reads a probe of the roles.
func (c Cluster) status(rs Results, id stepID) (kato.Status, error) {
	s, err := whole(rolesIn(rs, id))
	return c.oneStatus(s), err
}

// oneStatus gives the nodes of a status the names that they have in the list of nodes: the only
// node, the core, which may call itself 127.0.0.1, and a machine with two addresses.
func (c Cluster) oneStatus(s kato.Status) kato.Status {
	return s.Renamed(func(name string) string {
		if len(s) == 1 && len(c.Nodes) == 1 && c.Nodes[0].IP != Core {
			return c.Nodes[0].IP
		}
		return c.machine(name)
	})
}

// twoCores warns of a list of nodes in which more than one has the role of the core.
func twoCores(nodes []kato.Node) []Finding {
	cores := Cluster{Nodes: Cluster{Nodes: nodes}.NodesWith("primary")}.ips()
	if len(cores) < 2 {
		return nil
	}
	return []Finding{{Level: Warn, Key: "two-cores", Subjects: cores,
		Text: "kato lists " + list(cores) + " with the role primary, but a cluster has one core",
		Fix: Advise("If they are one machine, give both the same address in %s of the cluster in alsbot's config. "+
			"If one is gone, run %s on the core.", Typed("addresses"), Typed("kato node remove --skip-detach IP"))}}
}

// patches reads a list of patches. A machine has one name in it, whatever kato calls
// it there: the core may stand as 127.0.0.1.
func (c Cluster) patches(rs Results, id stepID) (kato.PatchList, error) {
	list, err := whole(patchesIn(rs, id))
	for i, p := range list.Patches {
		for _, nodes := range []*[]string{&p.InstalledOn, &p.MissingOn} {
			var named []string
			for _, n := range *nodes {
				named = append(named, c.machine(n))
			}
			*nodes = unique(named)
		}
		list.Patches[i] = p
	}
	return list, err
}
