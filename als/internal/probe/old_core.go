package probe

import (
	"alsbot/als/internal/kernel"
)

var (
	OldNodesID = kernel.StepID{Key: "old-nodes", Label: "list the old cluster's nodes"}
	OldRolesID = kernel.StepID{Key: "old-roles", Label: "list the old cluster's roles"}
)

func KatoOnOldCore(id kernel.StepID, host, node, words string) kernel.Step {
	return OnOldCore(id, host, node, `exec bash -lc 'PATH="$HOME/bin:$PATH"; kato `+words+`'`)
}

// OnOldCore returns a probe that runs words in the old core's shell. The words
// contain nothing that a person typed.
func OnOldCore(id kernel.StepID, host, node, words string) kernel.Step {
	return id.Probe(node, []string{"ssh", "-n", "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=yes", "-o", "ConnectTimeout=10", "--",
		host, words}).Tolerated()
}
