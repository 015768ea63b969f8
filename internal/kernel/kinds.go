package kernel

import (
	"slices"
	"strings"
)

// Kinds of values that only commands for plain hosts take.
const (
	KindHost     Kind = "host"      // the name of a host in the config
	KindHostRole Kind = "host-role" // a role that the config gives to hosts
	KindUnit     Kind = "unit"      // a unit of systemd
)

// For returns the operations that a kind of cluster has, with the grammar and the help of that kind. alsbot's own commands belong
// to every kind. The caller must not change the result.
func (c Catalogue) For(kind ClusterKind) Catalogue {
	lacks := func(op Operation) bool { return !op.AvailableOn(kind) }
	if kind == HostsCluster && c.IsForHosts() {
		return c
	}
	if kind != HostsCluster && !slices.ContainsFunc(c, lacks) {
		return c
	}
	own := slices.DeleteFunc(slices.Clone(c), lacks)
	if kind != HostsCluster {
		return own
	}
	for i, op := range own {
		own[i] = op.forHosts()
		for _, other := range c {
			if other.HostsCommand == op.Name && op.Definition == "" { // No command of alsbot leads to a procedure.
				own[i].Shell = append(slices.Clip(own[i].Shell), other.Name)
			}
		}
	}
	return own
}

// IsForHosts reports whether For has made the catalogue for plain hosts.
func (c Catalogue) IsForHosts() bool {
	// For marks every operation as OnHosts, even alsbot's own commands, which otherwise never have that mark.
	return slices.ContainsFunc(c, func(op Operation) bool { return op.Family == FamilyBuiltin && op.Kinds == OnHosts })
}

// AvailableOn reports whether clusters of a kind have the operation.
func (op Operation) AvailableOn(kind ClusterKind) bool {
	return op.Family == FamilyBuiltin || op.Kinds.Has(kind)
}

// forHosts returns the operation as plain hosts have it: --node takes a name.
func (op Operation) forHosts() Operation {
	op.Kinds = OnHosts
	op.Flags = slices.Clone(op.Flags)
	op.Params = slices.Clone(op.Params)
	for i, f := range op.Flags {
		if f.Name == FlagNode {
			op.Flags[i].Kind = KindHost
			op.Example = strings.ReplaceAll(op.Example, exampleOf[KindIP], exampleOf[KindHost])
		}
	}
	if op.AdaptToHosts != nil {
		op.AdaptToHosts(&op)
	}
	return op
}

// Registered returns alsbot's operations for all kinds of cluster, without procedures.
func Registered() Catalogue { return *platform.Operations }
