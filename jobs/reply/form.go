package reply

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// MaxChoices is the most choices that a form offers for one input.
const MaxChoices = 1000

// Daily is the name of the command that writes the daily report.
const Daily = "daily"

// Form has what a person can fill in instead of typing a command.
type Form struct {
	Request    model.Request   // the command, as far as it is filled in
	Operations model.Catalogue // the operations that the person may request on at least one cluster
	Clusters   []string        // the clusters that the person may see
	Groups     []Choice        // the groups that can take the operation; Request.Cluster may name one of them
	Several    bool            // more than one cluster is configured, so a command has to name one
	// Common has the names of the operations that people request most on the cluster, the most frequent first. It is set only
	// while no operation is chosen.
	Common     []string
	NeedReason bool // a request that needs approval must give a reason
	Names
}

// Names has the values that the store knows for the arguments of commands.
type Names struct {
	Nodes []Choice                 `json:"nodes,omitempty"`
	Roles []Choice                 `json:"roles,omitempty"`
	Named map[model.Named][]Choice `json:"named,omitempty"`
}

// The names of plain hosts and their roles are kept in Names.Named.
const (
	namesHost     = model.Named(model.KindHost)
	namesHostRole = model.Named(model.KindHostRole)
)

// AddHost offers a plain host and its roles. Named must not be nil.
func (k Names) AddHost(name string, roles []string) {
	add := func(what model.Named, value string) {
		if choice := (Choice{value, value}); !slices.Contains(k.Named[what], choice) && len(k.Named[what]) < MaxChoices {
			k.Named[what] = append(k.Named[what], choice)
		}
	}
	add(namesHost, name)
	for _, role := range roles {
		add(namesHostRole, role)
	}
}

// Choice is a value that a form offers.
type Choice struct {
	Value string `json:"value"`
	Label string `json:"label"`
}

// ChoicesOf returns the known values of an argument.
func (f Form) ChoicesOf(p model.Param) []Choice {
	var all []Choice
	for _, v := range p.OneOf {
		all = append(all, Choice{v, v})
	}
	if all != nil {
		return all[:min(len(all), MaxChoices)]
	}
	return f.Choices(p.Kind, p.Names)
}

// Choices returns the known values of an argument or a flag. If there are none, the person types the value.
func (k Names) Choices(kind model.ValueKind, names model.Named) []Choice {
	if kind == model.KindIP {
		return k.Nodes
	}
	if kind == model.KindRole {
		return k.Roles
	}

	if kind == model.KindHosts {
		var roles []Choice
		for _, role := range k.Named[namesHostRole] {
			roles = append(roles, Choice{model.RolePrefix + role.Value, model.RolePrefix + role.Value})
		}
		return append(roles, k.Named[namesHost]...)
	}

	if kind == model.KindHost || kind == model.KindHostRole {
		return k.Named[model.Named(kind)]
	}
	return k.Named[names]
}

// Preview is what a command would do, as a form shows it before it is sent.
type Preview struct {
	Run     runs.Run // has a plan, but is not stored
	Guarded bool     // the command needs approval
	// Sequence is set if the command names a group. It is the run on the group, and Run is the one on the group's first cluster.
	Sequence *runs.Run
}

// CoversAll reports whether an operation concerns all clusters when its command names none.
func CoversAll(op model.Operation) bool { return op.Name == Daily }

// ForAllClusters reports whether a request concerns all clusters.
func ForAllClusters(req model.Request) bool {
	return req.Operation == Daily && req.Cluster == "" && req.Group == ""
}

// NeedsName reports whether an approver must type the name of the run's cluster to confirm the approval.
func NeedsName(r runs.Run) bool {
	if op := r.Operation(); op.Name != "" {
		return op.NeedsName(r.Request)
	}
	return r.Effect == model.Destroy // The operation is a procedure from the config.
}
