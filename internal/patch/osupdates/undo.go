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

// This file plans `os undo`, a roll that puts back the versions which `os patch` has kept.

const undoName = failedhost.UndoName

var (
	stepInspect = model.StepID{Key: "os-undo-look", Label: "check the kept packages"}
	stepTry     = model.StepID{Key: "os-undo-try", Label: "ask apt what the undo would do"}
	stepUndo    = model.StepID{Key: "os-undo", Label: "put the old packages back"}
	stepRestore = model.StepID{Key: "os-undo-restart", Label: "restart"}
)

// These are the keys of the findings that stop an undo. Their subjects are hosts.
const (
	// findingStuck says that a problem of the host is in the way of any undo.
	findingStuck = "os-undo-stuck"
	// findingStays says that the requested packages can't go back, while others may.
	findingStays = "os-undo-stays"
	// findingWider says that they can go back only with others. The plan notes all their names under the same key.
	findingWider = "os-undo-wider"
	// findingNeedless says that the hosts of an automatic undo work again.
	findingNeedless = "os-undo-needless"
)

// Undo is `os undo`. dpkg's list of each host proves success. People who type `undo` or `revert` on ALS mean kato's patches.
var Undo = model.Both(
	undoOperation(model.NodeFlag(nodeHelp), "", refuseUndo),
	undoOperation(model.HostsFlags(), "undo rollback revert downgrade", undoChecks),
)

func undoOperation(nodeFlags []model.Flag, also string, checks func(model.Request, model.Cluster) ([]model.Step, error)) model.Operation {
	return model.Operation{
		Name: undoName, Family: family, Effect: model.FixedEffect(model.Restart),
		Also: also, Survey: true, Overridable: true,
		Summary: "put back the package versions that a run of os patch has replaced",
		Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 65, Text: "take an update back"},
		Detail: "`os patch` keeps the old packages on plain hosts, for os.undo_within. A host that has failed goes first, and returns to service. " +
			"An undo of such hosts alone needs no window.\n" +
			"The packages of one source go back together, and local config files stay. No host reboots. " +
			"The undo of a whole run also removes what that run has added to a host that has failed.\n" +
			"The undone versions are held back and pinned out, until a request names them. " +
			"If the undo didn't help, the next patch tries them again on the failed host, once that works.\n" +
			"Kernels, boot loaders and new versions of most database servers stay as they are. " +
			"So does a package whose maintainer scripts differ, unless you name it or it has failed. " +
			"Debian doesn't support downgrades: data that the new version has converted stays converted.\n" +
			"If nothing was kept, the answer has the apt command that would install the old versions.",
		Proof:   "dpkg lists the old versions as installed, and each host is healthy and has its services, ports and mounts back.",
		Example: "os undo k3v9t2 @prod",
		Asks:    "Undo {what} on {target}",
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

// OfferUndo offers the undo of a cluster's last update. The advice is empty without such a run.
func OfferUndo(cluster, last string) (offer model.Advice) {
	if last == "" {
		return offer
	}
	return model.Offer("To undo the last update, type %s.", model.Cluster{Name: cluster}.Command(undoName, last))
}

// chooseForUndo returns the hosts of a request that the run has reached, and the cluster with its victims.
func chooseForUndo(r model.Request, c model.Cluster) (roll.Choice, model.Cluster, error) {
	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return choice, c, err
	}

	isUntouched := func(host string) bool { return c.Undoable.Hosts[host] == nil }
	reached := slices.DeleteFunc(c.NodeNames(), isUntouched)
	choice.Nodes = slices.DeleteFunc(choice.Nodes, isUntouched)
	choice.LeftOut = slices.DeleteFunc(choice.LeftOut, isUntouched)
	if len(choice.Nodes) == 0 {
		return choice, c, model.Refuse(model.Advise("It has changed only %s.", prose.NameOrCount(reached, "node")),
			"run %s installed nothing on the nodes that you have chosen", r.Arg(0))
	}

	if due := stillBroken(c, choice.Nodes); c.Undoable.Automatic && len(due) > 0 {
		choice.Nodes = due
	}

	c.History.Rolls.FailedHosts = slices.DeleteFunc(slices.Clone(choice.Nodes), func(host string) bool {
		_, isFailedHost := c.Undoable.FailedHosts[host]
		return !isFailedHost
	})

	return choice, c, requireInstalled(r, c, choice.Nodes)
}

