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
func (b *Builder) groupsOf(visible access.Clusters) []access.Group {
	groups := b.Rights.NamedGroups(visible)
	if _, isClusterName := b.Config.Cluster(config.GroupAll); !isClusterName && len(visible) > 1 {
		groups = append(groups, access.Group{Name: config.GroupAll, Clusters: visible})
	}
	return groups
}

// offerGroups adds the groups that can take the form's operation. If the chosen group can't, the person has to choose again.
func (b *Builder) offerGroups(form *reply.Form, groups []access.Group) {
	op, hasOperation := form.Operations.Find(form.Request.Operation)
	for _, group := range groups {
		if !hasOperation || b.canTake(group, op, form.Request) {
			form.Groups = append(form.Groups, reply.Choice{Value: group.Name, Label: "@" + group.Name + " (group)"})
		} else if form.Request.Cluster == group.Name {
			form.Request.Cluster = ""
		}
	}
}

// fitToGroup adapts a form to the group of clusters that is chosen in it. The form demands a reason if any of these clusters does.
// Changes lose their flags that name nodes, such as --node, because a change on a group names no node.
func (b *Builder) fitToGroup(form *reply.Form, members access.Clusters) {
	demandsReason := func(c config.Cluster) bool { return b.rulesOf(c.Name, access.Clusters{c}).Reason }
	form.NeedReason = slices.ContainsFunc(members, demandsReason)

	for i, op := range form.Operations {
		isChange := op.Effect(model.Request{Operation: op.Name}) != model.Read
		if isChange && !needsOneCluster(op) {
			form.Operations[i].Flags = flagsWhere(op.Flags, func(flag model.Flag) bool { return !namesNode(flag.Kind) })
		}
	}
}

// namesNode reports whether a value of this kind names nodes or hosts.
func namesNode(kind model.ValueKind) bool {
	return kind == model.KindIP || kind == model.KindHost || kind == model.KindHosts
}

// canTake reports whether a group is worth offering for an operation. The engine still checks the command that is sent.
func (b *Builder) canTake(group access.Group, op model.Operation, req model.Request) bool {
	if op.Builtin {
		return true
	}

	effect := op.Effect(req)
	if effect == model.Destroy {
		return false
	}
	// A group is Partial if it has clusters that the person may not see. Only a read may leave those out.
	isOnlyForReads := group.Partial || needsOneCluster(op)
	if effect != model.Read && isOnlyForReads {
		return false
	}

	type clusterKind struct{ hosts, sources bool }
	kindHasCommand := map[clusterKind]bool{} // The catalogue of each kind of cluster is built only once.
	for _, c := range group.Clusters {
		kind := clusterKind{c.IsHosts(), configured.HaveSources(c)}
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
	for _, flag := range op.Flags {
		if flag.Required && namesNode(flag.Kind) {
			return true
		}
	}

	for _, param := range op.Params {
		namesBackup := param.Names == model.NamesBackup || param.Files != ""
		belongsToCluster := namesBackup || namesNode(param.Kind)
		if belongsToCluster && !param.Optional {
			return true
		}
	}
	return false
}
