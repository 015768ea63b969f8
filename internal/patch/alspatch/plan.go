package alspatch

import (
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file checks and plans the commands that change patches or their record.

// patchChecks returns the probes before anything is patched.
func patchChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	if err := patchAllowed(r, c); err != nil {
		return nil, err
	}

	steps := []model.Step{patchesProbe(r, c, probe.PatchesID)}
	// For installed patches ALS 1.0 prints the roles only with --all. Later versions
	// also print them in the list by node.
	if r.Operation != opUpdateName && (r.Arg(0) != "" || c.Like != nil || r.Operation != opInstallName || c.Generation == model.ALS10) {
		steps = append(steps, probe.Kato(c, probe.AllPatchesID, "patch", "status", "--all"))
	}
	if r.Operation != opUpdateName && r.Operation != opResetName {
		steps = append(steps, patchNodesProbe(c, probe.PatchNodesID)...)
	}

	// A reset needs no history, because the record of patches shows its result.
	if r.Operation != opResetName {
		steps = append(steps, probe.HistoryBefore(c, patchNode(r, c))...)
	}
	if r.Operation != opUpdateName && r.Operation != opResetName {
		steps = append(steps, probe.Supervised(c, nil, patchTarget(r, c))...)
	}
	if r.Has(flagFirst) {
		steps = append(steps, instanceProbes(c)...)
	}

	return append(steps, precheck.Probes(c, patchNeeds(r, c))...), nil
}

// patchNeeds returns the preconditions of everything that changes patches or
// their record. Roles that are down only warn: a patch may be what fixes them.
func patchNeeds(r model.Request, c model.Cluster) []precheck.Need {
	needs := precheck.NoOtherJobs(patchNode(r, c))
	if r.Operation != opUpdateName && r.Operation != opResetName {
		needs = append(needs, precheck.Need{Check: precheck.RolesRun, Node: model.Core, Warn: true})
	}
	return needs
}

// patchesProbe returns a probe of the list of patches on the node where kato
// runs. Only that node's list shows what --only-this-node changes.
func patchesProbe(r model.Request, c model.Cluster, id model.StepID) model.Step {
	s := probe.Kato(c, id, "patch", "status")
	s.Node = patchNode(r, c)
	return s
}

// patchNodesProbe returns a probe of the patches node by node, which not every
// list tells. Versions after ALS 1.0 print it as JSON.
func patchNodesProbe(c model.Cluster, id model.StepID) []model.Step {
	if c.Generation == model.ALS10 {
		return nil
	}
	return []model.Step{probe.Kato(c, id, "patch", "status", "--all", "--json", "--quiet").Tolerated()}
}

// patchAllowed refuses what this cluster's kato cannot do.
func patchAllowed(r model.Request, c model.Cluster) error {
	if c.Generation == model.ALS10 {
		if r.Operation == opRevertName {
			return model.Refuse(model.Advise("Restore a backup, or install a newer patch."), "%s has no patch revert", c.KatoName())
		}
		if r.Operation == opUpdateName && (r.Has(model.FlagNode) || r.Has(probe.FlagOnlyThis)) {
			return model.Refuse(model.Advise("Leave the flags out: type %s.", c.Command("patch", "update")),
				"%s fetches the list for the whole cluster only", c.KatoName())
		}
		if r.Has(model.FlagNode) && !r.Has(probe.FlagOnlyThis) {
			return model.Refuse(model.Advise("Add --only-this-node: then kato runs on that node itself."), "%s has no --node for patches",
				c.KatoName())
		}
	}

	return c.RequireNode(r.Flag(model.FlagNode))
}

// patchNode returns the node on which kato runs.
func patchNode(r model.Request, c model.Cluster) string {
	if r.Has(probe.FlagOnlyThis) && r.Has(model.FlagNode) {
		return c.StepNode(r.Flag(model.FlagNode))
	}
	return model.Core
}

// patchTarget returns the one node that is patched, or "" for all.
func patchTarget(r model.Request, c model.Cluster) string {
	switch {
	case r.Has(model.FlagNode):
		return r.Flag(model.FlagNode)
	case r.Has(probe.FlagOnlyThis):
		return c.CoreIP()
	}
	return ""
}

// patchArgv returns kato's command line, with the flags of its generation. It
// uses long options only, since -n has two meanings.
func patchArgv(r model.Request, c model.Cluster) []string {
	argv := c.KatoArgv(strings.Fields(r.Operation)...)
	if r.Has(probe.FlagNoRestart) {
		argv = append(argv, "--no-restart")
	}

	switch {
	case r.Has(probe.FlagOnlyThis) && c.Generation == model.ALS10:
		argv = append(argv, "--only-this-node")
	case r.Has(probe.FlagOnlyThis) && r.Operation == opReinstallName && kato.IsIP(patchTarget(r, c)):
		// kato's reinstall has no --local.
		argv = append(argv, "--node", patchTarget(r, c))
	case r.Has(probe.FlagOnlyThis):
		argv = append(argv, "--local")
	case r.Has(model.FlagNode):
		argv = append(argv, "--node", r.Flag(model.FlagNode))
	}

	return append(argv, r.Args...)
}