// requireInstalled refuses a package that the run hasn't replaced on any of some hosts.
func requireInstalled(r model.Request, c model.Cluster, hosts []string) error {
	var replaced []changelog.Package
	var names []string
	for _, host := range hosts {
		for _, p := range c.Undoable.Hosts[host] {
			if p.Old != "" && !slices.Contains(names, p.Name) {
				replaced, names = append(replaced, p), append(names, p.Name)
			}
		}
	}

	for _, typed := range r.Args[1:] {
		fix := model.Advise("It has replaced %s.", prose.ListOrNone(names))
		if _, isHost := c.Node(typed); isHost {
			fix = model.Advise("To choose a host, write --node %s.", typed)
		}
		if !slices.ContainsFunc(replaced, func(p changelog.Package) bool { return isNamedBy(typed, p) }) {
			return model.Refuse(fix, "run %s has replaced no package %s", r.Arg(0), typed)
		}
	}

	return nil
}

// refuseUndo answers an undo on ALS with the apt command that would install the old versions.
func refuseUndo(r model.Request, c model.Cluster) ([]model.Step, error) {
	choice, c, err := chooseForUndo(r, c)
	if err != nil {
		return nil, err
	}
	return nil, model.Refuse(byApt(c.Undoable.Hosts[choice.Nodes[0]]), "alsbot keeps no old packages on ALS nodes")
}

func undoChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	choice, c, err := chooseForUndo(r, withUnreached(c))
	if err != nil {
		return nil, err
	}
	checks := slices.Concat(roll.Checks(c), roll.PrecheckProbes(c, choice.Nodes))
	for _, host := range choice.Nodes {
		checks = append(checks, probes(c, stepInspect, []string{host}, apt.UndoCommand(apt.Inspect, nil, packagesOf(c.Undoable.Hosts[host])))...)
	}
	return checks, nil
}

// tryUndo asks apt on each host whether the chosen packages can go back without others.
func tryUndo(r model.Request, c model.Cluster, rs model.Results) (steps []model.Step) {
	choice, c, _ := chooseForUndo(r, withSpread(r, c, rs)) // The plan refuses a wrong choice.
	for _, n := range readNodes(c, rs, stepInspect, choice.Nodes) {
		if back := chooseBack(r, c, n); back.trial() != "" {
			steps = append(steps, probes(c, stepTry, []string{n.listedName}, apt.UndoCommand(back.trial(), nil, packagesOf(back.due, back.added)))...)
		}
	}
	return steps
}

func planUndo(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	choice, c, err := chooseForUndo(r, withSpread(r, c, rs))
	if err != nil {
		return p, err
	}
	if c.Undoable.Automatic && stopIfNotDue(&p, c, choice.Nodes) {
		return p, nil
	}

	choice, nodes := withoutUnfit(&p, c, rs, choice, readNodes(c, rs, stepInspect, choice.Nodes))
	if checkNodes(&p, r, c, nodes); slices.ContainsFunc(nodes, func(n node) bool { return len(n.Problems) > 0 }) {
		return p, nil
	}

	trials := resultsOf(rs, stepTry)
	var all []goingBack
	for _, n := range nodes {
		back := chooseBack(r, c, n)
		trial := apt.Read(trials[n.listedName])
		if c.Undoable.Automatic {
			back.heedRemovals(c, n, trial)
		}
		if back.trial() != "" && back.forAPerson == "" {
			back.heed(&p, r, c, trial)
		}
		all = append(all, back)
	}

	noteStaying(&p, r, c, all)
	noteExcluded(&p, all)
	all = slices.DeleteFunc(all, func(back goingBack) bool { return !back.hasWork() })
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	if len(all) == 0 {
		p.Nothing = "the old versions are already back on " + prose.NameOrCount(choice.Nodes, "host")
		p.Next = model.Advise("To see how the hosts are, type %s.", c.Command("status"))
		return p, nil
	}

	noteOtherHosts(&p, r, c, choice, all)
	addUndoRoll(&p, c, rs, choice, all)
	return p, nil
}

