package forms

import (
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/grammar"
	"alsbot/jobs/access"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
)

// groupsOf returns the groups that a person may choose in a form, with `all` last.
func (b *Builder) groupsOf(seen access.Clusters) []access.Group {
	groups := b.Rights.NamedGroups(seen)
	if _, taken := b.Config.Cluster(config.GroupAll); !taken && len(seen) > 1 {
		groups = append(groups, access.Group{Name: config.GroupAll, Clusters: seen})
	}
	return groups
}

// offerGroups adds the groups that can take the form's operation. If the chosen group can't, the person has to choose again.
func (b *Builder) offerGroups(f *reply.Form, groups []access.Group) {
	op, chosen := f.Operations.Find(f.Request.Operation)
	for _, g := range groups {
		if !chosen || b.canTake(g, op, f.Request) {
			f.Groups = append(f.Groups, reply.Choice{Value: g.Name, Label: "@" + g.Name + " (group)"})
		} else if f.Request.Cluster == g.Name {
			f.Request.Cluster = ""
		}
	}
}

// fitToGroup adapts a form to the group that is chosen in it. One cluster that demands a reason is enough, and a change on a group
// names no node.
func (b *Builder) fitToGroup(f *reply.Form, members access.Clusters) {
	f.NeedReason = slices.ContainsFunc(members, func(c config.Cluster) bool { return b.rulesOf(c.Name, access.Clusters{c}).Reason })
	for i, op := range f.Operations {
		if op.Effect(model.Request{Operation: op.Name}) != model.Read && !needsOneCluster(op) {
			f.Operations[i].Flags = slices.DeleteFunc(slices.Clone(op.Flags), func(fl model.Flag) bool { return isNode(fl.Kind) })
		}
	}
}

func isNode(k model.ValueKind) bool {
	return k == model.KindIP || k == model.KindHost || k == model.KindHosts
}

// canTake reports whether a group is worth offering for an operation. The engine still checks the command that is sent.
func (b *Builder) canTake(g access.Group, op model.Operation, req model.Request) bool {
	if op.Builtin {
		return true
	}

	// A group is Partial if it has clusters that the person may not see. Only a read may leave those out.
	if effect := op.Effect(req); effect == model.Destroy || effect != model.Read && (g.Partial || needsOneCluster(op)) {
		return false
	}

	type sort struct{ hosts, sources bool }
	kindHasCommand := map[sort]bool{} // The catalogue of each kind of cluster is built only once.
	for _, c := range g.Clusters {
		kind := sort{c.IsHosts(), configured.HaveSources(c)}
		if _, known := kindHasCommand[kind]; !known {
			_, kindHasCommand[kind] = grammar.Meant(policy.CommandsOn(b.Config, b.Commands, c.Name), op.Name)
		}
		forOtherClusters := len(op.Clusters) > 0 && !slices.Contains(op.Clusters, c.Name)
		if !kindHasCommand[kind] || forOtherClusters {
			return false
		}
	}

	return true
}

// needsOneCluster reports whether an operation can't be requested without naming a node or a backup, which belongs to one cluster.
func needsOneCluster(op model.Operation) bool {
	return slices.ContainsFunc(op.Flags, func(f model.Flag) bool { return f.Required && isNode(f.Kind) }) ||
		slices.ContainsFunc(op.Params, func(p model.Param) bool {
			return !p.Optional && (isNode(p.Kind) || p.Names == model.NamesBackup || p.Files != "")
		})
}
