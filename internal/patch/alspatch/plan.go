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

// patchChecks returns the probes that run before anything is patched. It refuses what the cluster's kato can't do.
func patchChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	if err := patchAllowed(r, c); err != nil {
		return nil, err
	}

	steps := []model.Step{patchesProbe(r, c, probe.PatchesID)}
	if readsAllPatches(r, c) {
		steps = append(steps, probe.Kato(c, probe.AllPatchesID, "patch", "status", "--all"))
	}
	if changesCode(r) {
		steps = append(steps, patchNodesProbe(c, probe.PatchNodesID)...)
	}

	// A reset needs no history, because the record of patches shows its result.
	if r.Operation != opResetName {
		steps = append(steps, probe.HistoryBefore(c, patchNode(r, c))...)
	}
	if changesCode(r) {
		steps = append(steps, probe.Supervised(c, nil, patchTarget(r, c))...)
	}
	if r.Has(flagFirst) {
		steps = append(steps, instanceProbes(c)...)
	}

	return append(steps, precheck.Probes(c, patchNeeds(r, c))...), nil
}

// readsAllPatches reports whether the checks of a request read the list that contains the installed patches too.
func readsAllPatches(r model.Request, c model.Cluster) bool {
	if r.Operation == opUpdateName {
		return false
	}

	// The request names no patch, and has no --like.
	installsAllMissing := r.Operation == opInstallName && r.Arg(0) == "" && c.Like == nil
	// For installed patches, ALS 1.0 prints the roles only with --all. Later versions also print them in the list by node.
	return !installsAllMissing || c.Generation == model.ALS10
}

// changesCode reports whether a request installs or removes patches. The others only change kato's list or record of patches.
func changesCode(r model.Request) bool {
	return r.Operation != opUpdateName && r.Operation != opResetName
}

// patchNeeds returns the preconditions of everything that changes patches or their record. Roles that are down cause only a warning,
// because a patch may be what fixes them.
func patchNeeds(r model.Request, c model.Cluster) []precheck.Need {
	needs := precheck.NoOtherJobs(patchNode(r, c))
	if changesCode(r) {
		needs = append(needs, precheck.Need{Check: precheck.RolesRun, Node: model.Core, Warn: true})
	}
	return needs
}

// patchesProbe returns a probe of the list of patches on the node where kato runs. Only that node's list shows what --only-this-node
// changes.
func patchesProbe(r model.Request, c model.Cluster, id model.StepID) model.Step {
	s := probe.Kato(c, id, "patch", "status")
	s.Node = patchNode(r, c)
	return s
}

