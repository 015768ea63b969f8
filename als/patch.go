package als

import (
	"slices"
	"strings"

	"alsbot/als/kato"
)

// Patches: `kato patch`.

const familyPatch = "patch"

// Probes before and after.
const (
	flagNoRestart  = "no-restart"
	flagOnlyThis   = "only-this-node"
	patchNameWords = "the name of a patch, as `patch status` lists it"
)

var (
	probePatches         = stepID{"patches", "list the patches"}
	probeAllPatches      = stepID{"patches-all", "list all patches"}
	probeAllPatchesAfter = stepID{"patches-all-after", "list all patches again"}
	probePatchNodes      = stepID{"patches-by-node", "see on which nodes the patches are"}
	probePatchNodesAfter = stepID{"patches-by-node-after", "see again on which nodes the patches are"}
	probePatchesAfter    = stepID{"patches-after", "list the patches again"}
	stepPatch            = stepID{"patch", "run kato patch"}
)

var patchFlags = []Flag{
	{Name: flagNoRestart, Help: "don't restart the roles; they run the old code until you restart them"},
	{Name: flagOnlyThis, Label: "Run kato only on the chosen node, or else the core",
		Help: "run kato on one node only: the core, or the one that --node names"},
	{Name: flagNode, Kind: KindIP, Help: "one node only, reached by kato from the core (from ALS 1.1 on)"},
}

// showsPatches also shows the roles, which kato may have left down.
var showsPatches = shows("patch status", "status")

// changesPatches is the Changes of the family, and of upgrades: a new version
// includes some patches and lacks others.
var changesPatches = []Subject{SubjectPatches}

// restarts is the Effect of an operation that restarts roles unless
// --no-restart is given.
func restarts(r Request) Effect {
	if r.Has(flagNoRestart) {
		return Change
	}
	return Restart
}

// opPatchInstall is proven by a fresh list and the restarted roles.
var opPatchInstall = Operation{
	Name: "patch install", Also: "install update", Family: familyPatch, Effect: restarts, Changes: changesPatches, Survey: true,
	Summary: "install all missing patches, or one, and restart the roles that they affect",
	Listing: Listing{Topic: TopicPatch, Rank: 20, Text: "install, and restart roles"},
	Detail: "With --no-restart, the roles keep running the old code until you restart them.\n" +
		"With --first, the apps are back once the DEAs together run as many containers as before. alsbot waits 5 minutes for that.",
	Proof: "a new `patch status` no longer lists the patches as missing, and " + newProcessesWords + ".\n" +
		"Where alsbot can't see the processes, it is enough that the roles run and kato reports no error. " +
		"If you patch one node but the list covers the whole cluster, it counts that " + newEntryWords + ".",
	Example: "patch install dea-memory-usage-reporting @prod",
	Asks:    "Install {patches} on {target}",
	Params: []Param{{Name: "NAME", Kind: KindName, Names: NamesPatch, Optional: true,
		Help: patchNameWords + "; without it, all that are missing"}},
	Flags:  append(slices.Clip(patchFlags), firstFlag),
	Checks: patchChecks,
	Shows:  showsPatches,
	Plan:   planPatch,
	Holds:  firstHolds,
	Undo:   undoInstall, PatchAction: InstallsPatches,
	Judge:        judged(patchEnding),
	NotRestarted: notRestartedBy, EarlierWants: earlierPatchWants,
}

// opPatchReinstall is proven by a new entry of the history and the running
// roles: the list is the same before and after.
var opPatchReinstall = Operation{
	Name: opReinstallName, Family: familyPatch, Effect: restarts, Changes: changesPatches, Survey: true,
	Summary:      "install a patch again, and restart the roles that it affects",
	Listing:      Listing{Topic: TopicPatch, Rank: 40, Text: "install a patch again"},
	Detail:       "`patch status --all` lists the installed patches. This doesn't change that list.",
	Proof:        newEntryWords + ", the list still has the patch as installed, and " + newProcessesWords + ".",
	Example:      "patch reinstall dea-memory-usage-reporting @prod",
	Asks:         "Install {patches} on {target} again",
	Params:       []Param{{Name: "NAME", Kind: KindName, Help: "the name of an installed patch"}},
	Flags:        patchFlags,
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planPatch,
	Judge:        judged(patchEnding),
	NotRestarted: notRestartedBy, EarlierWants: earlierPatchWants,
}

