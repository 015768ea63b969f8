package runs

import "alsbot/als"

// Member is one cluster of a run on a group.
type Member struct {
	Cluster string `json:"cluster"`
	Command string `json:"command"`       // Command is the group's command as this cluster understands it.
	Run     string `json:"run,omitempty"` // Run is the cluster's own run, once a sequence has requested it.
	// Verdict is the cluster's row in the answer to a read, once the cluster has answered.
	Verdict *als.Verdict `json:"verdict,omitempty"`
	// Installed has the patches that `patch status` has found installed. It is nil if they are unknown.
	Installed []string `json:"installed,omitzero"`
}

// OnGroup reports whether the run stands for a command on a group of clusters. Such a run has members, and no cluster or plan.
func (r Run) OnGroup() bool { return r.Request.Group != "" }
