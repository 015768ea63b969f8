package alspatch

import (
	"cmp"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/shell"
)

// bug describes a known bug of kato: where it occurs, how to recognize it, and how to work around it.
type bug struct {
	versions   []model.Generation // The affected generations; nil means all.
	operations []string
	hasSymptom func(c model.Cluster, p model.Plan, rs model.Results, now state.State) bool
	workaround func(c model.Cluster, r model.Request) model.Advice
}

var bugs = []bug{
	{ // Before 1.1.0.19, kato on the core patches only the core.
		versions:   []model.Generation{model.ALS11},
		operations: []string{opInstallName},
		hasSymptom: onlyCorePatched,
		workaround: adviseOneNodeAtATime,
	},
	{
		operations: []string{opInstallName, opReinstallName},
		hasSymptom: recordLost,
		workaround: adviseOnLostRecord,
	},
}

// adviseOneNodeAtATime is the workaround for a kato that patches only the node on which it runs.
func adviseOneNodeAtATime(c model.Cluster, _ model.Request) model.Advice {
	return model.Advise("This kato patches only the core from the core. Patch the other nodes one at a time: type %s.",
		c.Command("patch", "install", "--only-this-node", "--node", "IP"))
}

// adviseOnLostRecord is the workaround for a patch that kato installed, and still lists as missing. Only versions after ALS 1.0 are
// advised to mark the patch as installed.
func adviseOnLostRecord(c model.Cluster, r model.Request) model.Advice {
	again := installAgain(r, c)
	advice := model.Advise("kato's history says that it succeeded, so perhaps only the record was lost. Type %s only once more: "+
		"the roles restart each time.", again).WithOffers(again)
	if c.Generation == model.ALS10 {
		return advice
	}

	name := cmp.Or(r.Arg(0), "NAME")
	return advice.And(model.Advise("If the list stays as it is and the patch is on the nodes, run %s on the core.",
		model.Typed("kato patch mark --installed "+shell.Names(name))))
}

// knownBug returns the workaround for a known bug of this kato version whose symptoms match the run.
func knownBug(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) (workaround model.Advice, found bool) {
	for _, b := range bugs {
		affectsVersion := b.versions == nil || slices.Contains(b.versions, c.Generation)
		affectsRun := affectsVersion && slices.Contains(b.operations, r.Operation)
		if affectsRun && b.hasSymptom(c, p, rs, now) {
			return b.workaround(c, r), true
		}
	}
	return model.Advice{}, false
}

// recordLost reports whether the command succeeded by kato's own account, so that only its record of the patch may be missing.
func recordLost(c model.Cluster, p model.Plan, rs model.Results, _ state.State) bool {
	return patchOutcome(c, p, rs).Value == probe.CommandDone
}

// onlyCorePatched recognizes a bug of kato, which then patches only the core node. It reports whether an installation on the whole
// cluster left patches missing, and none of those reached a node other than the core.
func onlyCorePatched(c model.Cluster, p model.Plan, rs model.Results, _ state.State) bool {
	isForOneNode := slices.ContainsFunc(p.Desired, func(desired state.Desired) bool {
		return desired.Subject.Kind == model.SubjectPatch && desired.Subject.Node != ""
	})
	if isForOneNode {
		return false
	}

	after, err := locatedPatches(c, rs, probe.PatchesAfterID, probe.PatchNodesAfterID)
	if err != nil {
		return false
	}

	isOtherNode := func(ip string) bool { return ip != c.CoreIP() }
	anyMissing := false
	for _, patch := range after.Pending() {
		if !slices.Contains(p.PatchNames(), patch.Name) {
			continue
		}

		reachedOtherNode := slices.ContainsFunc(patch.InstalledOn, isOtherNode)
		missingOnOtherNode := slices.ContainsFunc(patch.MissingOn, isOtherNode)
		// Nodes is true if kato reports on which nodes the patch is.
		onlyOnCore := patch.Nodes && !reachedOtherNode && missingOnOtherNode
		if !onlyOnCore {
			return false
		}
		anyMissing = true
	}

	return anyMissing
}
