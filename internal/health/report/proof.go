package report

import (
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
)

// Proved returns the patches or package versions that a run has installed and verified. ok is false if there are none.
func Proved(r runs.Run) (proof model.Proof, ok bool) {
	isProcedure := r.Request.Definition != ""
	if r.State != runs.Succeeded || r.Started.IsZero() || r.Request.Dry || isProcedure || r.Plan == nil || r.Verdict == nil {
		return proof, false
	}
	proof, ok = ops.ProofOf(r.Cluster, *r.Plan, *r.Verdict)
	proof.Run = r.ID
	return proof, ok
}
