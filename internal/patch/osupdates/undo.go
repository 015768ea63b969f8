package osupdates

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file plans `os undo`, a roll that puts back the old package versions which `os patch` kept.

const undoName = failedhost.UndoName

var (
	stepInspect = model.StepID{Key: "os-undo-look", Label: "check the kept packages"}
	stepTry     = model.StepID{Key: "os-undo-try", Label: "ask apt what the undo would do"}
	stepUndo    = model.StepID{Key: "os-undo", Label: "put the old packages back"}
	stepRestore = model.StepID{Key: "os-undo-restart", Label: "restart"}
)

// These are the keys of the findings that stop an undo. Their subjects are hosts.
const (
	// findingStuck says that a problem of the host blocks any undo.
	findingStuck = "os-undo-stuck"
	// findingStays says that the requested packages can't go back, while others may.
	findingStays = "os-undo-stays"
	// findingWider says that the requested packages can go back only with others. The plan notes all their names under the same key.
	findingWider = "os-undo-wider"
	// findingNeedless says that the hosts of an automatic undo work again.
	findingNeedless = "os-undo-needless"
)

const undoCaution = "Kernels, boot loaders and new versions of most database servers stay as they are. " +
	"So does a package whose maintainer scripts differ, unless you name it or it has failed. " +
	"Debian doesn't support downgrades: data that the new version has converted stays converted."

// Undo is `os undo`. dpkg's list of each host proves success. People who type `undo` or `revert` on ALS mean kato's patches.
var Undo = model.Both(
	undoOperation(model.NodeFlag(nodeHelp), "", refuseUndo),
	undoOperation(model.HostsFlags(), "undo rollback revert downgrade", undoChecks),
)

// undoOperation defines `os undo` for one kind of cluster. nodeFlags are the flags that choose the nodes there, and synonyms lists other
// words that people type for the command. checks returns the probes for the plan, or refuses the request.
func undoOperation(nodeFlags []model.Flag, synonyms string,
	checks func(model.Request, model.Cluster) ([]model.Step, error)) model.Operation {
	return model.Operation{
		Name: undoName, Family: family, Effect: model.FixedEffect(model.Restart),
		Also: synonyms, Survey: true, Overridable: true,

		Summary: "put back the package versions that a run of os patch has replaced",
		Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 65, Text: "take an update back"},
		Detail: "`os patch` keeps the old packages on plain hosts, for os.undo_within. " +
			"A host that has failed goes first, and returns to service. " +
			"An undo of such hosts alone needs no window.\n" +
			"The packages of one source go back together, and local config files stay. No host reboots. " +
			"The undo of a whole run also removes what that run has added to a host that has failed.\n" +
			"The undone versions are held back and pinned out, until a request names them. " +
			"If the undo didn't help, the next patch tries them again on the failed host, once that works.\n" +
			undoCaution + "\n" +
			"If nothing was kept, the answer has the apt command that would install the old versions.",
		Cautions: []string{undoCaution},
		Proof:    "dpkg lists the old versions as installed, and each host is healthy and has its services, ports and mounts back.",
		Example:  "os undo k3v9t2 @prod",
		Asks:     "Undo {what} on {target}",

		Params: []model.Param{
			{Name: "RUN", Kind: model.KindRun, Names: model.NamesUpdate, Help: "the run of os patch to take back"},
			{Name: "PACKAGE", Kind: model.KindPackage, Optional: true, Many: true, Help: "take back only these packages, with their sources"},
		},
		Flags:    nodeFlags,
		Shows:    model.FixedShows("os status", "status"),
		Checks:   checks,
		Rechecks: tryUndo,
		Plan:     planUndo,
		Judge:    judgeUndo,
	}
}

// IsPatch reports whether a request is for alsbot's own `os patch`.
func IsPatch(r model.Request) bool { return r.Operation == patchName && r.Definition == "" }

// IsUndo reports whether a request is for alsbot's own `os undo`.
func IsUndo(r model.Request) bool { return r.Operation == undoName && r.Definition == "" }

