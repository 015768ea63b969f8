package reply

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// MaxChoices is the most choices that a form offers for one input.
const MaxChoices = 1000

// Daily is the name of the command that writes the daily report.
const Daily = "daily"

// Form contains what a person can fill in instead of typing a command.
type Form struct {
	Request    model.Request   // the command, as far as it is filled in
	Operations model.Catalogue // the operations that the person may request on at least one cluster
	Clusters   []string        // the clusters that the person may see
	Groups     []Choice        // the groups that can take the operation; Request.Cluster may name one of them
	Several    bool            // more than one cluster is configured, so a command has to name one
	// Common contains the names of the operations that people request most on the cluster, the most frequent first. It is set only
	// while no operation is chosen.
	Common     []string
	NeedReason bool // a request that needs approval must give a reason
	Names
}

// Names contains the values that the store knows for the arguments of commands.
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
func (n Names) AddHost(name string, roles []string) {
	add := func(list model.Named, value string) {
		choice := Choice{Value: value, Label: value}
		if !slices.Contains(n.Named[list], choice) && len(n.Named[list]) < MaxChoices {
			n.Named[list] = append(n.Named[list], choice)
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

// ChoicesOf returns the known values of an argument: its fixed values if it has any, and otherwise those that the store knows.
func (f Form) ChoicesOf(p model.Param) []Choice {
	if len(p.OneOf) == 0 {
		return f.Choices(p.Kind, p.Names)
	}

	var choices []Choice
	for _, value := range p.OneOf {
		choices = append(choices, Choice{Value: value, Label: value})
	}
	return choices[:min(len(choices), MaxChoices)]
}

// Choices returns the values that a form offers for an argument or a flag. For nodes, hosts and roles, kind decides. For anything else,
// such as backups or runs, names says which list to take. If there are no values, the person types one.
func (n Names) Choices(kind model.ValueKind, names model.Named) []Choice {
	switch kind {
	case model.KindIP:
		return n.Nodes
	case model.KindRole:
		return n.Roles
	case model.KindHosts: // A list of hosts may also contain roles, which come first.
		var roles []Choice
		for _, role := range n.Named[namesHostRole] {
			value := model.RolePrefix + role.Value
			roles = append(roles, Choice{Value: value, Label: value})
		}
		return append(roles, n.Named[namesHost]...)
	case model.KindHost, model.KindHostRole:
		return n.Named[model.Named(kind)]
	default:
		return n.Named[names]
	}
}

// Preview is what a command would do, as a form shows it before it is sent.
type Preview struct {
	Run     runs.Run // has a plan, but is not stored
	Guarded bool     // the command needs approval
	// Sequence is set if the command names a group. It is the run on the group, and Run is the one on the group's first cluster.
	Sequence *runs.Run
}

// Blocker returns a refusal with the findings that stop the plan, or nil if it has none. A command on a group has none, because its
// preview also has to say which cluster is stopped.
func (p Preview) Blocker() error {
	if _, isStopped := p.Run.Plan.Stopped(); !isStopped || p.Sequence != nil {
		return nil
	}

	var sentences []string
	for _, finding := range p.Run.Plan.WorstFirst() {
		if finding.Level == model.Stop {
			sentences = append(sentences, model.Advice{Text: finding.Text}.Ended().And(finding.Fix.Ended()).Text)
		}
	}
	return &model.Refusal{Text: strings.Join(sentences, " ")}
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
