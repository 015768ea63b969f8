// Package patch has the operations that list, install and revert patches, and those that maintain kato's record of them.
package patch

import (
	"slices"
	"strings"

	"alsbot/als/internal/judge"
	"alsbot/als/internal/kernel"
	"alsbot/als/internal/precheck"
	"alsbot/als/internal/probe"
	"alsbot/als/internal/prose"
	"alsbot/als/kato"
)

// Patches: `kato patch`.

const familyPatch = "patch"

// Probes before and after.
const (
	FlagNoRestart  = "no-restart"
	patchNameWords = "the name of a patch, as `patch status` lists it"
)

var (
	stepPatch = kernel.StepID{Key: "patch", Label: "run kato patch"}
)

var patchFlags = []kernel.Flag{
	{Name: FlagNoRestart, Help: "don't restart the roles; they run the old code until you restart them"},
	{Name: probe.FlagOnlyThis, Label: "Run kato only on the chosen node, or else the core",
		Help: "run kato on one node only: the core, or the one that --node names"},
	{Name: kernel.FlagNode, Kind: kernel.KindIP, Help: "one node only, reached by kato from the core (from ALS 1.1 on)"},
}

// showsPatches also shows the roles, which kato may have left down.
var showsPatches = kernel.FixedShows("patch status", "status")

// restarts is the Effect of an operation that restarts roles unless
// --no-restart is given.
func restarts(r kernel.Request) kernel.Effect {
	if r.Has(FlagNoRestart) {
		return kernel.Change
	}
	return kernel.Restart
}

// Install is proven by a fresh list and the restarted roles.
var Install = kernel.Operation{
	Name: "patch install", Also: "install update", Family: familyPatch, Effect: restarts, Changes: kernel.ChangesPatches, Survey: true,
	Summary: "install all missing patches, or one, and restart the roles that they affect",
	Listing: kernel.Listing{Topic: kernel.TopicPatch, Rank: 20, Text: "install, and restart roles"},
	Detail: "With --no-restart, the roles keep running the old code until you restart them.\n" +
		"With --first, the apps are back once the DEAs together run as many containers as before. alsbot waits 5 minutes for that.",
	Proof: "a new `patch status` no longer lists the patches as missing, and " + probe.NewProcessesWords + ".\n" +
		"Where alsbot can't see the processes, it is enough that the roles run and kato reports no error. " +
		"If you patch one node but the list covers the whole cluster, it counts that " + probe.NewEntryWords + ".",
	Example: "patch install dea-memory-usage-reporting @prod",
	Asks:    "Install {patches} on {target}",
	Params: []kernel.Param{{Name: "NAME", Kind: kernel.KindName, Names: kernel.NamesPatch, Optional: true,
		Help: patchNameWords + "; without it, all that are missing"}},
	Flags:  append(slices.Clip(patchFlags), firstFlag),
	Checks: patchChecks,
	Shows:  showsPatches,
	Plan:   planPatch,
	Holds:  firstHolds,
	Undo:   undoInstall, PatchAction: kernel.InstallsPatches,
	Judge:        judge.ByWants(patchEnding),
	NotRestarted: notRestartedBy, EarlierWants: earlierPatchWants,
}

// Reinstall is proven by a new entry of the history and the running
// roles: the list is the same before and after.
var Reinstall = kernel.Operation{
	Name: opReinstallName, Family: familyPatch, Effect: restarts, Changes: kernel.ChangesPatches, Survey: true,
	Summary:      "install a patch again, and restart the roles that it affects",
	Listing:      kernel.Listing{Topic: kernel.TopicPatch, Rank: 40, Text: "install a patch again"},
	Detail:       "`patch status --all` lists the installed patches. This doesn't change that list.",
	Proof:        probe.NewEntryWords + ", the list still has the patch as installed, and " + probe.NewProcessesWords + ".",
	Example:      "patch reinstall dea-memory-usage-reporting @prod",
	Asks:         "Install {patches} on {target} again",
	Params:       []kernel.Param{{Name: "NAME", Kind: kernel.KindName, Help: "the name of an installed patch"}},
	Flags:        patchFlags,
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planPatch,
	Judge:        judge.ByWants(patchEnding),
	NotRestarted: notRestartedBy, EarlierWants: earlierPatchWants,
}