// opPatchRevert is proven by a fresh list and the restarted roles.
var opPatchRevert = Operation{
	Name: opRevertName, Also: "undo rollback uninstall", Family: familyPatch, Effect: restarts, Changes: changesPatches, Survey: true,
	GuardedWith: flagNoRestart, // the next restart, whoever's it is, takes the patches out
	Summary:     "remove installed patches, and restart the roles that they affect",
	Listing:     Listing{Topic: TopicPatch, Rank: 30, Text: "remove patches"},
	Detail: "Without NAME, this removes every installed patch: see `patch status --all`. ALS 1.0 has no revert.\n" +
		"With --no-restart, this needs approval, too: the next restart, whoever requests it, loads the code without the patches.",
	Proof:   "a new `patch status` lists the patches as missing again, and " + newProcessesWords + ".",
	Example: "patch revert dea-memory-usage-reporting @prod",
	Asks:    "Uninstall {patches} from {target}", PatchAction: RevertsPatches,
	Params: []Param{{Name: "NAME", Kind: KindName, Optional: true,
		Help: "the name of an installed patch; without it, all that are installed"}},
	Flags:        []Flag{patchFlags[0], patchFlags[2]},
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planPatch,
	Judge:        judged(patchEnding),
	NotRestarted: notRestartedBy, EarlierWants: earlierPatchWants,
}

// opPatchUpdate is proven by a list that has changed, or by a new entry of the
// history.
var opPatchUpdate = Operation{
	Name: opUpdateName, Family: familyPatch, Effect: always(Change), Changes: changesPatches, Survey: true,
	Summary:      "fetch the current list of patches from the patch server",
	Listing:      Listing{Topic: TopicPatch, Rank: 50, Text: "fetch the list of patches"},
	Proof:        "the list has changed, or " + newEntryWords + ".",
	Example:      "patch update @prod",
	Flags:        patchFlags[1:],
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planUpdate,
	Judge:        judged(updateEnding),
	NotRestarted: notRestartedBy, EarlierWants: earlierUpdateWants,
}

// opPatchReset is proven by a fresh list.
var opPatchReset = Operation{
	Name: opResetName, Family: familyPatch, Effect: always(Destroy), Changes: changesPatches, Survey: true,
	Summary: "make kato forget which patches are installed",
	Listing: Listing{Topic: TopicPatch, Rank: 60, Text: "forget what is installed"},
	Loses:   "The patches stay and apps keep running, but nobody can tell any more which are installed",
	Detail: "This deletes only kato's record, not the patches on the nodes. kato then offers every patch again. " +
		"Use it only when the record is wrong.",
	Proof:        "a new `patch status` offers every recorded patch again.",
	Example:      "patch reset @prod",
	Asks:         "Erase the patch record of {target}",
	Flags:        []Flag{patchFlags[2]},
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planReset,
	Judge:        judged(resetEnding),
	NotRestarted: notRestartedBy, EarlierWants: earlierPatchWants,
	PatchAction: ForgetsPatches,
}

// patchChecks returns the probes before anything is patched.
func patchChecks(r Request, c Cluster) ([]Step, error) {
	if err := patchAllowed(r, c); err != nil {
		return nil, err
	}
	steps := []Step{patchesProbe(r, c, probePatches)}
	// For installed patches ALS 1.0 tells the roles only here. Later versions
	// tell them in probePatchNodes too.
	if r.Operation != opUpdateName && (r.Arg(0) != "" || r.Operation != opInstallName || c.Generation == ALS10) {
		steps = append(steps, c.probe(probeAllPatches, "patch", "status", "--all"))
	}
	if r.Operation != opUpdateName && r.Operation != opResetName {
		steps = append(steps, patchNodesProbe(c, probePatchNodes)...)
	}
	if r.Operation != opResetName { // the record itself shows the result
		steps = append(steps, historyProbes(c, patchNode(r, c))...)
	}
	if r.Operation != opUpdateName && r.Operation != opResetName && !r.Has(flagNoRestart) {
		steps = append(steps, c.supervisedProbes(nil, patchTarget(r, c))...)
	}
	if r.Has(flagFirst) {
		steps = append(steps, instanceProbes(c)...)
	}
	return append(steps, c.probesFor(patchNeeds(r, c))...), nil
}

