package alspatch

import (
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/shell"
)

// bug describes a known bug of kato: where it occurs, how to recognize it, and how to work around it.
type bug struct {
	versions   []model.Generation // The affected generations; nil means all.
	operations []string
	sign       func(c model.Cluster, p model.Plan, rs model.Results, now state.State) bool
	workaround func(c model.Cluster, r model.Request) model.Advice
}

var bugs = []bug{
	// Before 1.1.0.19, kato on the core patches only the core.
	{[]model.Generation{model.ALS11}, []string{opInstallName}, onlyCorePatched, func(c model.Cluster, _ model.Request) model.Advice {
		return model.Advise("This kato patches only the core from the core. Patch the other nodes one at a time: type %s.",
			c.Command("patch", "install", "--only-this-node", "--node", "IP"))
	}},
	{nil, []string{opInstallName, opReinstallName}, recordLost, func(c model.Cluster, r model.Request) model.Advice {
		next := model.Advise("kato's history says that it succeeded, so perhaps only the record was lost. Type %s only once more: "+
			"the roles restart each time.", installAgain(r, c)).WithOffers(installAgain(r, c))
		if c.Generation == model.ALS10 {
			return next
		}
		name := r.Arg(0)
		if name == "" {
			name = "NAME"
		}
		return next.And(model.Advise("If the list stays as it is and the patch is on the nodes, run %s on the core.",
			model.Typed("kato patch mark --installed "+shell.Names(name))))
	}},
}

// knownBug returns the workaround for a known bug of this kato version whose symptoms match the run.
func knownBug(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) (workaround model.Advice, is bool) {
	for _, b := range bugs {
		affected := b.versions == nil || slices.Contains(b.versions, c.Generation)
		if affected && slices.Contains(b.operations, r.Operation) && b.sign(c, p, rs, now) {
			return b.workaround(c, r), true
		}
	}
	return model.Advice{}, false
}

// recordLost reports whether the command succeeded by kato's own account, so that only its record of the patch may be missing.
func recordLost(c model.Cluster, p model.Plan, rs model.Results, _ state.State) bool {
	return patchOutcome(c, p, rs).Value == probe.CommandDone
}

// onlyCorePatched reports whether an installation on the whole cluster left patches missing, and none of those reached a node other
// than the core.
func onlyCorePatched(c model.Cluster, p model.Plan, rs model.Results, _ state.State) bool {
	after, err := locatedPatches(c, rs, probe.PatchesAfterID, probe.PatchNodesAfterID)
	left := slices.DeleteFunc(after.Pending(), func(pt kato.Patch) bool { return !slices.Contains(p.PatchNames(), pt.Name) })
	elsewhere := func(ip string) bool { return ip != c.CoreIP() }
	onOne := func(w state.Desired) bool { return w.Subject.Kind == model.SubjectPatch && w.Subject.Node != "" }
	if err != nil || len(left) == 0 || slices.ContainsFunc(p.Desired, onOne) {
		return false
	}

	for _, patch := range left {
		onlyOnCore := patch.Nodes && !slices.ContainsFunc(patch.InstalledOn, elsewhere) && slices.ContainsFunc(patch.MissingOn, elsewhere)
		if !onlyOnCore {
			return false
		}
	}

	return true
}
