package ops

import (
	"alsbot/internal/model"
	"alsbot/internal/patch/alspatch"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/planning/judge"
)

// SoftwareOf returns the patches or package versions that a plan installs, installs again, reverts or forgets, sorted. It returns nil
// for a plan that is about none. Only the run's result says whether the plan came true.
func SoftwareOf(p model.Plan) (list []model.Software) {
	if p.Operation == osupdates.Patch.Name {
		return osupdates.PlannedPackages(p)
	}
	for _, name := range p.PatchNames() {
		list = append(list, model.Software{Name: name})
	}
	return model.SortedSoftware(list)
}

// UnplannedPatches returns the patches that were installed during a run although its plan didn't have them, sorted.
func UnplannedPatches(v model.Verdict) (list []model.Software) {
	for _, change := range v.Found.Besides {
		if change.Subject.Kind == model.SubjectPatch && change.After == judge.PatchInstalled {
			list = append(list, model.Software{Name: change.Subject.Name})
		}
	}
	return model.SortedSoftware(list)
}

// ProofOf returns what a run has proved, given its cluster, plan and verdict. Only `patch install` and `os patch` prove anything, and
// only if they have succeeded. ok is false for all other runs, and for a run that has installed nothing. The caller sets Run.
func ProofOf(c model.Cluster, p model.Plan, v model.Verdict) (proof model.Proof, ok bool) {
	switch {
	case v.Outcome != model.Succeeded || len(p.Steps) == 0:
	case p.Operation == alspatch.Install.Name:
		proof.Releases = map[string][]model.Software{c.Version: SoftwareOf(p)}
	case p.Operation == osupdates.Patch.Name && v.Data.OS != nil:
		proof.Releases = osupdates.ProvedPackages(p, *v.Data.OS)
	}
	return proof, len(proof.Software()) > 0
}

// InstallsSoftware reports whether a request is `patch install` or `os patch`, which take --like. A procedure of that name isn't.
func InstallsSoftware(r model.Request) bool {
	// Only the request for a procedure of the config has a Definition.
	return r.Definition == "" && (r.Operation == alspatch.Install.Name || r.Operation == osupdates.Patch.Name)
}
