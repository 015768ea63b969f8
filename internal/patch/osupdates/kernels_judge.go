package osupdates

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file says which old kernels a run removed.

// PurgedBy returns the packages that a step is to purge. It returns none for any other step.
func PurgedBy(s model.Step) (packages []model.Software) {
	if s.Key != stepPurge.Key {
		return nil
	}
	for _, pkg := range packagesOfKernels(apt.KernelsOf(s.Argv)) {
		packages = append(packages, model.Software{Name: pkg.Name, Version: pkg.Version})
	}
	return packages
}

// judgePurges compares dpkg's list with the plan, for each node whose purge ran. It adds the removed kernels to the verdict, and fails
// the verdict if a successful purge left a package.
func judgePurges(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results, after []node) {
	planned := purgesOf(p)
	removed := purges{}
	results := resultsOf(rs, stepPurge)
	for i, n := range after {
		result, ran := results[c.StepNode(n.listedName)]
		if !ran {
			continue
		}

		gone, left := sortPurged(planned[n.listedName], result, n)
		if v.Data.OS != nil {
			v.Data.OS.Nodes[i].Purged = gone
		}

		for _, kernel := range planned[n.listedName] {
			if hasAnyPackage(kernel, gone) && !hasAnyPackage(kernel, left) {
				removed[n.listedName] = append(removed[n.listedName], kernel)
			}
		}

		if result.OK() && len(left) > 0 {
			v.Outcome = model.Failed
			v.Next = model.ReadOutput
			v.Account.Wrong = append(v.Account.Wrong, prose.UpToThree(left)+" "+prose.IsOrAre(len(left))+" still installed on "+n.name())
		}
	}

	if kernels := removed.phrase(c); kernels != "" {
		v.Account.Remarks = append(v.Account.Remarks, "Removed "+kernels)
	}
}

// sortPurged divides the packages of the planned kernels into those that a purge removed, and those that the node still has.
// after is the node as it was read at the end of the run. gone is never nil.
func sortPurged(planned []apt.OldKernel, purge model.Result, after node) (gone, left []string) {
	gone = []string{}
	listed := apt.Read(purge).Changed
	// A purge that was killed printed no list, so only the later reading shows what it removed.
	lacksList := len(listed) == 0 && !purge.OK()

	for _, p := range packagesOfKernels(planned) {
		switch {
		case after.Has(p.Name):
			left = append(left, p.Name)
		case slices.Contains(listed, p.Name), lacksList && after.Described:
			gone = append(gone, p.Name)
		}
	}

	return gone, left
}

// hasAnyPackage reports whether one of the named packages belongs to a kernel.
func hasAnyPackage(k apt.OldKernel, names []string) bool {
	return slices.ContainsFunc(k.Packages, func(p apt.Package) bool { return slices.Contains(names, p.Name) })
}
