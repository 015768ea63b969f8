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

// A run's first plan is an upper bound. This file drops from it the versions that have since become suspect, are no longer tested, or
// have left the archive. apt decides what has to go with them.

// isSuspect reports whether a package of a run has become suspect since its first plan.
func isSuspect(c model.Cluster, p apt.Package) bool {
	return slices.Contains(c.Suspects.Held, softwareOf(p))
}

// failedTests returns, by name, why some of a node's planned packages are no longer tested.
func failedTests(c model.Cluster, name string) map[string]model.Omission {
	failed := map[string]model.Omission{}
	if c.Tested == nil || c.Tested.Releases == nil {
		return failed
	}

	planned := c.Planned.Updates.On(name)
	release := ""
	for _, one := range planned {
		release = cmp.Or(release, one.Span.Release) // A new package has no span.
	}

	for _, one := range planned {
		if p := (apt.Package{Name: one.Name, Version: one.New}); !isSuspect(c, p) && c.Tested.Explain(release, softwareOf(p)) != "" {
			failed[p.Name] = c.Tested.Trial(release, softwareOf(p)).Why
		}
	}

	keepUntestable(c, planned, failed)
	return failed
}

// boundCheck returns the command that checks the packages to which a run is bound on a node.
func boundCheck(c model.Cluster, name string, packages []apt.Package) []string {
	hasSuspects := slices.ContainsFunc(packages, func(p apt.Package) bool { return isSuspect(c, p) })
	switch {
	case hasSuspects && c.Like != nil:
		return holdingBack(c, apt.LikeCommand(*c.Like, exclusionsOf(c, name)))
	case hasSuspects, len(failedTests(c, name)) > 0:
		return narrowingRead(c, name, packages)
	case c.Later && c.Starts.Sub(c.PlannedAt()) < time.Minute: // The download would fail for a version that has just left the archive.
		return apt.FreshCheckCommand(packages)
	}
	return apt.InstallCommand(apt.Check, packages)
}

// narrowingRead returns the command with which apt plans what is left of a node's packages, without those in held.
func narrowingRead(c model.Cluster, name string, packages []apt.Package, held ...string) []string {
	failed := failedTests(c, name)
	rest := slices.DeleteFunc(slices.Clone(packages), func(p apt.Package) bool { return failed[p.Name] != "" })
	return apt.OnlyTested(holdingBack(c, apt.NarrowCommand(packages, slices.Concat(exclusionsOf(c, name), held))), rest)
}

// narrowAgain returns another read for each node whose check has missed a version in the archive, or that has a package which would
// repeat a failed restart. --like stays all or nothing.
func narrowAgain(c model.Cluster, w work, rs model.Results) (steps []model.Step) {
	if !c.Later && len(c.Suspects.Restarts) == 0 || c.Like != nil {
		return nil
	}

	prechecked := roll.ReadPrecheck(c, rs)
	for _, n := range readNodes(c, rs, stepCheck, w.nodes(c)) {
		held := restartingPackages(prechecked[n.listedName].RestartRisks, w[n.listedName])
		if len(held) > 0 || c.Later && slices.ContainsFunc(n.Problems, apt.Blocker.IsGone) {
			steps = append(steps, probes(c, stepCheck, []string{n.listedName}, narrowingRead(c, n.listedName, w[n.listedName], held...))...)
		}
	}

	return steps
}

// drops is what a later plan has taken out of a run's work.
type drops struct {
	suspect []model.Software // suspect has the suspect versions, and what needs them.
	omitted skipped.List
	// untested has the versions that are no longer tested.
	untested []string
}

func (d drops) isEmpty() bool { return len(d.suspect)+len(d.omitted) == 0 }

// narrow takes out of bound work what apt has left out. A node that has no package left gets no turn.
func (w work) narrow(c model.Cluster, nodes []node) drops {
	d := drops{omitted: skipped.List{}}
	for _, n := range nodes {
		if len(n.Proved) == 0 || len(n.Problems) > 0 { // The node has only checked its packages.
			continue
		}

		failed := failedTests(c, n.listedName)
		states := slices.Collect(maps.Values(n.Proved))
		onlySuspects := len(failed) == 0 && !slices.Contains(states, apt.ProvedGone) && slices.ContainsFunc(states, apt.IsSuspect)
		var rest []apt.Package

		for _, p := range w[n.listedName] {
			isPlanned := slices.ContainsFunc(n.Plan, func(other apt.Package) bool { return softwareOf(other) == softwareOf(p) })
			switch state := n.Proved[p.Name]; {
			case isSuspect(c, p), apt.IsSuspect(state):
				d.suspect = append(d.suspect, softwareOf(p))
			case isPlanned, state == apt.ProvedSame, state == apt.ProvedNewer:
				rest = append(rest, p)
			case failed[p.Name] != "":
				d.untested = append(d.untested, softwareOf(p).String())
				if !p.New {
					d.omitted.Add(failed[p.Name], p.Name)
				}
			case onlySuspects && (p.New || state == apt.ProvedNeeds):
				d.suspect = append(d.suspect, softwareOf(p))
			case p.New: // Only an update that is dropped has needed the package.
			case state == apt.ProvedGone:
				d.omitted.Add(model.Gone, p.Name)
			case state == apt.ProvedNeeds:
				d.omitted.Add(model.NeedsDropped, p.Name)
			default:
				d.omitted.Add(model.KeptBack, p.Name)
			}
		}

		w[n.listedName] = rest
		if len(rest) == 0 {
			delete(w, n.listedName)
		}
	}

	d.suspect = model.SortedSoftware(d.suspect)
	return d
}

