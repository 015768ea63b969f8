package als

import (
	"alsbot/als/internal/apt"
	"alsbot/als/internal/judge"
	"alsbot/als/internal/kernel"
	"alsbot/als/internal/ops/patch"
	"alsbot/als/internal/ops/system"
	"alsbot/als/internal/prose"
)

// These types say which patches and package versions a run is about.
type (
	// Software is one of kato's patches, or one version of a package.
	Software = kernel.Software
	// Proof is what a successful run has installed and verified.
	Proof = kernel.Proof
	// Inventory is what a reading has seen of the patches or the packages of a cluster.
	Inventory = kernel.Inventory
)

// FlagLike names the run whose patches or package versions a request takes.
const FlagLike = kernel.FlagLike

// SoftwareOf returns the patches or package versions that a plan installs, installs again, reverts or forgets, sorted. It returns nil
// for a plan that is about none. Only the run's result says whether the plan came true.
func SoftwareOf(p Plan) (list []Software) {
	if p.Operation == system.Patch.Name {
		return system.PlannedPackages(p)
	}
	for _, name := range p.PatchNames() {
		list = append(list, Software{Name: name})
	}
	return kernel.SortedSoftware(list)
}

// UnplannedPatches returns the patches that were installed during a run although its plan didn't have them, sorted.
func UnplannedPatches(v Verdict) (list []Software) {
	for _, change := range v.Found.Besides {
		if change.Subject.Kind == kernel.SubjectPatch && change.After == judge.PatchInstalled {
			list = append(list, Software{Name: change.Subject.Name})
		}
	}
	return kernel.SortedSoftware(list)
}

// ProofOf returns what a run has proved, given its cluster, plan and verdict. Only `patch install` and `os patch` prove anything, and
// only if they have succeeded. ok is false for all other runs, and for a run that has installed nothing. The caller sets Run.
func ProofOf(c Cluster, p Plan, v Verdict) (proof Proof, ok bool) {
	switch {
	case v.Outcome != Succeeded || len(p.Steps) == 0:
	case p.Operation == patch.Install.Name:
		proof.Releases = map[string][]Software{c.Version: SoftwareOf(p)}
	case p.Operation == system.Patch.Name && v.Data.OS != nil:
		proof.Releases = system.ProvedPackages(p, *v.Data.OS)
	}
	return proof, len(proof.Software()) > 0
}

// InstallsSoftware reports whether a request is `patch install` or `os patch`, which take --like. A procedure of that name isn't.
func InstallsSoftware(r Request) bool {
	return r.Definition == "" && (r.Operation == patch.Install.Name || r.Operation == system.Patch.Name)
}

// CompareVersions orders two versions of a package by dpkg's rules.
func CompareVersions(a, b string) int { return apt.CompareVersions(a, b) }

// UpToThree names up to three things, and counts the others.
func UpToThree(names []string) string { return prose.UpToThree(names) }

// DurationOf says in a sentence how long a plan took last time.
func DurationOf(p Plan) string { return kernel.DurationNoteOf(p) }
