package osupdates

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/text/prose"
)

// A run's first plan is an upper bound. This file drops from it the versions that became suspect since then, are no longer tested, or
// left the archive. apt decides which other packages must be dropped with them.

// isSuspect reports whether a package version is held back as suspect. For a planned version, that happened after the first plan.
func isSuspect(c model.Cluster, p apt.Package) bool {
	return slices.Contains(c.Suspects.Held, softwareOf(p))
}

// failedTests returns the planned packages of the named node that no longer count as tested, each with the reason.
func failedTests(c model.Cluster, name string) map[string]model.Omission {
	failed := map[string]model.Omission{}
	if c.Tested == nil || c.Tested.Releases == nil {
		return failed
	}

	planned := c.Planned.Updates.On(name)
	release := ""
	for _, pkg := range planned {
		release = cmp.Or(release, pkg.Span.Release) // A new package has no span.
	}

	for _, pkg := range planned {
		p := apt.Package{Name: pkg.Name, Version: pkg.New}
		if isSuspect(c, p) {
			continue
		}
		if c.Tested.Explain(release, softwareOf(p)) != "" {
			failed[p.Name] = c.Tested.Trial(release, softwareOf(p)).Why
		}
	}

	keepUntestable(c, planned, failed)
	return failed
}

// boundCheck returns the command with which a later plan checks the packages of the first plan on a node. If some of them became
// suspect or are no longer tested, the command asks apt what can be installed without those.
func boundCheck(c model.Cluster, name string, packages []apt.Package) []string {
	hasSuspects := slices.ContainsFunc(packages, func(p apt.Package) bool { return isSuspect(c, p) })
	startsNow := c.Later && c.Starts.Sub(c.PlannedAt()) < time.Minute
	switch {
	case hasSuspects && c.Like != nil:
		return holdingBack(c, apt.LikeCommand(*c.Like, exclusionsOf(c, name)))
	case hasSuspects, len(failedTests(c, name)) > 0:
		return narrowingRead(c, name, packages)
	case startsNow:
		// Refresh the lists, because the download would fail for a version that just left the archive.
		return apt.FreshCheckCommand(packages)
	}
	return apt.InstallCommand(apt.Check, packages)
}

// narrowingRead returns the command with which apt plans what is left of a node's packages. It leaves out the packages that are
// suspect, excluded, no longer tested, or in held.
func narrowingRead(c model.Cluster, name string, packages []apt.Package, held ...string) []string {
	failed := failedTests(c, name)
	var stillTested []apt.Package
	for _, p := range packages {
		if failed[p.Name] == "" {
			stillTested = append(stillTested, p)
		}
	}

	read := apt.NarrowCommand(packages, slices.Concat(exclusionsOf(c, name), held))
	return apt.OnlyTested(holdingBack(c, read), stillTested)
}

// narrowAgain returns another read for each node whose check missed a version in the archive, or that has a package whose installation
// would repeat a failed restart. A run with --like gets none, because it installs all its versions or none.
func narrowAgain(c model.Cluster, w work, rs model.Results) (steps []model.Step) {
	mayDropVersions := c.Later || len(c.Suspects.Restarts) > 0
	if !mayDropVersions || c.Like != nil {
		return nil
	}

	prechecked := roll.ReadPrecheck(c, rs)
	for _, n := range readNodes(c, rs, stepCheck, w.nodes(c)) {
		held := restartingPackages(prechecked[n.listedName].RestartRisks, w[n.listedName])
		missesVersion := c.Later && slices.ContainsFunc(n.Problems, apt.Blocker.IsGone)
		if len(held) > 0 || missesVersion {
			read := narrowingRead(c, n.listedName, w[n.listedName], held...)
			steps = append(steps, probes(c, stepCheck, []string{n.listedName}, read)...)
		}
	}

	return steps
}

// drops contains the versions that a later plan took out of a run's work.
type drops struct {
	suspect []model.Software // suspect contains the suspect versions, and the packages that need them.
	omitted skipped.List
	// untested contains the versions that are no longer tested.
	untested []string
}

func (d drops) isEmpty() bool { return len(d.suspect)+len(d.omitted) == 0 }