// OfferUndo offers the undo of a cluster's last update. lastRun is the ID of that run. If it is "", the advice is empty.
func OfferUndo(cluster, lastRun string) (offer model.Advice) {
	if lastRun == "" {
		return model.Advice{}
	}
	return model.OfferTo("undo the last update", model.Cluster{Name: cluster}.Command(undoName, lastRun))
}

// chooseForUndo returns the hosts that a request of `os undo` chooses, limited to those that the undone run reached. An automatic undo
// is further limited to the hosts that are still broken, if there are any. The returned cluster lists the failed hosts among the chosen
// ones in its history.
func chooseForUndo(r model.Request, c model.Cluster) (roll.Choice, model.Cluster, error) {
	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return choice, c, err
	}

	// c.Undoable describes the run to undo. Its Hosts contains the packages that it was to install, by host.
	isUntouched := func(host string) bool { return c.Undoable.Hosts[host] == nil }
	reached := slices.DeleteFunc(c.NodeNames(), isUntouched)
	choice.Nodes = slices.DeleteFunc(choice.Nodes, isUntouched)
	choice.LeftOut = slices.DeleteFunc(choice.LeftOut, isUntouched)
	if len(choice.Nodes) == 0 {
		return choice, c, model.Refuse(model.Advise("It has changed only %s.", prose.NameOrCount(reached, "node")),
			"run %s installed nothing on the nodes that you have chosen", r.Arg(0))
	}

	if broken := stillBroken(c, choice.Nodes); c.Undoable.Automatic && len(broken) > 0 {
		choice.Nodes = broken
	}

	failedHosts := []string{}
	for _, host := range choice.Nodes {
		if _, isFailedHost := c.Undoable.FailedHosts[host]; isFailedHost {
			failedHosts = append(failedHosts, host)
		}
	}
	c.History.Rolls.FailedHosts = failedHosts

	return choice, c, requireInstalled(r, c, choice.Nodes)
}

// requireInstalled refuses a request of `os undo` that names a package which the undone run replaced on none of the hosts.
func requireInstalled(r model.Request, c model.Cluster, hosts []string) error {
	var replaced []changelog.Package
	var names []string
	for _, host := range hosts {
		for _, p := range c.Undoable.Hosts[host] {
			if p.Old != "" && !slices.Contains(names, p.Name) {
				replaced = append(replaced, p)
				names = append(names, p.Name)
			}
		}
	}

	for _, typed := range r.Args[1:] { // The first argument is the run.
		if slices.ContainsFunc(replaced, func(p changelog.Package) bool { return isNamedBy(typed, p) }) {
			continue
		}

		fix := model.Advise("It has replaced %s.", prose.ListOrNone(names))
		if _, isHost := c.Node(typed); isHost {
			fix = model.Advise("To choose a host, write --node %s.", typed)
		}
		return model.Refuse(fix, "run %s has replaced no package %s", r.Arg(0), typed)
	}

	return nil
}

// refuseUndo answers an undo on ALS with the apt command that would install the old versions.
func refuseUndo(r model.Request, c model.Cluster) ([]model.Step, error) {
	choice, c, err := chooseForUndo(r, c)
	if err != nil {
		return nil, err
	}

	packages := c.Undoable.Hosts[choice.Nodes[0]]
	return nil, model.Refuse(adviseDowngradeByApt(packages), "alsbot keeps no old packages on ALS nodes")
}

// undoChecks returns the first reads that planUndo needs on plain hosts. They inspect the installed versions and the kept packages,
// also on the hosts that the undone run never reached.
func undoChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	choice, c, err := chooseForUndo(r, withUnreached(c))
	if err != nil {
		return nil, err
	}

	checks := slices.Concat(roll.Checks(c), roll.PrecheckProbes(c, choice.Nodes))
	for _, host := range choice.Nodes {
		inspect := apt.UndoCommand(apt.Inspect, nil, packagesOf(c.Undoable.Hosts[host]))
		checks = append(checks, probes(c, stepInspect, []string{host}, inspect)...)
	}
	return checks, nil
}