// Revert is proven by a fresh list and the restarted roles.
var Revert = kernel.Operation{
	Name: opRevertName, Also: "undo rollback uninstall", Family: familyPatch, Effect: restarts, Changes: kernel.ChangesPatches, Survey: true,
	GuardedWith: FlagNoRestart, // the next restart, whoever's it is, takes the patches out
	Summary:     "remove installed patches, and restart the roles that they affect",
	Listing:     kernel.Listing{Topic: kernel.TopicPatch, Rank: 30, Text: "remove patches"},
	Detail: "Without NAME, this removes every installed patch: see `patch status --all`. ALS 1.0 has no revert.\n" +
		"With --no-restart, this needs approval, too: the next restart, whoever requests it, loads the code without the patches.",
	Proof:   "a new `patch status` lists the patches as missing again, and " + probe.NewProcessesWords + ".",
	Example: "patch revert dea-memory-usage-reporting @prod",
	Asks:    "Uninstall {patches} from {target}", PatchAction: kernel.RevertsPatches,
	Params: []kernel.Param{{Name: "NAME", Kind: kernel.KindName, Optional: true,
		Help: "the name of an installed patch; without it, all that are installed"}},
	Flags:        []kernel.Flag{patchFlags[0], patchFlags[2]},
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planPatch,
	Judge:        judge.ByWants(patchEnding),
	NotRestarted: notRestartedBy, EarlierWants: earlierPatchWants,
}

// Update is proven by a list that has changed, or by a new entry of the
// history.
var Update = kernel.Operation{
	Name: opUpdateName, Family: familyPatch, Effect: kernel.FixedEffect(kernel.Change), Changes: kernel.ChangesPatches, Survey: true,
	Summary:      "fetch the current list of patches from the patch server",
	Listing:      kernel.Listing{Topic: kernel.TopicPatch, Rank: 50, Text: "fetch the list of patches"},
	Proof:        "the list has changed, or " + probe.NewEntryWords + ".",
	Example:      "patch update @prod",
	Flags:        patchFlags[1:],
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planUpdate,
	Judge:        judge.ByWants(updateEnding),
	NotRestarted: notRestartedBy, EarlierWants: earlierUpdateWants,
}

// Reset is proven by a fresh list.
var Reset = kernel.Operation{
	Name: opResetName, Family: familyPatch, Effect: kernel.FixedEffect(kernel.Destroy), Changes: kernel.ChangesPatches, Survey: true,
	Summary: "make kato forget which patches are installed",
	Listing: kernel.Listing{Topic: kernel.TopicPatch, Rank: 60, Text: "forget what is installed"},
	Loses:   "The patches stay and apps keep running, but nobody can tell any more which are installed",
	Detail: "This deletes only kato's record, not the patches on the nodes. kato then offers every patch again. " +
		"Use it only when the record is wrong.",
	Proof:        "a new `patch status` offers every recorded patch again.",
	Example:      "patch reset @prod",
	Asks:         "Erase the patch record of {target}",
	Flags:        []kernel.Flag{patchFlags[2]},
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planReset,
	Judge:        judge.ByWants(resetEnding),
	NotRestarted: notRestartedBy, EarlierWants: earlierPatchWants,
	PatchAction: kernel.ForgetsPatches,
}

// patchChecks returns the probes before anything is patched.
func patchChecks(r kernel.Request, c kernel.Cluster) ([]kernel.Step, error) {
	if err := patchAllowed(r, c); err != nil {
		return nil, err
	}
	steps := []kernel.Step{patchesProbe(r, c, probe.PatchesID)}
	// For installed patches ALS 1.0 tells the roles only here. Later versions
	// tell them in PatchNodesID too.
	if r.Operation != opUpdateName && (r.Arg(0) != "" || r.Operation != opInstallName || c.Generation == kernel.ALS10) {
		steps = append(steps, probe.Kato(c, probe.AllPatchesID, "patch", "status", "--all"))
	}
	if r.Operation != opUpdateName && r.Operation != opResetName {
		steps = append(steps, patchNodesProbe(c, probe.PatchNodesID)...)
	}
	if r.Operation != opResetName { // the record itself shows the result
		steps = append(steps, probe.HistoryBefore(c, patchNode(r, c))...)
	}
	if r.Operation != opUpdateName && r.Operation != opResetName && !r.Has(FlagNoRestart) {
		steps = append(steps, probe.Supervised(c, nil, patchTarget(r, c))...)
	}
	if r.Has(flagFirst) {
		steps = append(steps, instanceProbes(c)...)
	}
	return append(steps, precheck.Probes(c, patchNeeds(r, c))...), nil
}

// patchNeeds returns the preconditions of everything that changes patches or
// their record. Roles that are down only warn: a patch may be what fixes them.
func patchNeeds(r kernel.Request, c kernel.Cluster) []precheck.Need {
	needs := precheck.NoOtherJobs(patchNode(r, c))
	if r.Operation != opUpdateName && r.Operation != opResetName {
		needs = append(needs, precheck.Need{Check: precheck.RolesRun, Node: kernel.Core, Warn: true})
	}
	return needs
}

