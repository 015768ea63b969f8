package ops

import (
	"alsbot/internal/model"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/alspatch"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/planning/judge"
)

// SoftwareOf returns the patches, package versions or images that a plan installs, reinstalls, reverts or forgets, sorted. It returns
// nil for a plan that changes no software. Only the run's result says whether the plan was carried out.
func SoftwareOf(p model.Plan) (list []model.Software) {
	if p.Operation == osupdates.Patch.Name {
		return osupdates.PlannedPackages(p)
	}
	if p.Images != nil {
		return p.Images.Software()
	}

	for _, name := range p.PatchNames() {
		list = append(list, model.Software{Name: name})
	}
	return model.SortedSoftware(list)
}

// UnplannedPatches returns the patches that were installed during a run although its plan didn't contain them, sorted.
func UnplannedPatches(v model.Verdict) (list []model.Software) {
	// Besides contains the changes that the run found, and that its plan didn't ask for.
	for _, change := range v.Found.Besides {
		if change.Subject.Kind == model.SubjectPatch && change.After == judge.PatchInstalled {
			list = append(list, model.Software{Name: change.Subject.Name})
		}
	}
	return model.SortedSoftware(list)
}

// ProofOf returns the patches or package versions that a run installed and verified, so that `--like RUN` can install the same elsewhere.
// Only a successful `patch install` or `os patch` has such a proof. ok is false for all other runs, and for a run that installed nothing.
// The caller sets proof.Run.
func ProofOf(c model.Cluster, p model.Plan, v model.Verdict) (proof model.Proof, ok bool) {
	if v.Outcome != model.Succeeded || len(p.Steps) == 0 {
		return model.Proof{}, false
	}

	switch {
	case p.Operation == alspatch.Install.Name:
		proof.Releases = map[string][]model.Software{c.Version: SoftwareOf(p)}
	case p.Operation == osupdates.Patch.Name && v.Data.OS != nil:
		proof.Releases = osupdates.ProvedPackages(p, *v.Data.OS)
	}

	return proof, len(proof.Software()) > 0
}

// InstallsSoftware reports whether a request is `patch install` or `os patch`, which take --like. It is false for a procedure of the
// config, whatever its name.
func InstallsSoftware(r model.Request) bool {
	isProcedure := r.Definition != ""
	return !isProcedure && (r.Operation == alspatch.Install.Name || r.Operation == osupdates.Patch.Name)
}

// IsUndo reports whether a request takes back an update of packages or of images. Its first argument is the ID of that update.
func IsUndo(r model.Request) bool { return osupdates.IsUndo(r) || stacks.IsUndo(r) }
