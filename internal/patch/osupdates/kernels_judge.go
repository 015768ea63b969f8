package osupdates

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file says which old kernels a run has removed.

// PurgedBy returns the packages that a step is to purge. It returns none for any other step.
func PurgedBy(s model.Step) (all []model.Software) {
	if s.Key != stepPurge.Key {
		return nil
	}
	for _, one := range packagesOfKernels(apt.KernelsOf(s.Argv)) {
		all = append(all, model.Software{Name: one.Name, Version: one.Version})
	}
	return all
}

// judgePurges compares dpkg's list of each node whose purge has run with the plan, and adds the removed kernels to the verdict.
func judgePurges(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results, after []node) {
	planned, removed := purgesOf(p), purges{}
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

		removed[n.listedName] = slices.DeleteFunc(planned[n.listedName], func(k apt.OldKernel) bool {
			return !hasAny(k, gone) || hasAny(k, left)
		})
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

// sortPurged returns the planned packages that a purge has removed, and those that the node still has. gone is never nil.
func sortPurged(planned []apt.OldKernel, purge model.Result, after node) (gone, left []string) {
	gone = []string{}
	listed := apt.Read(purge).Changed
	// A purge that was killed has printed no list, and only the later reading says what it has done.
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

func hasAny(k apt.OldKernel, names []string) bool {
	return slices.ContainsFunc(k.Packages, func(p apt.Package) bool { return slices.Contains(names, p.Name) })
}
