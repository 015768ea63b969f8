package alspatch

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// This file limits an installation to the patches that are tested, and to those of its first plan.

// InventoryProbes returns the probes that read the patches of the cluster that --tested-on names.
func InventoryProbes(c model.Cluster) []model.Step {
	return append(patchNodesProbe(c, probe.PatchNodesID),
		probe.Kato(c, probe.PatchesID, "patch", "status"), probe.Kato(c, probe.AllPatchesID, "patch", "status", "--all"))
}

// isBound reports whether an installation that is planned again may contain only the patches of its first plan. That is so for a run that
// was planned ahead (Later), and with --tested-on. A patch that appears later, or passes its test later, then waits for the next request.
func isBound(r model.Request, c model.Cluster) bool {
	if r.Operation != opInstallName || c.Like != nil {
		return false
	}

	hasEarlierPlan := c.Planned != nil && len(c.Planned.Steps) > 0
	return hasEarlierPlan && (c.Later || c.Tested != nil)
}

// narrow returns those of the waiting patches that a run may install, and records the others in the plan as left out. With --tested-on,
// a patch must have passed its test on that staging cluster. A bound run, which is being planned again, may install only the patches of
// its first plan. narrow refuses if a planned patch no longer counts as tested, unless the run was planned ahead, and so may drop patches.
func narrow(p *model.Plan, r model.Request, c model.Cluster, waiting []kato.Patch) (chosen []kato.Patch, err error) {
	bound := isBound(r, c)
	isLimited := bound || c.Tested != nil
	if len(waiting) == 0 || !isLimited {
		return waiting, nil
	}

	var planned []string
	if bound {
		planned = c.Planned.PatchNames()
	}

	omitted := skipped.List{}
	var noLongerTested []string
	for _, patch := range waiting {
		why := whyUntested(c, patch.Name, bound)
		if bound && !slices.Contains(planned, patch.Name) {
			// A patch that the first plan left out keeps the reason that approvers saw.
			earlierReason := skipped.Of(*c.Planned).Why(patch.Name)
			why = cmp.Or(earlierReason, why, model.Unapproved)
		} else if bound && why != "" {
			noLongerTested = append(noLongerTested, patch.Name)
		}

		// There is no reason to leave the patch out.
		if why == "" {
			chosen = append(chosen, patch)
		} else {
			omitted.Add(why, patch.Name)
		}
	}

	if len(noLongerTested) > 0 && !c.Later {
		return nil, c.Tested.NoLonger(noLongerTested)
	}

	// A run for later also reports the planned patches that were installed or withdrawn since the request.
	if c.Later && bound {
		reportedBefore := skipped.Of(*c.Planned)[model.NotMissing]
		for _, name := range slices.Concat(reportedBefore, planned) {
			if !slices.Contains(patchNames(waiting), name) {
				omitted.Add(model.NotMissing, name)
			}
		}
	}

	if !bound && isTestedOnOtherKato(c) {
		p.Findings.Warn("@"+c.Tested.On+" isn't known to have the same version of kato, so its patches don't count", model.Advice{})
	}
	omitted.Note(p, c, installer(r, c, omitted))

	if len(chosen) == 0 {
		if bound {
			p.Nothing = skipped.NothingLeft
		} else {
			p.Nothing = c.Tested.Nothing()
		}
	}
	return chosen, nil
}

// isTestedOnOtherKato reports whether the cluster of --tested-on was read, and isn't known to have this cluster's release of kato.
// A patch of the same name has other code on another release.
func isTestedOnOtherKato(c model.Cluster) bool {
	if !c.Tested.Known {
		return false
	}

	version := testedRelease(c.Tested)
	return version == "" || !isSameRelease(version, c.Version)
}

// testedRelease returns the version of kato on the cluster of --tested-on, or "" if it is unknown. For patches, that version is the
// only key of Releases.
func testedRelease(test *model.Tested) string {
	for version := range test.Releases {
		if version != "" {
			return version
		}
	}
	return ""
}

// whyUntested returns why a patch doesn't count as tested on the staging cluster of --tested-on. It returns "" if it does, or if no test is
// required. bound is true if the run is planned again and limited to its first plan, which has already compared the releases of kato.
func whyUntested(c model.Cluster, name string, bound bool) model.Omission {
	test := c.Tested
	switch {
	case test == nil:
		return ""
	case bound && test.Releases == nil: // This plan keeps what the earlier plan decided.
		return ""
	case !bound && isTestedOnOtherKato(c):
		return model.Untested
	default:
		return test.Explain(testedRelease(test), model.Software{Name: name})
	}
}

