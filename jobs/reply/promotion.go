package reply

// Promotion relates a run that installs patches or packages to the other clusters. It is read anew for each message, and is no
// part of the run's record or of its plan.
type Promotion struct {
	// Elsewhere says where the patches or packages of a request are already installed; "" if there is nothing to say. It names only
	// clusters that everybody may see who sees the run.
	Elsewhere string `json:"elsewhere,omitempty"`
	// Command does the same as a successful run, once a cluster is added; "" if there is no cluster for that. After a patch of staging,
	// the command contains --tested-on, and may already name its cluster.
	Command string `json:"command,omitempty"`
	// Next is a cluster for Command. Only the command line may show it, because the readers of a channel may not see that cluster.
	Next string `json:"next,omitempty"`
}
