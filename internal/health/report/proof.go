package report

import (
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
)

// Proved returns the patches or package versions that a run installed and verified. ok is false if there are none.
// A dry run and a procedure prove nothing.
func Proved(r runs.Run) (proof model.Proof, ok bool) {
	didWork := r.State == runs.Succeeded && !r.Started.IsZero() && !r.Request.Dry
	hasResult := r.Plan != nil && r.Verdict != nil
	isProcedure := r.Request.Definition != ""
	if !didWork || !hasResult || isProcedure {
		return proof, false
	}

	proof, ok = ops.ProofOf(r.Cluster, *r.Plan, *r.Verdict)
	proof.Run = r.ID
	return proof, ok
}