// installer returns a function that makes the command to install some patches which a request left out. kato takes one name, or
// installs all patches, so the command for several patches has no name.
func installer(r model.Request, c model.Cluster, omitted skipped.List) skipped.Installer {
	return func(names []string) model.Typed {
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return omitted.Why(name) == model.NotMissing })
		if len(names) == 0 {
			return ""
		}

		request := model.Request{Operation: r.Operation, Cluster: c.Name, Flags: map[string][]string{}}
		for _, flag := range patchFlags {
			if r.Has(flag.Name) {
				request.Flags[flag.Name] = r.Flags[flag.Name]
			}
		}

		// A command without a name would also install the patches that are suspect on staging, so it then names only the first.
		if len(names) == 1 || len(omitted[model.Harmful]) > 0 {
			request.Args = names[:1]
		}
		return model.Typed(request.Command())
	}
}

// remarkOnOmitted repeats in a result what its plan left out, because people may otherwise think that the cluster is up to date.
func remarkOnOmitted(wording *judge.Wording, p model.Plan) {
	for _, finding := range p.Findings {
		if skipped.IsKey(finding.Key) {
			wording.More += " " + prose.Sentence(finding.Text)
			wording.Next = wording.Next.And(finding.Fix)
			wording.Concern = true
		}
	}
}

// alignNarrowed lets an approval stay valid when a run is planned again, and then installs the same patches or fewer, and restarts no other
// roles. shown is the plan that approvers saw. The result is shown with those parts of the later plan that may differ without a new
// approval, so that a comparison of the two plans passes over those parts.
// If patches then go one by one and restart a role twice, the new warning about that still ends the run.
func alignNarrowed(shown, later model.Plan) model.Plan {
	isNarrowed := explainsAllDrops(shown, later) && staysWithin(shown, later)
	if isNarrowed {
		shown.Steps = later.Steps
		shown.Desired = later.Desired
	}

	// The facts about what is left out may always differ.
	mayDiffer := func(fact model.Fact) bool {
		followsFromPatches := isNarrowed && slices.Contains(factsOfPatches, fact.Key)
		return skipped.IsKey(fact.Key) || followsFromPatches
	}

	var facts []model.Fact
	for _, fact := range shown.Facts {
		if !mayDiffer(fact) {
			facts = append(facts, fact)
		}
	}
	for _, fact := range later.Facts {
		if mayDiffer(fact) {
			facts = append(facts, fact)
		}
	}

	shown.Facts = facts
	return shown
}

// explainsAllDrops reports whether a run's later plan leaves something out, and gives a reason for each patch that it dropped.
// shown is the earlier plan, which approvers saw.
func explainsAllDrops(shown, later model.Plan) bool {
	omitted := skipped.Of(later)
	if len(omitted) == 0 {
		return false
	}

	for _, name := range shown.PatchNames() {
		isDropped := !slices.Contains(later.PatchNames(), name)
		if isDropped && omitted.Why(name) == "" {
			return false
		}
	}
	return true
}

// factsOfPatches contains the keys of the facts that follow from the list of patches.
var factsOfPatches = []string{"patches", "nodes", "restarting-roles", "old-code-roles"}

// staysWithin reports whether a run's later plan does no more than the plan that was shown to approvers. It must have no further patch,
// node or role, and the same commands apart from the calls of `kato patch`.
func staysWithin(shown, later model.Plan) bool {
	if !model.SameCommands(withoutPatchSteps(shown), withoutPatchSteps(later)) {
		return false
	}

	hasNoNewRole := isSubset(later.Roles, shown.Roles)
	hasNoNewPatch := isSubset(later.PatchNames(), shown.PatchNames())
	hasNoNewNode := isSubset(later.FactByKey("nodes").Items(), shown.FactByKey("nodes").Items())
	return hasNoNewRole && hasNoNewPatch && hasNoNewNode
}

// withoutPatchSteps returns a plan that contains only those steps of p that don't call `kato patch`.
func withoutPatchSteps(p model.Plan) model.Plan {
	callsKato := func(s model.Step) bool {
		key, _, _ := strings.Cut(s.Key, ":")
		return key == stepPatch.Key || key == stepFirst.Key
	}
	return model.Plan{Steps: slices.DeleteFunc(slices.Clone(p.Steps), callsKato)}
}

// isSubset reports whether set contains every element of subset.
func isSubset[T comparable](subset, set []T) bool {
	for _, element := range subset {
		if !slices.Contains(set, element) {
			return false
		}
	}
	return true
}