// tryUndo returns the second round of probes for the plan of `os undo`. They ask apt on each host to simulate the downgrade, which shows
// whether the chosen packages can go back without others. rs contains the installed versions and kept packages from the first round.
func tryUndo(r model.Request, c model.Cluster, rs model.Results) (steps []model.Step) {
	choice, c, _ := chooseForUndo(r, withSpread(r, c, rs)) // planUndo refuses a wrong choice.
	for _, n := range readNodes(c, rs, stepInspect, choice.Nodes) {
		undo := planHostUndo(r, c, n)
		if stage := undo.trialStage(); stage != "" {
			trial := apt.UndoCommand(stage, nil, packagesOf(undo.due, undo.added))
			steps = append(steps, probes(c, stepTry, []string{n.listedName}, trial)...)
		}
	}
	return steps
}

// planUndo plans `os undo`, which puts the old package versions back on one host after the other. rs contains each host's installed
// versions and kept packages (stepInspect), and apt's simulation of the downgrade (stepTry).
func planUndo(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	choice, c, err := chooseForUndo(r, withSpread(r, c, rs))
	if err != nil {
		return p, err
	}
	// An automatic undo is one that alsbot requested by itself, for os.on_failure: undo.
	if c.Undoable.Automatic && stopIfNotDue(&p, c, choice.Nodes) {
		return p, nil
	}

	nodes := readNodes(c, rs, stepInspect, choice.Nodes)
	choice, nodes = withoutUnfit(&p, c, rs, choice, nodes)
	checkNodes(&p, r, c, nodes)
	if slices.ContainsFunc(nodes, func(n node) bool { return len(n.Problems) > 0 }) {
		return p, nil
	}

	trials := resultsOf(rs, stepTry)
	var undos []hostUndo
	for _, n := range nodes {
		undo := planHostUndo(r, c, n)
		trial := apt.Read(trials[n.listedName])
		if c.Undoable.Automatic {
			undo.checkRemovals(c, n, trial)
		}
		// apt was asked for a simulation, and nothing so far leaves the undo to a person.
		if undo.trialStage() != "" && undo.whyPersonDecides == "" {
			undo.applyTrial(&p, r, c, trial)
		}
		undos = append(undos, undo)
	}

	noteStaying(&p, r, c, undos)
	noteExcluded(&p, undos)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	var withWork []hostUndo
	for _, undo := range undos {
		if undo.hasWork() {
			withWork = append(withWork, undo)
		}
	}
	if len(withWork) == 0 {
		p.Nothing = "the old versions are already back on " + prose.NameOrCount(choice.Nodes, "host")
		p.Next = model.Advise("To see how the hosts are, type %s.", c.Command("status"))
		return p, nil
	}

	noteOtherHosts(&p, r, c, choice, withWork)
	addUndoRoll(&p, c, rs, choice, withWork)
	return p, nil
}

// keyOtherHosts is the key of the finding that hosts outside the request got the same versions.
const keyOtherHosts = "os-undo-others"

// noteOtherHosts warns of the hosts outside the request that still have a version which the undo takes off other hosts.
func noteOtherHosts(p *model.Plan, r model.Request, c model.Cluster, choice roll.Choice, undos []hostUndo) {
	var hosts, versions []string
	for _, host := range c.NodeNames() {
		if slices.Contains(choice.Nodes, host) || choice.Excludes(host) {
			continue
		}

		for _, pkg := range c.Undoable.Hosts[host] {
			version := pkg.Name + " " + pkg.New
			isGone := slices.Contains(c.Undoable.Gone[host], version)
			isUndoneElsewhere := slices.ContainsFunc(undos, func(undo hostUndo) bool { return slices.Contains(undo.due, pkg) })
			if isUndoneElsewhere && !isGone {
				hosts = append(hosts, host)
				versions = append(versions, version)
			}
		}
	}

	if len(hosts) == 0 {
		return
	}

	hosts = prose.Unique(hosts)
	versions = prose.Unique(versions)
	undoEverywhere := c.Command(append([]string{undoName}, r.Args...)...)
	p.Findings.Add(model.Finding{Level: model.Warn, Key: keyOtherHosts, Volatile: true,
		Text: "The run has also brought " + prose.UpToThree(versions) + " to " + prose.NameOrCount(hosts, "host") +
			", which this undo leaves alone",
		Fix: model.Advise("To undo it on all hosts, type %s.", undoEverywhere)})
}