// patchesProbe returns a probe of the list of patches on the node where kato
// runs. Only that node's list shows what --only-this-node changes.
func patchesProbe(r kernel.Request, c kernel.Cluster, id kernel.StepID) kernel.Step {
	s := probe.Kato(c, id, "patch", "status")
	s.Node = patchNode(r, c)
	return s
}

// patchNodesProbe returns a probe of the patches node by node, which not every
// list tells. Versions after ALS 1.0 print it as JSON.
func patchNodesProbe(c kernel.Cluster, id kernel.StepID) []kernel.Step {
	if c.Generation == kernel.ALS10 {
		return nil
	}
	return []kernel.Step{probe.Kato(c, id, "patch", "status", "--all", "--json", "--quiet").Tolerated()}
}

const (
	opInstallName   = "patch install"
	opReinstallName = "patch reinstall"
	opRevertName    = "patch revert"
	opUpdateName    = "patch update"
	opResetName     = "patch reset"
)

// patchAllowed refuses what this cluster's kato cannot do.
func patchAllowed(r kernel.Request, c kernel.Cluster) error {
	if c.Generation == kernel.ALS10 {
		if r.Operation == opRevertName {
			return kernel.Refuse(kernel.Advise("Restore a backup, or install a newer patch."), "%s has no patch revert", c.KatoName())
		}
		if r.Operation == opUpdateName && (r.Has(kernel.FlagNode) || r.Has(probe.FlagOnlyThis)) {
			return kernel.Refuse(kernel.Advise("Leave the flags out: type %s.", c.Command("patch", "update")),
				"%s fetches the list for the whole cluster only", c.KatoName())
		}
		if r.Has(kernel.FlagNode) && !r.Has(probe.FlagOnlyThis) {
			return kernel.Refuse(kernel.Advise("Add --only-this-node: then kato runs on that node itself."), "%s has no --node for patches",
				c.KatoName())
		}
	}
	return c.RequireNode(r.Flag(kernel.FlagNode))
}

// patchNode returns the node on which kato runs.
func patchNode(r kernel.Request, c kernel.Cluster) string {
	if r.Has(probe.FlagOnlyThis) && r.Has(kernel.FlagNode) {
		return c.StepNode(r.Flag(kernel.FlagNode))
	}
	return kernel.Core
}

// patchTarget returns the one node that is patched, or "" for all.
func patchTarget(r kernel.Request, c kernel.Cluster) string {
	switch {
	case r.Has(kernel.FlagNode):
		return r.Flag(kernel.FlagNode)
	case r.Has(probe.FlagOnlyThis):
		return c.CoreIP()
	}
	return ""
}

// patchArgv returns kato's command line, with the flags of its generation. It
// uses long options only, since -n has two meanings.
func patchArgv(r kernel.Request, c kernel.Cluster) []string {
	argv := c.KatoArgv(strings.Fields(r.Operation)...)
	if r.Has(FlagNoRestart) {
		argv = append(argv, "--no-restart")
	}
	switch {
	case r.Has(probe.FlagOnlyThis) && c.Generation == kernel.ALS10:
		argv = append(argv, "--only-this-node")
	case r.Has(probe.FlagOnlyThis) && r.Operation == opReinstallName && kato.IsIP(patchTarget(r, c)):
		argv = append(argv, "--node", patchTarget(r, c)) // it has no --local
	case r.Has(probe.FlagOnlyThis):
		argv = append(argv, "--local")
	case r.Has(kernel.FlagNode):
		argv = append(argv, "--node", r.Flag(kernel.FlagNode))
	}
	return append(argv, r.Args...)
}

