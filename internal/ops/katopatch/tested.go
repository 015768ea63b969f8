package katopatch

import (
	"slices"

	"alsbot/als/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// InventoryProbes returns the reads of a cluster that --tested-on names.
func InventoryProbes(c model.Cluster) []model.Step {
	return append(patchNodesProbe(c, probe.PatchNodesID),
		probe.Kato(c, probe.PatchesID, "patch", "status"), probe.Kato(c, probe.AllPatchesID, "patch", "status", "--all"))
}

// onlyTested returns those of some patches that --tested-on lets pass, and notes the others in the plan. A run stays bound to the
// patches of its first plan, so one that appears or passes later waits for the next request.
func onlyTested(p *model.Plan, c model.Cluster, waiting []kato.Patch) (chosen []kato.Patch) {
	if c.Tested == nil || len(waiting) == 0 {
		return waiting
	}
	t := c.Tested
	var passed, untested []string
	if c.Planned != nil {
		passed = c.Planned.PatchNames()
	}
	for version, trials := range t.Releases {
		if version == "" || !isSameRelease(version, c.Version) { // A patch of the same name has other code there.
			p.Findings.Warn("@"+t.On+" isn't known to have the same version of kato, so its patches don't count", model.Advice{})
			continue
		}
		for one := range trials.Passed {
			passed = append(passed, one.Name)
		}
	}
	for _, patch := range waiting {
		if slices.Contains(passed, patch.Name) {
			chosen = append(chosen, patch)
		} else {
			untested = append(untested, patch.Name)
		}
	}
	if len(untested) > 0 {
		warning := t.LeftOut("untested", untested, c.Run)
		warning.Volatile = true
		p.Findings.Add(warning)
		p.Notes = append(p.Notes, "Still missing afterwards: "+prose.List(untested))
	}
	if len(chosen) == 0 {
		p.Nothing = t.Nothing()
	}
	return chosen
}