// narrow removes from the work of a first plan the packages that apt left out in a later plan, and returns them.
// A node that has no package left gets no turn.
func (w work) narrow(c model.Cluster, nodes []node) drops {
	d := drops{omitted: skipped.List{}}
	for _, n := range nodes {
		// A node that only checked its packages reports no states.
		if len(n.Proved) == 0 || len(n.Problems) > 0 {
			continue
		}

		rest := d.dropFrom(c, n, w[n.listedName])
		if len(rest) == 0 {
			delete(w, n.listedName)
		} else {
			w[n.listedName] = rest
		}
	}

	d.suspect = model.SortedSoftware(d.suspect)
	return d
}

// dropFrom returns those of a node's packages that stay in the work, and adds the others to d, each with its reason.
// n is what apt answered to narrowingRead.
func (d *drops) dropFrom(c model.Cluster, n node, packages []apt.Package) (rest []apt.Package) {
	failed := failedTests(c, n.listedName)
	states := slices.Collect(maps.Values(n.Proved))
	hasOtherReason := len(failed) > 0 || slices.Contains(states, apt.ProvedGone)
	// If suspect versions are the only reason to drop anything, the packages that are dropped with them count as suspect too.
	onlySuspects := !hasOtherReason && slices.ContainsFunc(states, apt.IsSuspect)

	for _, p := range packages {
		state := n.Proved[p.Name]
		isPlanned := slices.ContainsFunc(n.Plan, func(other apt.Package) bool { return softwareOf(other) == softwareOf(p) })
		dependsOnDropped := p.New || state == apt.ProvedNeeds

		switch {
		case isSuspect(c, p), apt.IsSuspect(state):
			d.suspect = append(d.suspect, softwareOf(p))
		case isPlanned, state == apt.ProvedSame, state == apt.ProvedNewer:
			rest = append(rest, p)
		case failed[p.Name] != "":
			d.untested = append(d.untested, softwareOf(p).String())
			if !p.New {
				d.omitted.Add(failed[p.Name], p.Name)
			}
		case onlySuspects && dependsOnDropped:
			d.suspect = append(d.suspect, softwareOf(p))
		case p.New:
			// Only a dropped update needed this package, so it isn't reported.
		case state == apt.ProvedGone:
			d.omitted.Add(model.Gone, p.Name)
		case state == apt.ProvedNeeds:
			d.omitted.Add(model.NeedsDropped, p.Name)
		default:
			d.omitted.Add(model.KeptBack, p.Name)
		}
	}

	return rest
}

// note records the dropped versions in a plan, beside those that earlier plans left out. It refuses the run if a version is no longer
// tested, unless the run was planned for later: for any other run, the people are there to request it again.
func (d drops) note(p *model.Plan, r model.Request, c model.Cluster) error {
	if len(d.untested) > 0 && !c.Later {
		return c.Tested.NoLonger(prose.Unique(d.untested))
	}

	omitted := skipped.Of(*c.Planned)
	for why, names := range d.omitted {
		for _, name := range names {
			omitted.Add(why, name)
		}
	}

	omitted.Note(p, c, installer(r, c))
	noteHeldBack(p, c, d.suspect)
	return nil
}

// missedReboots names the nodes that need a reboot and get no turn, in a plan that leaves out updates. The clause is "" if there are none.
// It doesn't name the nodes that alsbot must not reboot if the roll already reports them.
func missedReboots(r model.Request, c model.Cluster, p model.Plan, nodes []node) (clause string, fix model.Advice) {
	w := workOf(p)
	var due []node
	for _, n := range nodes {
		if _, hasTurn := w[n.listedName]; !hasTurn && rebootHelps(c, n) {
			due = append(due, n)
		}
	}

	if len(due) == 0 || !skipped.Waits(p) {
		return "", model.Advice{}
	}
	return "A reboot is due on " + prose.NameOrCount(namesOf(due, needsReboot), "node"), rebootAdvice(r, c, due)
}

// hasUpdatesForExcluded reports whether a plan still lists the updates of a host that gets no turn. The list must then be corrected,
// because one of these updates may have become suspect.
func hasUpdatesForExcluded(p model.Plan, choice roll.Choice) bool {
	if p.Updates == nil {
		return false
	}
	for _, group := range p.Updates.Groups {
		if len(group.Packages) > 0 && slices.ContainsFunc(group.Nodes, choice.Excludes) {
			return true
		}
	}
	return false
}

