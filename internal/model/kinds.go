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

// For returns the operations that are available on a kind of cluster, with the grammar and the help of that kind. alsbot's own commands
// belong to every kind. The result may be c itself, so the caller must not change it.
func (c Catalogue) For(kind ClusterKind) Catalogue {
	if kind == HostsCluster {
		return c.forHosts()
	}

	isUnavailable := func(op Operation) bool { return !op.AvailableOn(kind) }
	if !slices.ContainsFunc(c, isUnavailable) {
		return c
	}
	return c.availableOn(kind)
}

// availableOn returns a new catalogue with the operations that are available on a kind of cluster.
func (c Catalogue) availableOn(kind ClusterKind) Catalogue {
	available := make(Catalogue, 0, len(c))
	for _, op := range c {
		if op.AvailableOn(kind) {
			available = append(available, op)
		}
	}
	return available
}

// forHosts returns the operations that are available on plain hosts, as opposed to ALS clusters. Each has the flags and the help text
// for plain hosts.
func (c Catalogue) forHosts() Catalogue {
	// The catalogue is already converted.
	if c.IsForHosts() {
		return c
	}

	forms := c.availableOn(HostsCluster)
	for i, op := range forms {
		forms[i] = op.forHosts()
		if op.Definition != "" { // This is a procedure from the config, for which no ALS command stands.
			continue
		}

		// Some ALS commands stand for this operation on plain hosts, as `patch install` does for `os patch`. The parser finds
		// such other names in Shell.
		for _, other := range c {
			if other.HostsCommand == op.Name {
				forms[i].Shell = append(slices.Clip(forms[i].Shell), other.Name)
			}
		}
	}

	return forms
}

// WithoutSources returns the catalogue for plain hosts that have no backup.sources, the config's list of what to back up. Operations that
// need that setting become ALS-only, or are dropped if only plain hosts have them.
func (c Catalogue) WithoutSources() Catalogue {
	needsSourcesOnHosts := func(op Operation) bool { return op.NeedsSources && op.Kinds != OnALS }
	if !slices.ContainsFunc(c, needsSourcesOnHosts) {
		return c
	}

	remaining := make(Catalogue, 0, len(c))
	for _, op := range c {
		if op.NeedsSources {
			if op.Kinds == OnHosts {
				continue
			}
			op.Kinds = OnALS
		}
		remaining = append(remaining, op)
	}
	return remaining
}

// WithoutOwnSources returns the catalogue for plain hosts that have no backup.sources, although other clusters of the config may.
// Unlike WithoutSources, it keeps the restore, which can bring the backup of another cluster.
func (c Catalogue) WithoutOwnSources() Catalogue {
	remaining := c.WithoutSources()
	for _, op := range c {
		if op.NeedsSources && !op.NeedsOwnSources() {
			remaining = append(slices.Clip(remaining), op)
		}
	}
	return remaining
}

// NeedsOwnSources reports whether a cluster of plain hosts has the operation only if that cluster itself has backup.sources.
func (op Operation) NeedsOwnSources() bool {
	takesBackupsOfOthers := op.AnyCluster && op.Kinds == OnHosts
	return op.NeedsSources && !takesBackupsOfOthers
}

// OnHostsAs returns op with its HostsCommand set: on plain hosts, the name of op stands for that command.
func OnHostsAs(command string, op Operation) Operation {
	op.HostsCommand = command
	return op
}

// Both returns the catalogue's one entry for a command that differs between ALS and plain hosts, such as `status`. The entry has the
// fields of onALS, and its method OnKind returns onHosts for plain hosts. The entry's alias, its limits to certain clusters and people,
// and its common flags such as --at apply to both forms.
func Both(onALS, onHosts Operation) Operation {
	onHosts.Kinds = OnHosts
	entry := onALS
	entry.Kinds = OnBoth
	entry.NeedsSources = onHosts.NeedsSources
	entry.AdaptToHosts = func(op *Operation) {
		// op is the entry at the time of the call, so these fields include what was set after Both returned.
		form := onHosts
		form.Alias = op.Alias
		form.Clusters = op.Clusters
		form.Who = op.Who
		hasCommonFlags := slices.ContainsFunc(op.Flags, func(f Flag) bool { return f.Common })
		if hasCommonFlags {
			form = form.WithCommonFlags()
		}
		*op = form
	}

	return entry
}

// OnKind returns the form of the operation for a kind of cluster.
func (op Operation) OnKind(kind ClusterKind) Operation {
	if kind == HostsCluster && op.Kinds == OnBoth {
		return op.forHosts()
	}
	return op
}

// IsForHosts reports whether the catalogue is a result of For(HostsCluster).
func (c Catalogue) IsForHosts() bool {
	// For marks every operation as OnHosts, even alsbot's own commands, which otherwise never have that mark.
	return slices.ContainsFunc(c, func(op Operation) bool { return op.Family == FamilyBuiltin && op.Kinds == OnHosts })
}

// AvailableOn reports whether clusters of a kind have the operation.
func (op Operation) AvailableOn(kind ClusterKind) bool {
	return op.Family == FamilyBuiltin || op.Kinds.Has(kind)
}

// forHosts returns the form of the operation for plain hosts. If the operation has one form for both kinds of cluster, its --node then
// takes a host's name instead of an address.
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

// checkHosts returns a refusal unless list consists of host names and role:NAME, with commas between them. name labels the value.
func checkHosts(name, list string) error {
	for word := range strings.SplitSeq(list, ",") {
		value, isRole := strings.CutPrefix(word, RolePrefix)
		if value == "" {
			return Refuse(Advise("Type %s.", KindHosts.Describe()), "%s lacks a name: %q", name, list)
		}

		kind := KindHost
		if isRole {
			kind = KindHostRole
		}
		if err := CheckForm(name, kind, value); err != nil {
			return err
		}
	}

	return nil
}