// patchNeeds returns the preconditions of everything that changes patches or
// their record. Roles that are down only warn: a patch may be what fixes them.
func patchNeeds(r Request, c Cluster) []Need {
	needs := noOtherJobs(patchNode(r, c))
	if r.Operation != opUpdateName && r.Operation != opResetName {
		needs = append(needs, Need{rolesRun, Core, true})
	}
	return needs
}

// patchesProbe returns a probe of the list of patches on the node where kato
// runs. Only that node's list shows what --only-this-node changes.
func patchesProbe(r Request, c Cluster, id stepID) Step {
	s := c.probe(id, "patch", "status")
	s.Node = patchNode(r, c)
	return s
}

// patchNodesProbe returns a probe of the patches node by node, which not every
// list tells. Versions after ALS 1.0 print it as JSON.
func patchNodesProbe(c Cluster, id stepID) []Step {
	if c.Generation == ALS10 {
		return nil
	}
	return []Step{c.probe(id, "patch", "status", "--all", "--json", "--quiet").tolerated()}
}

const (
	opInstallName   = "patch install"
	opReinstallName = "patch reinstall"
	opRevertName    = "patch revert"
	opUpdateName    = "patch update"
	opResetName     = "patch reset"
)

// patchAllowed refuses what this cluster's kato cannot do.
func patchAllowed(r Request, c Cluster) error {
	if c.Generation == ALS10 {
		if r.Operation == opRevertName {
			return refuse(Advise("Restore a backup, or install a newer patch."), "%s has no patch revert", c.called())
		}
		if r.Operation == opUpdateName && (r.Has(flagNode) || r.Has(flagOnlyThis)) {
			return refuse(Advise("Leave the flags out: type %s.", c.command("patch", "update")),
				"%s fetches the list for the whole cluster only", c.called())
		}
		if r.Has(flagNode) && !r.Has(flagOnlyThis) {
			return refuse(Advise("Add --only-this-node: then kato runs on that node itself."), "%s has no --node for patches", c.called())
		}
	}
	return c.hasNode(r.Flag(flagNode))
}

// patchNode returns the node on which kato runs.
func patchNode(r Request, c Cluster) string {
	if r.Has(flagOnlyThis) && r.Has(flagNode) {
		return c.at(r.Flag(flagNode))
	}
	return Core
}

// patchTarget returns the one node that is patched, or "" for all.
func patchTarget(r Request, c Cluster) string {
	switch {
	case r.Has(flagNode):
		return r.Flag(flagNode)
	case r.Has(flagOnlyThis):
		return c.CoreIP()
	}
	return ""
}

// patchArgv returns kato's command line, with the flags of its generation. It
// uses long options only, since -n has two meanings.
func patchArgv(r Request, c Cluster) []string {
	argv := c.kato(strings.Fields(r.Operation)...)
	if r.Has(flagNoRestart) {
		argv = append(argv, "--no-restart")
	}
	switch {
	case r.Has(flagOnlyThis) && c.Generation == ALS10:
		argv = append(argv, "--only-this-node")
	case r.Has(flagOnlyThis) && r.Operation == opReinstallName && kato.IsIP(patchTarget(r, c)):
		argv = append(argv, "--node", patchTarget(r, c)) // it has no --local
	case r.Has(flagOnlyThis):
		argv = append(argv, "--local")
	case r.Has(flagNode):
		argv = append(argv, "--node", r.Flag(flagNode))
	}
	return append(argv, r.Args...)
}

