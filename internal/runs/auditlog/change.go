package auditlog

import (
	"slices"
	"strings"

	"alsbot/internal/machine/changelog"
)

// Change is what the list of changes needs to know of a run after retention removed its record. The entry of a run's start contains
// the first group of fields, and the entry of its end contains the second. Earlier versions recorded none of this.
//
// No JSON name here may equal that of a field of Entry, because Field and the hash use the first occurrence of a name.
type Change struct {
	Effect    string      `json:"effect,omitempty"` // Effect is all that is recorded of a read.
	Group     string      `json:"group,omitempty"`  // Group is set for a run that only stands for the runs of a group's clusters.
	Operation string      `json:"operation,omitempty"`
	Command   string      `json:"command,omitempty"` // Command contains neither the reason nor the cluster.
	Reason    string      `json:"reason,omitempty"`
	Approvers []Principal `json:"approvers,omitempty"`
	Software  []string    `json:"software,omitempty"` // Software contains the plan's patches, or its packages with their versions.
	ByHost    bool        `json:"by_host,omitempty"`  // ByHost is true if the run's end records what each host got.
	// OnlyBacksUp is true if the run does nothing but take, copy or prune backups. Releases up to 1.3.0 never set it.
	OnlyBacksUp bool `json:"only_backs_up,omitempty"`
	// Drained contains the nodes that were drained at the start. A roll puts those back, even if its --node names others.
	Drained []string `json:"drained,omitempty"`

	Summary string   `json:"summary,omitempty"` // Summary is the verdict on a run that succeeded.
	Besides []string `json:"besides,omitempty"` // Besides says what changed although nobody asked for it.
	// Unplanned contains the patches that were installed although the plan didn't list them.
	Unplanned []string `json:"unplanned,omitempty"`

	// Installed is set in the entries with ActionInstalled. It contains only texts whose form alsbot checked.
	Installed *changelog.Installation `json:"installed,omitempty"`
}

// valid returns a copy in which every text is valid UTF-8.
func (c Change) valid() *Change {
	c.Approvers = slices.Clone(c.Approvers)
	c.Software = slices.Clone(c.Software)
	c.Besides = slices.Clone(c.Besides)
	c.Unplanned = slices.Clone(c.Unplanned)

	makeValid(&c.Group, &c.Operation, &c.Command, &c.Reason, &c.Summary)
	for i := range c.Approvers {
		makeValid(&c.Approvers[i].ID, &c.Approvers[i].Handle)
	}

	for _, list := range [][]string{c.Software, c.Besides, c.Unplanned} {
		for i := range list {
			makeValid(&list[i])
		}
	}

	return &c
}

// makeValid replaces invalid UTF-8, so that an exported entry keeps its hash when it is decoded and encoded again.
func makeValid(texts ...*string) {
	for _, s := range texts {
		*s = strings.ToValidUTF8(*s, "\uFFFD")
	}
}
