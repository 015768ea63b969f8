package model

import (
	"slices"
	"strings"
)

// Kinds of values that only commands for plain hosts take.
const (
	KindHost     ValueKind = "host"      // the name of a host in the config
	KindHosts    ValueKind = "hosts"     // names of hosts and role:NAME, with commas between them
	KindHostRole ValueKind = "host-role" // a role that the config gives to hosts
	KindUnit     ValueKind = "unit"      // a unit of systemd
	// KindListed is any visible text. It chooses among the names of backups or of their files, and no shell interprets it.
	KindListed ValueKind = "listed"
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

// WithoutSources returns a catalogue in which plain hosts lack the operations that need backup.sources.
func (c Catalogue) WithoutSources() Catalogue {
	if !slices.ContainsFunc(c, func(op Operation) bool { return op.NeedsSources && op.Kinds != OnALS }) {
		return c
	}
	c = slices.DeleteFunc(slices.Clone(c), func(op Operation) bool { return op.NeedsSources && op.Kinds == OnHosts })
	for i := range c {
		if c[i].NeedsSources {
			c[i].Kinds = OnALS
		}
	}
	return c
}

// OnHostsAs returns an operation whose name stands for another command on plain hosts.
func OnHostsAs(command string, op Operation) Operation {
	op.HostsCommand = command
	return op
}

// Both returns the catalogue's entry for a command that differs between the kinds of cluster. The entry has the fields of onALS, and
// OnKind returns onHosts for plain hosts. Who may use the command where, and under which alias, is set in the entry for both.
func Both(onALS, onHosts Operation) Operation {
	onHosts.Kinds = OnHosts
	entry := onALS
	entry.Kinds = OnBoth
	entry.NeedsSources = onHosts.NeedsSources
	entry.AdaptToHosts = func(op *Operation) {
		form := onHosts
		form.Alias = op.Alias
		form.Clusters = op.Clusters
		form.Who = op.Who
		if slices.ContainsFunc(op.Flags, func(f Flag) bool { return f.Common }) {
			form = form.WithCommonFlags()
		}
		*op = form
	}

	return entry
}

// OnKind returns an operation as a kind of cluster has it.
func (op Operation) OnKind(kind ClusterKind) Operation {
	if kind == HostsCluster && op.Kinds == OnBoth {
		return op.forHosts()
	}
	return op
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

// forHosts returns the operation as plain hosts have it. If it has one form for both kinds of cluster, its --node then takes a
// host's name.
func (op Operation) forHosts() Operation {
	op.Kinds = OnHosts
	op.Flags = slices.Clone(op.Flags)
	op.Params = slices.Clone(op.Params)
	for i, f := range op.Flags {
		if f.Name == FlagNode && f.Kind != KindHosts {
			op.Flags[i].Kind = KindHost
			op.Example = strings.ReplaceAll(op.Example, exampleOf[KindIP], exampleOf[KindHost])
		}
	}

	if op.AdaptToHosts != nil {
		op.AdaptToHosts(&op)
	}
	return op
}

// HostsFlags returns the flags --node and --skip of an operation that works on several plain hosts.
func HostsFlags() []Flag {
	return []Flag{
		{Name: FlagNode, Kind: KindHosts, Label: "Only these hosts", Help: "only these hosts, such as web1,web2 or role:web"},
		{Name: FlagSkip, Kind: KindHosts, Label: "Leave out", Help: "leave these hosts out, such as one that is switched off"},
	}
}

// RolePrefix makes a word of a list of hosts stand for all hosts with a role.
const RolePrefix = "role:"

// checkHosts accepts a list of hosts and roles.
func checkHosts(name, list string) error {
	for word := range strings.SplitSeq(list, ",") {
		role, isRole := strings.CutPrefix(word, RolePrefix)
		var err error
		switch {
		case role == "":
			err = Refuse(Advise("Type %s.", KindHosts.Describe()), "%s lacks a name: %q", name, list)
		case isRole:
			err = CheckForm(name, KindHostRole, role)
		default:
			err = CheckForm(name, KindHost, word)
		}
		if err != nil {
			return err
		}
	}

	return nil
}