// listsWork reports whether a fact lists what some nodes install or purge.
func listsWork(f model.Fact) bool { return isPackageFact(f) || strings.HasPrefix(f.Key, purgePrefix) }

// withFactsOf returns the plan shown, in which the facts that match isReplaced are replaced by those of the plan later.
func withFactsOf(shown, later model.Plan, isReplaced func(model.Fact) bool) model.Plan {
	var facts []model.Fact
	for _, f := range shown.Facts {
		if !isReplaced(f) {
			facts = append(facts, f)
		}
	}
	for _, f := range later.Facts {
		if isReplaced(f) {
			facts = append(facts, f)
		}
	}

	shown.Facts = facts
	return shown
}

// restate rewrites the list of updates and the facts of a plan after its work w was narrowed. kernels is what the plan purges.
// It also fills in the old versions of the packages in w, which the facts show.
func restate(p *model.Plan, c model.Cluster, w work, kernels purges) {
	p.Updates = p.Updates.Only(func(host, name string) bool { return containsPackage(w[host], name) })
	for host, packages := range w {
		for _, update := range p.Updates.On(host) {
			i := slices.IndexFunc(packages, func(pkg apt.Package) bool { return pkg.Name == update.Name })
			packages[i].Old = update.Old
		}
	}

	otherFacts := slices.DeleteFunc(p.Facts, listsWork)
	p.Facts = slices.Concat(packageFacts(c, w), kernels.facts(c, w), otherFacts)
}

// alignNarrowed lets an approval hold for a later plan that does the same with fewer versions. shown is the plan that approvers saw.
// If later only dropped versions, the result is shown with the steps and the facts of later, so that the two plans compare as equal.
func alignNarrowed(shown, later model.Plan) model.Plan {
	// The facts about packages may differ if hosts get no turn. The steps still bind the versions of each host.
	if later.Roll != nil {
		losesHosts := len(later.Roll.LeftOut) > 0 || len(later.Roll.HostChanges.All()) > 0
		if losesHosts {
			shown = withFactsOf(shown, later, listsWork)
		}
	}

	if shown.Version != later.Version || leaveOutSameUpdates(shown, later) {
		return shown
	}
	if !hasOnlyApprovedSteps(shown, later) || !hasOnlyApprovedPackages(shown, later) {
		return shown
	}

	isReplaced := func(f model.Fact) bool { return strings.HasPrefix(f.Key, keptPrefix) || f.Key == roll.FactOrder }
	shown.Steps = later.Steps
	return withFactsOf(shown, later, isReplaced)
}

// leaveOutSameUpdates reports whether two plans hold back the same suspect versions, and skip the same updates for the same reasons.
func leaveOutSameUpdates(a, b model.Plan) bool {
	if a.FactByKey(model.FactHeldBack) != b.FactByKey(model.FactHeldBack) {
		return false
	}
	return maps.EqualFunc(skipped.Of(a), skipped.Of(b), slices.Equal)
}

// hasOnlyApprovedSteps reports whether each step of the plan later is also in the plan shown, which approvers saw.
// Only a step that names packages may have another command.
func hasOnlyApprovedSteps(shown, later model.Plan) bool {
	type stepKey struct{ turn, node, key string }
	approved := map[stepKey]model.Step{}
	for _, s := range shown.Steps {
		approved[stepKey{s.Turn.Node, s.Node, s.Key}] = s
	}

	for _, s := range later.Steps {
		before, existed := approved[stepKey{s.Turn.Node, s.Node, s.Key}]
		if !existed {
			return false
		}

		namesPackages := strings.HasPrefix(s.Key, "os-") || roll.IsRebootQuestion(s.Result())
		if !namesPackages && !model.SameCommands(model.Plan{Steps: []model.Step{before}}, model.Plan{Steps: []model.Step{s}}) {
			return false
		}
	}
	return true
}

// hasOnlyApprovedPackages reports whether the plan later installs on each node only versions that the plan shown installs there too.
func hasOnlyApprovedPackages(shown, later model.Plan) bool {
	approved := workOf(shown)
	for host, packages := range workOf(later) {
		for _, p := range packages {
			if !slices.Contains(approved[host], p) {
				return false
			}
		}
	}
	return true
}