// planPatch plans install, reinstall and revert.
func planPatch(r Request, c Cluster, rs Results) (Plan, error) {
	if err := patchAllowed(r, c); err != nil {
		return Plan{}, err
	}
	p := newPlan(r, restarts(r))
	patches, stop := choosePatches(r, c, rs, &p)
	if p.Nothing != "" {
		noteOldCode(&p, c, rs, patchTarget(r, c))
	}
	if stop || p.Nothing != "" {
		return p, nil
	}
	p.checkNeeds(c, patchNeeds(r, c), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	status, err := c.status(rs, probeRoles)
	if err != nil {
		p.Findings.warn("alsbot can't check afterwards whether the roles run", Advise("To check them, type %s.", c.command("processes")))
	}
	pairs := affectedRoles(r, c, status, patches)
	target := patchTarget(r, c)
	p.Facts = []Fact{{"patches", "patches", strings.Join(patchNames(patches), ", ")},
		{"nodes", "nodes", patchedNodes(c, patches, target, r.Operation != opInstallName)}}
	key, label := "restarting-roles", "roles that restart"
	if r.Has(flagNoRestart) {
		key, label = "old-code-roles", "roles that keep the old code"
		if r.Operation == opRevertName {
			label = "roles that keep the patched code"
			p.Findings.add(Finding{Level: Warn, Key: "reverts-later",
				Text: "the next restart of these roles, whoever requests it, takes the patches out"})
		}
	}
	p.Facts = append(p.Facts, Fact{key, label, orNoneText(allPairWords(pairs))})
	p.Steps = []Step{stepPatch.on(patchNode(r, c), patchArgv(r, c))}
	p.Verify = patchVerify(r, c, rs)
	p.Patience = patience
	p.Roles = pairs
	noteOldCode(&p, c, rs, target)
	noteHistory(&p, rs, r.Operation)
	p.want(c, rs, "", patchWants(r, patchNames(patches), target, pairs)...)
	noteProcesses(&p, c, rs)
	p.Notes = append(p.Notes, p.lastTime(c)...)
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
func patchVerify(r Request, c Cluster, rs Results) []Step {
	all := patchNodesProbe(c, probePatchNodesAfter)
	if c.Generation == ALS10 {
		all = []Step{c.probe(probeAllPatchesAfter, "patch", "status", "--all").tolerated()}
	}
	lists := []Step{patchesProbe(r, c, probePatchesAfter), c.probe(probeRolesAfter, "status")}
	return slices.Concat(lists, historyAfter(c, rs, r.Operation), all)
}

// planUpdate plans `patch update`.
func planUpdate(r Request, c Cluster, rs Results) (Plan, error) {
	if err := patchAllowed(r, c); err != nil {
		return Plan{}, err
	}
	p := newPlan(r, Change)
	noteHistory(&p, rs, r.Operation)
	p.checkNeeds(c, patchNeeds(r, c), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	p.want(c, rs, "", patchWants(r, nil, "", nil)...)
	p.Steps = []Step{stepPatch.on(patchNode(r, c), patchArgv(r, c))}
	p.Verify = append([]Step{patchesProbe(r, c, probePatchesAfter)}, historyAfter(c, rs, r.Operation)...)
	return p, nil
}

// planReset plans `patch reset`.
func planReset(r Request, c Cluster, rs Results) (Plan, error) {
	if err := patchAllowed(r, c); err != nil {
		return Plan{}, err
	}
	p := newPlan(r, Destroy)
	var have []string
	now, err := c.patches(rs, probePatches)
	if err == nil {
		var all kato.PatchList
		if all, err = c.patches(rs, probeAllPatches); err == nil {
			have = patchNames(installedOn(all, now, r.Flag(flagNode)))
			if len(have) == 0 {
				p.Nothing = "kato has no patch on record as installed"
				if node := r.Flag(flagNode); node != "" {
					p.Nothing += " on " + node
				}
				return p, nil
			}
			p.Facts = []Fact{{"recorded-patches", "patches on record", strings.Join(have, ", ")}}
		}
	}
	if err != nil {
		// An unreadable record is a reason to reset it.
		f := findingOf(Warn, err)
		f.Text = "the current record couldn't be read: " + f.Text
		p.Findings.add(f)
	}
	p.checkNeeds(c, patchNeeds(r, c), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	p.Findings.warn("kato will forget which patches are installed and offer all of them again", Advice{})
	p.Steps = []Step{stepPatch.on(Core, patchArgv(r, c))}
	p.Verify = []Step{c.probe(probePatchesAfter, "patch", "status")}
	p.want(c, rs, "", patchWants(r, have, r.Flag(flagNode), nil)...)
	return p, nil
}