// keyOtherHosts is the key of the finding that hosts outside the request have got the same versions.
const keyOtherHosts = "os-undo-others"

// noteOtherHosts names the hosts outside the request that have got a version which goes back.
func noteOtherHosts(p *model.Plan, r model.Request, c model.Cluster, choice roll.Choice, all []goingBack) {
	var hosts, versions []string
	for _, host := range c.NodeNames() {
		for _, one := range c.Undoable.Hosts[host] {
			version := one.Name + " " + one.New
			isOther := !slices.Contains(choice.Nodes, host) && !choice.Excludes(host) && !slices.Contains(c.Undoable.Gone[host], version)
			if isOther && slices.ContainsFunc(all, func(back goingBack) bool { return slices.Contains(back.due, one) }) {
				hosts, versions = append(hosts, host), append(versions, version)
			}
		}
	}

	if hosts = prose.Unique(hosts); len(hosts) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: keyOtherHosts, Volatile: true,
			Text: "The run has also brought " + prose.UpToThree(prose.Unique(versions)) + " to " + prose.NameOrCount(hosts, "host") +
				", which this undo leaves alone",
			Fix: model.Advise("To undo it on all hosts, type %s.", c.Command(append([]string{undoName}, r.Args...)...))})
	}
}

// addUndoRoll adds the turns, those of victims first, and what approvers read.
func addUndoRoll(p *model.Plan, c model.Cluster, rs model.Results, choice roll.Choice, all []goingBack) {
	var failedHosts, others []roll.Turn
	var hosts []string
	seen := roll.ServicesIn(rs)
	for _, back := range all {
		hosts = append(hosts, back.host)
		services := c.History.Services[back.host]
		if now, isRead := seen[back.host]; isRead { // The record gets this reading only after the plan, and the next plan must be the same.
			services = services.After(now, c.Now)
		}

		t := undoTurn(c, back, failedServices(c, back.host, services))
		if back.isFailedHost {
			failedHosts = append(failedHosts, t)
		} else {
			others = append(others, t)
		}
	}

	p.Updates = undoneUpdates(all)
	p.Facts = undoFacts(all)
	roll.Plan(p, c, rs, roll.Work{Choice: choice, Turns: slices.Concat(failedHosts, others), Compares: true, OnlyTurns: true})
	noteRevivals(p, c, rs, hosts)
	prechecked := roll.ReadPrecheck(c, rs)
	prechecked.StopIfBlocked(p)
	p.Verify = readsOf(c, stepAfter, hosts, apt.Proof)
	p.Notes = p.DurationNote(c)
	p.Brief = withChecks(undoBrief(c, *p, all), prechecked.CheckLine(c, *p))
}

// undoTurn returns the turn of one host. A victim's config may fail its test because of the update, so no guard holds that turn back.
func undoTurn(c model.Cluster, back goingBack, failed []string) roll.Turn {
	packages := packagesOf(back.due, back.done, back.removed)
	undo := stepUndo.Step(back.host, apt.UndoCommand(apt.PutBack, failed, packages))
	undo.Finishes = true
	if !back.isFailedHost {
		undo.Guard = turn.StopsTurn
	}

	limits := apt.Limits{Never: roll.NeverRestarted(c, back.host), Exclude: exclusionsOf(c, back.host), Afresh: true}
	for _, p := range packages {
		limits.Only = append(limits.Only, p.Name)
	}

	restart := stepRestart.Step(back.host, apt.RestartCommand(limits)).WithLimit(restartLimit)
	restart.Guard = turn.ExemptsUnits
	steps := []model.Step{undo, restart}
	for _, unit := range failed {
		again := stepRestore.For(unit, " "+baseline.Short(unit)).Step(back.host, baseline.RestartCommand(unit, false))
		steps = append(steps, again.WithLimit(restartLimit).Tolerated())
	}

	return roll.Turn{Node: back.host, Steps: steps}
}