// note puts the drops into a plan, beside what the plans before it have left out. Only a run for later goes on without a version that
// is no longer tested, because the people of any other run are there to request it again.
func (d drops) note(p *model.Plan, r model.Request, c model.Cluster) error {
	if len(d.untested) > 0 && !c.Later {
		return c.Tested.NoLonger(prose.Unique(d.untested))
	}

	all := skipped.Of(*c.Planned)
	for why, names := range d.omitted {
		for _, name := range names {
			all.Add(why, name)
		}
	}

	all.Note(p, c, installer(r, c))
	noteHeldBack(p, c, d.suspect)
	return nil
}

// missedReboots names the nodes that need a reboot and get no turn, in a plan that leaves out updates. The clause is "" if there are none.
// It doesn't name the nodes that alsbot must not reboot if the roll already reports them.
func missedReboots(r model.Request, c model.Cluster, p model.Plan, nodes []node) (clause string, fix model.Advice) {
	w := workOf(p)
	due := slices.DeleteFunc(slices.Clone(nodes), func(n node) bool {
		_, inRoll := w[n.listedName]
		return inRoll || !rebootHelps(c, n)
	})
	if len(due) == 0 || !skipped.Waits(p) {
		return "", fix
	}
	return "A reboot is due on " + prose.NameOrCount(namesOf(due, needsReboot), "node"), rebootAdvice(r, c, due)
}

// hasUpdatesForExcluded reports whether a plan still lists the updates of a host that gets no turn. One of those may have become suspect.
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

// withFactsOf returns a plan that has some of its facts from a later plan.
func withFactsOf(shown, later model.Plan, follows func(model.Fact) bool) model.Plan {
	shown.Facts = slices.Concat(slices.DeleteFunc(slices.Clone(shown.Facts), follows),
		slices.DeleteFunc(slices.Clone(later.Facts), func(f model.Fact) bool { return !follows(f) }))
	return shown
}

// restate gives a plan whose work was narrowed the packages and the facts of that work.
func restate(p *model.Plan, c model.Cluster, w work, old purges) {
	p.Updates = p.Updates.Only(func(node, name string) bool {
		return slices.ContainsFunc(w[node], func(one apt.Package) bool { return one.Name == name })
	})
	for node, packages := range w {
		for _, one := range p.Updates.On(node) {
			packages[slices.IndexFunc(packages, func(p apt.Package) bool { return p.Name == one.Name })].Old = one.Old
		}
	}
	others := slices.DeleteFunc(p.Facts, listsWork)
	p.Facts = slices.Concat(packageFacts(c, w), old.facts(c, w), others)
}

// alignNarrowed lets an approval hold for a later plan that does the same with fewer versions.
func alignNarrowed(shown, later model.Plan) model.Plan {
	if later.Roll != nil && len(later.Roll.LeftOut)+len(later.Roll.HostChanges.All()) > 0 { // The steps still bind each host's versions.
		shown = withFactsOf(shown, later, listsWork)
	}
	if shown.Version != later.Version || shown.FactByKey(model.FactHeldBack) == later.FactByKey(model.FactHeldBack) &&
		maps.EqualFunc(skipped.Of(shown), skipped.Of(later), slices.Equal) {
		return shown
	}

	type place struct{ turn, node, key string }
	was := map[place]model.Step{}
	for _, s := range shown.Steps {
		was[place{s.Turn.Node, s.Node, s.Key}] = s
	}

	for _, s := range later.Steps {
		before, existed := was[place{s.Turn.Node, s.Node, s.Key}]
		namesPackages := strings.HasPrefix(s.Key, "os-") || roll.IsRebootQuestion(s.Result())
		if !existed || !namesPackages && !model.SameCommands(model.Plan{Steps: []model.Step{before}}, model.Plan{Steps: []model.Step{s}}) {
			return shown
		}
	}

	approved := workOf(shown)
	for node, packages := range workOf(later) {
		if slices.ContainsFunc(packages, func(p apt.Package) bool { return !slices.Contains(approved[node], p) }) {
			return shown
		}
	}

	follows := func(f model.Fact) bool { return strings.HasPrefix(f.Key, keptPrefix) || f.Key == roll.FactOrder }
	shown.Steps = later.Steps
	return withFactsOf(shown, later, follows)
}