// addUndoRoll completes the plan of an undo with a turn for each host, the failed hosts first, and with what approvers read.
func addUndoRoll(p *model.Plan, c model.Cluster, rs model.Results, choice roll.Choice, undos []hostUndo) {
	var turnsOfFailed, otherTurns []roll.Turn
	var hosts []string
	servicesNow := roll.ServicesIn(rs)
	for _, undo := range undos {
		hosts = append(hosts, undo.host)

		// The host's stored services are updated only after this plan. Apply their present state here, so that the next plan is the same.
		services := c.History.Services[undo.host]
		if now, isRead := servicesNow[undo.host]; isRead {
			services = services.After(now, c.Now)
		}

		t := undoTurn(c, undo, failedServices(c, undo.host, services))
		if undo.isFailedHost {
			turnsOfFailed = append(turnsOfFailed, t)
		} else {
			otherTurns = append(otherTurns, t)
		}
	}

	p.Updates = undoneUpdates(undos)
	p.Facts = undoFacts(undos)
	roll.Plan(p, c, rs, roll.Work{Choice: choice, Turns: slices.Concat(turnsOfFailed, otherTurns), Compares: true, OnlyTurns: true})
	noteRevivals(p, c, rs, hosts)
	prechecked := roll.ReadPrecheck(c, rs)
	prechecked.StopIfBlocked(p)

	p.Verify = readsOf(c, stepAfter, hosts, apt.Proof)
	p.Notes = p.DurationNote(c)
	p.Brief = withChecks(undoBrief(c, *p, undos), prechecked.CheckLine(c, *p))
}

// undoTurn returns the steps of an undo on one host. They put the old packages back, restart the services that use them, and then
// restart each of failedUnits.
func undoTurn(c model.Cluster, undo hostUndo, failedUnits []string) roll.Turn {
	packages := packagesOf(undo.due, undo.done, undo.removed)
	putBack := stepUndo.Step(undo.host, apt.UndoCommand(apt.PutBack, failedUnits, packages))
	putBack.Finishes = true // dpkg must not be interrupted.
	// The guard stops before a step after which a service wouldn't start. A failed host gets none, because the update itself may be
	// why its config fails the test.
	if !undo.isFailedHost {
		putBack.Guard = turn.StopsTurn
	}

	limits := apt.Limits{Never: roll.NeverRestarted(c, undo.host), Exclude: exclusionsOf(c, undo.host), Afresh: true}
	limits.Only = namesOfPackages(packages)
	restart := stepRestart.Step(undo.host, apt.RestartCommand(limits)).WithLimit(restartLimit)
	// A service that wouldn't start again is left out of the restart.
	restart.Guard = turn.ExemptsUnits

	const onlyStart = false
	steps := []model.Step{putBack, restart}
	for _, unit := range failedUnits {
		restore := stepRestore.For(unit, " "+baseline.Short(unit)).Step(undo.host, baseline.RestartCommand(unit, onlyStart))
		steps = append(steps, restore.WithLimit(restartLimit).Tolerated())
	}

	return roll.Turn{Node: undo.host, Steps: steps}
}

// failedServices returns the services that an undo must restart on a host: those that the host lost through the update, and those that
// failed since. A package's scripts may not start them, and a service that still runs may have the new version's code in memory.
func failedServices(c model.Cluster, host string, services machine.ServiceReading) []string {
	units := slices.Clone(c.Undoable.FailedHosts[host].Lost)
	// The failures began after the run that is undone had ended.
	if services.Since.After(c.Undoable.Ended) {
		ignored := roll.RulesOf(c).Ignore
		for _, unit := range services.Failed {
			if !ignored.HasService(unit) {
				units = append(units, unit)
			}
		}
	}

	slices.Sort(units)
	units = slices.Compact(units)

	never := roll.NeverRestarted(c, host)
	return slices.DeleteFunc(units, func(unit string) bool {
		isForbidden := never.HasUnit(unit) || baseline.Unsafe.HasUnit(unit)
		isNoUnit := baseline.IsContainer(unit) || baseline.IsSite(unit)
		return isForbidden || isNoUnit
	})
}

