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

// failedTests checks a run with --tested-on again when it is replanned, for example at its start. It returns the named node's planned
// packages that no longer count as tested on the test cluster, each with the reason.
func failedTests(c model.Cluster, name string) map[string]model.Omission {
	failed := map[string]model.Omission{}
	// The request has no --tested-on, or this plan keeps the decisions of an earlier plan.
	if c.Tested == nil || c.Tested.Releases == nil {
		return failed
	}

	planned := c.Planned.Updates.On(name)
	release := ""
	for _, pkg := range planned {
		release = cmp.Or(release, pkg.Span.Release) // A package that is new to the node doesn't name the OS release.
	}

	for _, pkg := range planned {
		p := apt.Package{Name: pkg.Name, Version: pkg.New}
		// A version with which a host failed is dropped for that reason instead.
		if isSuspect(c, p) {
			continue
		}
		// Explain returns "" for a version that passed its test.
		if c.Tested.Explain(release, softwareOf(p)) != "" {
			failed[p.Name] = c.Tested.Trial(release, softwareOf(p)).Why
		}
	}

	keepUntestable(c, planned, failed)
	return failed
}

// boundCheck returns the command that checks whether a node can still install the packages of a run's first plan, when the run is
// planned again. Some may have become suspect, because a host failed with them, or may no longer count as tested. The command then
// asks apt what can be installed without those.
func boundCheck(c model.Cluster, name string, packages []apt.Package) []string {
	hasSuspects := slices.ContainsFunc(packages, func(p apt.Package) bool { return isSuspect(c, p) })
	// c.Later is true for a run that was planned ahead of its start.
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

// narrowingRead returns the command that asks apt which of a node's planned packages it can still install. It leaves out the versions
// with which a host failed, and the packages that are in os.exclude, no longer count as tested, or are in held.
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

// narrowAgain returns a second round of probes for a run that is planned again. w contains the packages of its first plan, by node.
// apt is asked what it can still install where a version has left the archive, or where a package would repeat a restart that failed
// on another host. A run with --like gets no probes, because it installs all its versions or none.
func narrowAgain(c model.Cluster, w work, rs model.Results) (steps []model.Step) {
	// c.Later is true for a run that was planned ahead of its start.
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

// narrow removes from w, the packages of a run's first plan, those that apt left out when the run was planned again, and returns them.
// nodes contains apt's answers. A node that has no package left is removed too.
func (w work) narrow(c model.Cluster, nodes []node) drops {
	d := drops{omitted: skipped.List{}}
	for _, n := range nodes {
		// Proved says what becomes of each package. It is empty if apt only checked the packages, and wasn't asked to leave any out.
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

// dropFrom decides which of a node's planned packages are still installed when a run is planned again. It returns those, and adds
// the others to d, each with its reason. A version may be suspect because a host failed with it, untested, or gone from the archive.
// n is what apt answered: n.Plan is what it would install, and n.Proved says what becomes of each package.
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

// note records in a plan the versions that were dropped when the run was planned again, beside those that earlier plans left out.
// It refuses the run if a version no longer counts as tested, because the people are there to request it again.
// A run that was planned ahead of its start (c.Later) goes on without that version.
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

// missedReboots names the nodes that need a reboot, but that a plan doesn't touch, provided that the plan leaves out requested updates.
// The clause is "" if there are none. It doesn't name the nodes that alsbot must not reboot if package roll already reports them.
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

// hasUpdatesForExcluded reports whether a plan still lists updates for a host that the run no longer works on, such as an unreachable
// one. The list must then be corrected, because one of these updates may have become suspect.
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

// withLaterFacts returns the plan that approvers saw (shown) with some of its lines (facts) taken from a later plan of the same run.
// isReplaced chooses those facts.
func withLaterFacts(shown, later model.Plan, isReplaced func(model.Fact) bool) model.Plan {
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

// restate rewrites a plan's list of updates, and its lines about packages (facts), after some packages or hosts were dropped.
// w contains the packages that remain by node, and kernels the old kernels to purge. It also fills in the old versions in w, which
// the facts show.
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

// alignNarrowed spares people a second approval if a run, when it is planned again (later), only installs fewer versions than approvers
// saw (shown). It then returns shown with the steps and the facts of later, so that the two plans compare as equal.
func alignNarrowed(shown, later model.Plan) model.Plan {
	// The lines about packages may differ if the run leaves hosts out. The steps still bind the versions of each host.
	if later.Roll != nil {
		losesHosts := len(later.Roll.LeftOut) > 0 || len(later.Roll.HostChanges.All()) > 0
		if losesHosts {
			shown = withLaterFacts(shown, later, listsWork)
		}
	}

	// There is nothing more to align if different releases of alsbot made the plans, or if no further update was dropped.
	if shown.Version != later.Version || leaveOutSameUpdates(shown, later) {
		return shown
	}
	if !hasOnlyApprovedSteps(shown, later) || !hasOnlyApprovedPackages(shown, later) {
		return shown
	}

	isReplaced := func(f model.Fact) bool { return strings.HasPrefix(f.Key, keptPrefix) || f.Key == roll.FactOrder }
	shown.Steps = later.Steps
	return withLaterFacts(shown, later, isReplaced)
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