// planPatch plans install, reinstall and revert.
func planPatch(r kernel.Request, c kernel.Cluster, rs kernel.Results) (kernel.Plan, error) {
	if err := patchAllowed(r, c); err != nil {
		return kernel.Plan{}, err
	}
	p := kernel.NewPlan(r, restarts(r))
	patches, stop := choosePatches(r, c, rs, &p)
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
		p.Findings.Warn("alsbot can't check afterwards whether the roles run", kernel.Advise("To check them, type %s.", c.Command("processes")))
	}
	pairs := affectedRoles(r, c, status, patches)
	target := patchTarget(r, c)
	p.Facts = []kernel.Fact{{Key: "patches", Name: "patches", Value: strings.Join(patchNames(patches), ", ")},
		{Key: "nodes", Name: "nodes", Value: patchedNodes(c, patches, target, r.Operation != opInstallName)}}
	key, label := "restarting-roles", "roles that restart"
	if r.Has(FlagNoRestart) {
		key, label = "old-code-roles", "roles that keep the old code"
		if r.Operation == opRevertName {
			label = "roles that keep the patched code"
			p.Findings.Add(kernel.Finding{Level: kernel.Warn, Key: "reverts-later",
				Text: "the next restart of these roles, whoever requests it, takes the patches out"})
		}
	}
	p.Facts = append(p.Facts, kernel.Fact{Key: key, Name: label, Value: prose.TextOrNone(kernel.AllRoleWords(pairs))})
	p.Steps = []kernel.Step{stepPatch.Step(patchNode(r, c), patchArgv(r, c))}
	p.Verify = patchVerify(r, c, rs)
	p.Patience = probe.RolePatience
	p.Roles = pairs
	noteOldCode(&p, c, rs, target)
	probe.NoteHistory(&p, rs, r.Operation)
	judge.SetWants(&p, c, rs, "", patchWants(r, patchNames(patches), target, pairs)...)
	probe.NoteProcesses(&p, c, rs)
	p.Notes = append(p.Notes, p.DurationNote(c)...)
	for _, pt := range patches {
		note := "Patch " + pt.Name + ": " + kato.Quotation(pt.Description, 300)
		if pt.Severity != "" {
			note += " (" + kato.QuotedName(pt.Severity, 40) + ")"
		}
		p.Notes = append(p.Notes, note)
	}
	if r.Has(flagFirst) {
		return withFirstDEA(r, c, p, rs, patches)
	}
	return p, nil
}

// patchVerify returns the probes after install, reinstall and revert. The list of all patches shows one that went in unasked.
func patchVerify(r kernel.Request, c kernel.Cluster, rs kernel.Results) []kernel.Step {
	all := patchNodesProbe(c, probe.PatchNodesAfterID)
	if c.Generation == kernel.ALS10 {
		all = []kernel.Step{probe.Kato(c, probe.AllPatchesAfterID, "patch", "status", "--all").Tolerated()}
	}
	lists := []kernel.Step{patchesProbe(r, c, probe.PatchesAfterID), probe.Kato(c, probe.RolesAfterID, "status")}
	return slices.Concat(lists, probe.HistoryAfter(c, rs, r.Operation), all)
}

// planUpdate plans `patch update`.
func planUpdate(r kernel.Request, c kernel.Cluster, rs kernel.Results) (kernel.Plan, error) {
	if err := patchAllowed(r, c); err != nil {
		return kernel.Plan{}, err
	}
	p := kernel.NewPlan(r, kernel.Change)
	probe.NoteHistory(&p, rs, r.Operation)
	precheck.Apply(&p, c, patchNeeds(r, c), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	judge.SetWants(&p, c, rs, "", patchWants(r, nil, "", nil)...)
	p.Steps = []kernel.Step{stepPatch.Step(patchNode(r, c), patchArgv(r, c))}
	p.Verify = append([]kernel.Step{patchesProbe(r, c, probe.PatchesAfterID)}, probe.HistoryAfter(c, rs, r.Operation)...)
	return p, nil
}

// planReset plans `patch reset`.
func planReset(r kernel.Request, c kernel.Cluster, rs kernel.Results) (kernel.Plan, error) {
	if err := patchAllowed(r, c); err != nil {
		return kernel.Plan{}, err
	}
	p := kernel.NewPlan(r, kernel.Destroy)
	var have []string
	now, err := probe.ReadPatches(c, rs, probe.PatchesID)
	if err == nil {
		var all kato.PatchList
		if all, err = probe.ReadPatches(c, rs, probe.AllPatchesID); err == nil {
			have = patchNames(installedOn(all, now, r.Flag(kernel.FlagNode)))
			if len(have) == 0 {
				p.Nothing = "kato has no patch on record as installed"
				if node := r.Flag(kernel.FlagNode); node != "" {
					p.Nothing += " on " + node
				}
				return p, nil
			}
			p.Facts = []kernel.Fact{{Key: "recorded-patches", Name: "patches on record", Value: strings.Join(have, ", ")}}
		}
	}
	if err != nil {
		// An unreadable record is a reason to reset it.
		f := kernel.FindingOf(kernel.Warn, err)
		f.Text = "the current record couldn't be read: " + f.Text
		p.Findings.Add(f)
	}
	precheck.Apply(&p, c, patchNeeds(r, c), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	p.Findings.Warn("kato will forget which patches are installed and offer all of them again", kernel.Advice{})
	p.Steps = []kernel.Step{stepPatch.Step(kernel.Core, patchArgv(r, c))}
	p.Verify = []kernel.Step{probe.Kato(c, probe.PatchesAfterID, "patch", "status")}
	judge.SetWants(&p, c, rs, "", patchWants(r, have, r.Flag(kernel.FlagNode), nil)...)
	return p, nil
}
