package runs

import (
	"alsbot/internal/model"
)

// Member is one cluster of a run on a group.
type Member struct {
	Cluster string `json:"cluster"`
	Command string `json:"command"`       // Command is the group's command as this cluster understands it.
	Run     string `json:"run,omitempty"` // Run is the ID of the cluster's own run, once a sequence requested it.

	// Hidden is true if some readers of the channel in which the run was requested may not see this cluster.
	Hidden bool `json:"hidden,omitempty"`

	// The other fields describe the progress of a sequence's member, as the sequence last saw it.
	State  State  `json:"state,omitempty"`  // State is that of Run. It is Void if the run was refused, and "" before its turn.
	Note   string `json:"note,omitempty"`   // Note is the state in words, with its reason.
	Began  bool   `json:"began,omitempty"`  // Began is true once Run has started.
	Warned bool   `json:"warned,omitempty"` // Warned is true if the verdict of Run has a warning.
	Retry  bool   `json:"retry,omitempty"`  // Retry is true if an earlier sequence tried this member.
	// IsIncomplete is true if Run is an incomplete backup.
	IsIncomplete bool `json:"is_incomplete,omitempty"`
	// RetryOf is the last run that an earlier sequence requested for this member.
	RetryOf string `json:"retry_of,omitempty"`
	// Verdict is the cluster's row in the answer to a read, once the cluster has answered.
	Verdict *model.Verdict `json:"verdict,omitempty"`
	// Installed contains the patches that `patch status` found installed. It is nil if they are unknown.
	Installed []string `json:"installed,omitzero"`
}

// OnGroup reports whether the run stands for a command on a group of clusters. Such a run has members, and no cluster or plan.
func (r Run) OnGroup() bool { return r.Request.Group != "" || len(r.Members) > 0 }