// planPatch plans install, reinstall and revert.
func planPatch(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	if err := patchAllowed(r, c); err != nil {
		return model.Plan{}, err
	}

	p := model.NewPlan(r, restarts(r))
	patches, stop := choosePatches(r, c, rs, &p)
	patches, err := narrow(&p, r, c, patches)
	if err != nil {
		return p, err
	}

	if p.Nothing != "" {
		noteOldCode(&p, c, rs, patchTarget(r, c))
	}
	if stop || p.Nothing != "" {
		return p, nil
	}

	precheck.Apply(&p, c, patchNeeds(r, c), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil {
		p.Findings.Warn("alsbot can't check afterwards whether the roles run", model.Advise("To check them, type %s.", c.Command("processes")))
	}

	pairs := affectedRoles(r, c, status, patches)
	target := patchTarget(r, c)
	p.Facts = slices.Insert(p.Facts, 0, model.Fact{Key: "patches", Name: "patches", Value: strings.Join(patchNames(patches), ", ")},
		model.Fact{Key: "nodes", Name: "nodes", Value: patchedNodes(c, patches, target, r.Operation != opInstallName)})
	key, label := "restarting-roles", "roles that restart"

	if r.Has(probe.FlagNoRestart) {
		key, label = "old-code-roles", "roles that keep the old code"
		if r.Operation == opRevertName {
			label = "roles that keep the patched code"
			p.Findings.Add(model.Finding{Level: model.Warn, Key: "reverts-later",
				Text: "the next restart of these roles, whoever requests it, takes the patches out"})
		}
	}

	p.Facts = append(p.Facts, model.Fact{Key: key, Name: label, Value: prose.TextOrNone(model.AllRoleWords(pairs))})
	p.Steps = patchSteps(stepPatch, patchNode(r, c), r, c, p, patches)
	p.Verify = patchVerify(r, c, rs)
	p.Patience = probe.RolePatience
	p.Roles = pairs
	if goesOneByOne(c, p) && !r.Has(probe.FlagNoRestart) {
		warnOfRepeatedRestarts(&p, patches)
	}

	noteOldCode(&p, c, rs, target)
	probe.NoteHistory(&p, rs, r.Operation)
	judge.SetDesiredState(&p, c, rs, "", desiredAfterPatch(r, patchNames(patches), target, pairs)...)
	if r.Has(probe.FlagNoRestart) {
		probe.NoteKeptProcesses(&p, c, rs)
	} else {
		probe.NoteProcesses(&p, c, rs)
	}

	p.Notes = append(p.DurationNote(c), p.Notes...)
	for _, pt := range patches {
		note := "Patch " + pt.Name + ": " + printed.Quotation(pt.Description, 300)
		if pt.Severity != "" {
			note += " (" + printed.QuotedName(pt.Severity, 40) + ")"
		}
		p.Notes = append(p.Notes, note)
	}

	if r.Has(flagFirst) {
		return withFirstDEA(r, c, p, rs, patches)
	}
	return p, nil
}

// patchVerify returns the probes after install, reinstall and revert. The list of all patches reveals one that kato installed
// unasked.
func patchVerify(r model.Request, c model.Cluster, rs model.Results) []model.Step {
	all := patchNodesProbe(c, probe.PatchNodesAfterID)
	if c.Generation == model.ALS10 {
		all = []model.Step{probe.Kato(c, probe.AllPatchesAfterID, "patch", "status", "--all").Tolerated()}
	}
	lists := []model.Step{patchesProbe(r, c, probe.PatchesAfterID), probe.Kato(c, probe.RolesAfterID, "status")}
	return slices.Concat(lists, probe.HistoryAfter(c, rs, r.Operation), all)
}

// planUpdate plans `patch update`.
func planUpdate(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	if err := patchAllowed(r, c); err != nil {
		return model.Plan{}, err
	}

	p := model.NewPlan(r, model.Change)
	probe.NoteHistory(&p, rs, r.Operation)
	precheck.Apply(&p, c, patchNeeds(r, c), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	judge.SetDesiredState(&p, c, rs, "", desiredAfterPatch(r, nil, "", nil)...)
	p.Steps = []model.Step{stepPatch.Step(patchNode(r, c), patchArgv(r, c))}
	p.Verify = append([]model.Step{patchesProbe(r, c, probe.PatchesAfterID)}, probe.HistoryAfter(c, rs, r.Operation)...)
	return p, nil
}

// planReset plans `patch reset`.
func planReset(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	if err := patchAllowed(r, c); err != nil {
		return model.Plan{}, err
	}

	p := model.NewPlan(r, model.Destroy)
	var have []string
	now, err := probe.ReadPatches(c, rs, probe.PatchesID)
	if err == nil {
		var all kato.PatchList
		if all, err = probe.ReadPatches(c, rs, probe.AllPatchesID); err == nil {
			have = patchNames(installedOn(all, now, r.Flag(model.FlagNode)))
			if len(have) == 0 {
				p.Nothing = "kato has no patch on record as installed"
				if node := r.Flag(model.FlagNode); node != "" {
					p.Nothing += " on " + node
				}
				return p, nil
			}
			p.Facts = []model.Fact{{Key: "recorded-patches", Name: "patches on record", Value: strings.Join(have, ", ")}}
		}
	}
	if err != nil {
		// An unreadable record is a reason to reset it.
		f := model.FindingOf(model.Warn, err)
		f.Text = "the current record couldn't be read: " + f.Text
		p.Findings.Add(f)
	}

	precheck.Apply(&p, c, patchNeeds(r, c), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	p.Findings.Warn("kato will forget which patches are installed and offer all of them again", model.Advice{})
	p.Steps = []model.Step{stepPatch.Step(model.Core, patchArgv(r, c))}
	p.Verify = []model.Step{probe.Kato(c, probe.PatchesAfterID, "patch", "status")}
	judge.SetDesiredState(&p, c, rs, "", desiredAfterPatch(r, have, r.Flag(model.FlagNode), nil)...)
	return p, nil
}