// failedServices returns the services of a host that the update has cost, or that have failed since. A package's scripts may not
// start them, and one that still runs may have the new version's code in memory.
func failedServices(c model.Cluster, host string, services machine.ServiceReading) []string {
	units := slices.Clone(c.Undoable.FailedHosts[host].Lost)
	if services.Since.After(c.Undoable.Ended) {
		units = append(units, slices.DeleteFunc(slices.Clone(services.Failed), roll.RulesOf(c).Ignore.HasService)...)
	}
	never := roll.NeverRestarted(c, host)
	slices.Sort(units)
	return slices.DeleteFunc(slices.Compact(units), func(unit string) bool {
		return never.HasUnit(unit) || baseline.Unsafe.HasUnit(unit) || baseline.IsContainer(unit) || baseline.IsSite(unit)
	})
}

// packagesOf returns changes of packages as the commands of an undo take them.
func packagesOf(lists ...[]changelog.Package) (packages []apt.Package) {
	for _, p := range slices.Concat(lists...) {
		packages = append(packages, apt.Package{Name: p.Name, Old: p.Old, Version: p.New, New: p.Old == ""})
	}
	return packages
}

// undoneUpdates returns the changes of an undo as a plan keeps them. Old is the version that goes there, and New the one that returns.
func undoneUpdates(all []goingBack) *changelog.Planned {
	planned := &changelog.Planned{}
	for _, back := range all {
		var changes []changelog.Package
		for _, p := range back.due {
			changes = append(changes, changelog.Package{Name: p.Name, Old: p.New, New: p.Old})
		}
		planned.Add(back.host, changes)
	}
	return planned
}

// undoFacts lists what goes back and what is removed, in one fact for each set of hosts that get the same.
func undoFacts(all []goingBack) (facts []model.Fact) {
	var byChanges groups
	for _, back := range all {
		byChanges.add(prose.JoinAll(back.changes()), back.host)
	}
	for _, changes := range byChanges.texts {
		hosts := byChanges.nodes[changes]
		facts = append(facts, model.Fact{Key: "os-undo:" + hosts[0], Name: "packages on " + prose.List(hosts), Value: changes})
	}
	return facts
}

// undoBrief returns what approvers read first: each source with its two versions, and the CVEs that open again.
func undoBrief(c model.Cluster, p model.Plan, all []goingBack) model.Brief {
	var sources, lines []string
	for _, back := range all {
		for _, one := range slices.Concat(back.due, back.done) {
			source := sourceOfChange(one)
			if slices.Contains(sources, source) {
				continue
			}

			sources = append(sources, source)
			line := source + " " + one.New + " → " + one.Old
			switch fixes := fixesOfSource(c, source); {
			case len(fixes.CVEs) > idsInBrief || len(fixes.CVEs) > 0 && fixes.Partial:
				line += " · reopens " + fixes.Listed(idsInBrief)
			case len(fixes.CVEs) > 0:
				line += " · reopens " + prose.JoinAll(fixes.CVEs)
			}

			lines = append(lines, line)
		}
	}

	for _, back := range all {
		for _, one := range back.removed {
			if line := one.Name + " " + one.New + " is removed"; !slices.Contains(lines, line) {
				lines = append(lines, line)
				if len(back.due)+len(back.done) == 0 {
					sources = append(sources, one.Name)
				}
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

// fixesOfSource returns what the changelogs have named for the updates of a source.
func fixesOfSource(c model.Cluster, name string) (fixes changelog.Fixes) {
	planned := changelog.Planned{Sources: slices.DeleteFunc(slices.Clone(c.Undoable.Sources), func(s changelog.SourceVersion) bool { return s.Name != name })}
	return planned.Together()
}