// patchNodesProbe returns a probe that lists the patches node by node, which the default list doesn't always do. Versions after
// ALS 1.0 print that as JSON. For ALS 1.0, it returns no probe.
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

		hasNode, onlyThisNode := r.Has(model.FlagNode), r.Has(probe.FlagOnlyThis)
		choosesNode := hasNode || onlyThisNode
		if r.Operation == opUpdateName && choosesNode {
			return model.Refuse(model.Advise("Leave the flags out: type %s.", c.Command("patch", "update")),
				"%s fetches the list for the whole cluster only", c.KatoName())
		}
		if hasNode && !onlyThisNode {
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

// patchArgv returns kato's command line, with the flags of its generation. It uses long options only, since -n has two meanings.
func patchArgv(r model.Request, c model.Cluster) []string {
	argv := c.KatoArgv(strings.Fields(r.Operation)...)
	if r.Has(probe.FlagNoRestart) {
		argv = append(argv, "--no-restart")
	}

	onlyThisNode := r.Has(probe.FlagOnlyThis)
	reinstallsOnKnownNode := r.Operation == opReinstallName && kato.IsIP(patchTarget(r, c))
	switch {
	case onlyThisNode && c.Generation == model.ALS10:
		argv = append(argv, "--only-this-node")
	case onlyThisNode && reinstallsOnKnownNode: // kato's reinstall has no --local.
		argv = append(argv, "--node", patchTarget(r, c))
	case onlyThisNode:
		argv = append(argv, "--local")
	case r.Has(model.FlagNode):
		argv = append(argv, "--node", r.Flag(model.FlagNode))
	}

	return append(argv, r.Args...)
}

// planPatch plans the installation, reinstallation or revert of ALS patches. It chooses the patches, checks the preconditions, and adds
// the calls of kato. It also records the state that the verdict will compare with. rs contains the results of patchChecks.
func planPatch(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	if err := patchAllowed(r, c); err != nil {
		return model.Plan{}, err
	}

	p := model.NewPlan(r, patchEffect(r))
	patches, stop := choosePatches(r, c, rs, &p)
	// Leave out the patches that are untested, or that are new since the run's first plan.
	patches, err := narrow(&p, r, c, patches)
	if err != nil {
		return p, err
	}

	target := patchTarget(r, c)
	// Nothing says why there is nothing to do.
	if p.Nothing != "" {
		noteOldCode(&p, c, rs, target)
		return p, nil
	}
	if stop {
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

	roles := affectedRoles(r, c, status, patches)
	notePatchFacts(&p, r, c, patches, roles)
	p.Steps = patchSteps(stepPatch, patchNode(r, c), r, c, p, patches)
	p.Verify = patchVerify(r, c, rs)
	p.Patience = probe.RolePatience
	p.Roles = roles

	if goesOneByOne(c, p) && !r.Has(probe.FlagNoRestart) {
		warnOfRepeatedRestarts(&p, patches)
	}
	noteOldCode(&p, c, rs, target)

	// Record what the verdict will compare with.
	probe.NoteHistory(&p, rs, r.Operation)
	judge.SetDesiredState(&p, c, rs, "", desiredAfterPatch(r, patchNames(patches), target, roles)...)
	if r.Has(probe.FlagNoRestart) {
		probe.NoteKeptProcesses(&p, c, rs)
	} else {
		probe.NoteProcesses(&p, c, rs)
	}

	p.Notes = append(p.DurationNote(c), p.Notes...)
	for _, patch := range patches {
		p.Notes = append(p.Notes, patchNote(patch))
	}

	if r.Has(flagFirst) {
		return withFirstDEA(r, c, p, rs, patches)
	}
	return p, nil
}

// notePatchFacts adds the facts that an approval depends on: the patches, their nodes, and the affected roles. For a revert with
// --no-restart, it also warns that the next restart removes the patches.
func notePatchFacts(p *model.Plan, r model.Request, c model.Cluster, patches []kato.Patch, roles []model.RoleOnNode) {
	areInstalled := r.Operation != opInstallName
	p.Facts = slices.Insert(p.Facts, 0,
		model.Fact{Key: "patches", Name: "patches", Value: strings.Join(patchNames(patches), ", ")},
		model.Fact{Key: "nodes", Name: "nodes", Value: patchedNodes(c, patches, patchTarget(r, c), areInstalled)})

	key, label := "restarting-roles", "roles that restart"
	if r.Has(probe.FlagNoRestart) {
		key, label = "old-code-roles", "roles that keep the old code"
		if r.Operation == opRevertName {
			label = "roles that keep the patched code"
			p.Findings.Add(model.Finding{Level: model.Warn, Key: "reverts-later",
				Text: "the next restart of these roles, whoever requests it, takes the patches out"})
		}
	}
	p.Facts = append(p.Facts, model.Fact{Key: key, Name: label, Value: prose.TextOrNone(model.AllRoleWords(roles))})
}

// patchNote describes a patch for approvers, with kato's own description and severity.
func patchNote(patch kato.Patch) string {
	const maxDescription = 300
	const maxSeverity = 40
	note := "Patch " + patch.Name + ": " + printed.Quotation(patch.Description, maxDescription)
	if patch.Severity != "" {
		note += " (" + printed.QuotedName(patch.Severity, maxSeverity) + ")"
	}
	return note
}

// patchVerify returns the probes after install, reinstall and revert. They include the list of all patches, which reveals a patch that
// kato installed unasked.
func patchVerify(r model.Request, c model.Cluster, rs model.Results) []model.Step {
	allPatches := patchNodesProbe(c, probe.PatchNodesAfterID)
	if c.Generation == model.ALS10 {
		allPatches = []model.Step{probe.Kato(c, probe.AllPatchesAfterID, "patch", "status", "--all").Tolerated()}
	}

	lists := []model.Step{patchesProbe(r, c, probe.PatchesAfterID), probe.Kato(c, probe.RolesAfterID, "status")}
	return slices.Concat(lists, probe.HistoryAfter(c, rs, r.Operation), allPatches)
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
	node := r.Flag(model.FlagNode)
	recorded, err := recordedPatches(c, rs, node)
	switch {
	case err != nil: // An unreadable record is a reason to reset it, so the plan goes on.
		warning := model.FindingOf(model.Warn, err)
		warning.Text = "the current record couldn't be read: " + warning.Text
		p.Findings.Add(warning)
	case len(recorded) == 0:
		p.Nothing = "kato has no patch on record as installed"
		if node != "" {
			p.Nothing += " on " + node
		}
		return p, nil
	default:
		p.Facts = []model.Fact{{Key: "recorded-patches", Name: "patches on record", Value: strings.Join(recorded, ", ")}}
	}

	precheck.Apply(&p, c, patchNeeds(r, c), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	p.Findings.Warn("kato will forget which patches are installed and offer all of them again", model.Advice{})
	p.Steps = []model.Step{stepPatch.Step(model.Core, patchArgv(r, c))}
	p.Verify = []model.Step{probe.Kato(c, probe.PatchesAfterID, "patch", "status")}
	judge.SetDesiredState(&p, c, rs, "", desiredAfterPatch(r, recorded, node, nil)...)
	return p, nil
}

// recordedPatches returns the names of the patches that kato has on record as installed on a node, or on any node if node is "".
func recordedPatches(c model.Cluster, rs model.Results, node string) ([]string, error) {
	waiting, err := probe.ReadPatches(c, rs, probe.PatchesID)
	if err != nil {
		return nil, err
	}

	all, err := probe.ReadPatches(c, rs, probe.AllPatchesID)
	if err != nil {
		return nil, err
	}
	return patchNames(patchesInstalledOnNode(all, waiting, node)), nil
}