// packagesOf joins lists of planned packages, and converts them to the type that apt.UndoCommand takes.
func packagesOf(lists ...[]changelog.Package) (packages []apt.Package) {
	for _, p := range slices.Concat(lists...) {
		packages = append(packages, apt.Package{Name: p.Name, Old: p.Old, Version: p.New, New: p.Old == ""})
	}
	return packages
}

// undoneUpdates returns the changes of an undo as a plan stores them. The versions are swapped: Old is the version that the undo takes
// off the host, and New is the version that returns.
func undoneUpdates(undos []hostUndo) *changelog.Planned {
	planned := &changelog.Planned{}
	for _, undo := range undos {
		var changes []changelog.Package
		for _, p := range undo.due {
			changes = append(changes, changelog.Package{Name: p.Name, Old: p.New, New: p.Old})
		}
		planned.Add(undo.host, changes)
	}
	return planned
}

// undoFacts lists what goes back and what is removed. Hosts with the same changes share one fact.
func undoFacts(undos []hostUndo) (facts []model.Fact) {
	var byChanges groups
	for _, undo := range undos {
		byChanges.add(prose.JoinAll(undo.changes()), undo.host)
	}

	for _, changes := range byChanges.texts {
		hosts := byChanges.nodes[changes]
		facts = append(facts, model.Fact{Key: "os-undo:" + hosts[0], Name: "packages on " + prose.List(hosts), Value: changes})
	}
	return facts
}

// undoBrief returns what approvers read first: each source with its two versions, the CVEs that open again, and the removed packages.
func undoBrief(c model.Cluster, p model.Plan, undos []hostUndo) model.Brief {
	var sources, lines []string
	for _, undo := range undos {
		// due contains the packages that go back, and done those that are back already and only get their apt pin.
		for _, pkg := range slices.Concat(undo.due, undo.done) {
			if source := sourceOfChange(pkg); !slices.Contains(sources, source) {
				sources = append(sources, source)
				lines = append(lines, source+" "+pkg.New+" → "+pkg.Old+reopenedCVEs(c, source))
			}
		}
	}

	for _, undo := range undos {
		// A removed package counts as an update of its own only on a host where nothing goes back.
		onlyRemoves := len(undo.due) == 0 && len(undo.done) == 0
		for _, pkg := range undo.removed {
			line := pkg.Name + " " + pkg.New + " is removed"
			if slices.Contains(lines, line) {
				continue
			}

			lines = append(lines, line)
			if onlyRemoves {
				sources = append(sources, pkg.Name)
			}
		}
	}

	what := prose.Count(len(sources), "update")
	if len(sources) == 1 {
		what = "the update of " + sources[0]
	}

	return model.Brief{What: what, Risk: "Services that use the packages restart" + exceptions(c) + ". " + outageRisk(c, p),
		Extent: roll.Extent(p) + changeLines(lines)}
}

// reopenedCVEs returns the end of a source's line in the brief of an undo, which names the CVEs that open again; "" if there are none.
func reopenedCVEs(c model.Cluster, source string) string {
	fixes := fixesOfSource(c, source)
	switch {
	case len(fixes.CVEs) == 0:
		return ""
	case len(fixes.CVEs) > idsInBrief || fixes.Partial:
		return " · reopens " + fixes.Listed(idsInBrief)
	}
	return " · reopens " + prose.JoinAll(fixes.CVEs)
}

// fixesOfSource returns what the changelogs name for the updates of the named source in the run that is undone.
func fixesOfSource(c model.Cluster, name string) changelog.Fixes {
	var planned changelog.Planned
	for _, source := range c.Undoable.Sources {
		if source.Name == name {
			planned.Sources = append(planned.Sources, source)
		}
	}
	return planned.Together()
}
