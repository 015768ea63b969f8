package failedhost

import (
	"cmp"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// This file chooses the next step for each broken host.

// Verb says what an action does.
type Verb string

// The verbs.
const (
	Undo    Verb = "undo"
	Install Verb = "install" // The action installs versions that an undo has taken back.
	Resume  Verb = "resume"  // The host works, and the action goes on with the run.
	Check   Verb = "check"   // alsbot can't log in, so a person has to repair that first.
	Correct Verb = "correct" // The action installs newer versions in the place of those that alsbot can't take back.
	Start   Verb = "start"   // Somebody has replaced such versions, and the action restarts their service.
	Log     Verb = "log"
	Output  Verb = "output"
)

// Action is a step of a repair.
type Action struct {
	Verb    Verb
	Cluster string
	Run     string
	// Hosts and Packages are empty for all of the run.
	Hosts, Packages []string
	Service         string
}

// Next returns the first step of a way. Every screen offers that step.
func Next(w machine.RollbackPlan) Action {
	a := Action{Cluster: w.Cluster, Run: w.Run, Hosts: w.Nodes, Packages: w.Packages, Service: w.Service}
	switch {
	case w.Silent:
		a.Verb = Check
	case w.Works:
		a.Verb = Resume
	case w.Reinstall:
		a.Verb = Install
	case w.CanUndo && w.Everywhere:
		a.Verb, a.Hosts = Undo, nil
	case w.CanUndo:
		a.Verb = Undo
	case w.Gone:
		a.Verb, a.Service = Start, unitsIn(w.OldCode)[0]
	case len(w.Corrected) > 0:
		a.Verb, a.Packages = Correct, w.Corrected
	case w.AptFailed:
		a.Verb, a.Run = Output, w.FailedUndo
	case w.Service != "":
		a.Verb = Log
	default:
		a.Verb = Output
	}

	return a
}

// RollbackPlans returns the way back of each host that is out of service. Hosts that need the same undo share one way.
// A host has none if nothing that is held is in the way of a retry, or if no undo would bring back what it has lost.
func (s State) RollbackPlans(cluster string, isOut func(host string) bool) map[string]machine.RollbackPlan {
	var all []machine.RollbackPlan
	for _, host := range filter(s.Hosts(), isOut) {
		w, found := s.Of(host).rollbackPlan()
		i := slices.IndexFunc(all, func(other machine.RollbackPlan) bool {
			sameVerb := w.CanUndo && other.CanUndo || w.Reinstall && other.Reinstall
			return sameVerb && w.Run == other.Run && w.Exclusion == other.Exclusion && slices.Equal(w.Packages, other.Packages)
		})

		if found && i >= 0 {
			all[i].Nodes = append(all[i].Nodes, host)
		} else if found {
			w.Cluster, w.Nodes = cluster, []string{host}
			all = append(all, w)
		}
	}

	ways := map[string]machine.RollbackPlan{}
	for _, w := range all {
		for _, host := range w.Nodes {
			ways[host] = w
		}
	}

	return ways
}

// rollbackPlan returns the way back of the host whose open cases these are.
func (s State) rollbackPlan() (w machine.RollbackPlan, found bool) {
	if len(s) == 0 {
		return w, false
	}

	last := s.leading()
	b := last.Blame
	w = machine.RollbackPlan{Run: last.InstalledBy(), FailedUndo: b.FailedUndo, AptFailed: b.AptFailed, Silent: b.Silent}
	s.addOldCode(&w)
	var needed []string

	for _, c := range s {
		w.Versions = union(w.Versions, versionsOf(left(c), c.Blame.Owners), versionsOf(left(c), c.Blame.Loaded), left(c))
		needed = union(needed, without(only(c.Blame.Needed, machine.PackagesOf(only(c.Subjects, c.Blame.Withdrawn))), c.Blame.Added))
		if len(c.Blame.Lost) > 0 && !w.Silent {
			w.Service = c.Blame.Lost[0]
		}
	}

	switch {
	case w.Silent:
	case b.Works:
		w.Works, w.Run = true, last.Run
		w.Versions = heldForGood(last)
	case len(needed) > 0 && !Works(last):
		w.Reinstall, w.Packages = true, needed
	case b.NeedsStart:
		return w, false
	default:
		s.chooseUndo(&w)
	}

	if (!w.CanUndo && w.FailedUndo != "" || w.Exclusion.Why != "") && Works(last) { // No undo has helped, and something else has.
		w.Works, w.Run = true, last.Run
		w.CanUndo, w.Packages = false, nil
	}

	return w, w.CanUndo || w.Works || !Works(last) && (len(w.Versions)+len(w.OldCode) > 0 || w.FailedUndo != "")
}

// leading returns the newest case in which the host has failed with the updates of that very run, or else the newest case.
func (s State) leading() Case {
	for _, c := range slices.Backward(s) {
		if !c.Blame.Passed && c.Blame.From == "" {
			return c
		}
	}
	return s[len(s)-1]
}

// left returns the versions of a case that no undo has taken back, and that no newer ones have replaced.
// One that a person has downgraded is among them, because an undo still has to pin it and to bring the host back.
func left(c Case) []string {
	return without(c.Subjects, union(c.Blame.Replaced, versionsOf(c.Blame.Withdrawn, c.Blame.Tried)))
}

// IsCLibrary reports whether a package or a source is the C library. Every service loads it, so that says nothing about the cause.
func IsCLibrary(name string) bool {
	return slices.Contains([]string{"glibc", "libc6", "libc-bin"}, name)
}

// steps has the packages of a host's open cases that no undo has tried, by the step that takes them back.
type steps struct {
	own, extensions, servers, loaded, rest []string
	modules                                machine.RollbackPlan
	// excludedOwn, spared and working were left out by the undos without a person. Nothing ties the last to what is lost, and its
	// services work.
	excludedOwn, excluded, working machine.RollbackPlan
	// hasAdded is true if the host still has packages that are new to it, and isNarrow if the undo of a whole run would take back what
	// is innocent, or what a service needs.
	hasAdded, isNarrow bool
}

func (s State) steps() (all steps) {
	for _, c := range s {
		b := c.Blame
		names := machine.PackagesOf(left(c))
		untried := without(only(names, b.Kept), b.Tried)
		if b.From != "" {
			if len(untried) > 0 {
				all.modules = machine.RollbackPlan{Run: b.From, Packages: untried, Everywhere: b.Everywhere, Earlier: !c.IsAboutOldCode()}
			}
			continue
		}

		loaded := filter(b.Loaded, func(name string) bool { return !IsCLibrary(sourceOf(c, name)) })
		for _, spare := range b.Excluded {
			its := filter(untried, func(name string) bool { return sourceOf(c, name) == spare.Source })
			untried = without(untried, its)
			step := &all.excluded
			if len(only(its, b.Owners)) > 0 {
				step = &all.excludedOwn
			} else if spare.Why == machine.OwnsService && len(only(its, loaded)) == 0 {
				step = &all.working
			}

			if len(its) > 0 {
				step.Packages, step.Exclusion = append(step.Packages, withSources(c, its, its)...), cmp.Or(step.Exclusion, spare)
			}
		}

		all.own = append(all.own, withSources(c, untried, b.Owners)...)
		all.extensions = append(all.extensions, withSources(c, untried, b.Extensions)...)
		all.servers = append(all.servers, withSources(c, untried, b.Servers)...)
		all.loaded = append(all.loaded, withSources(c, untried, loaded)...)
		all.rest = append(all.rest, withSources(c, untried, untried)...)
		all.hasAdded = all.hasAdded || len(only(names, b.Added)) > 0
		all.isNarrow = all.isNarrow || len(b.Needed) > 0
	}

	all.isNarrow = all.isNarrow || len(s.leading().Blame.Cleared) > 0
	return all
}

// chooseUndo gives a way the first of the steps that isn't empty:
//
//  1. the packages that own a lost service or that dpkg's error names, then its modules and extensions, and then a lost site's web server;
//  2. what a lost service loads, apart from the C library, and then the modules and the old code of each earlier run;
//  3. all that the host has got.
//
// If only sites are lost, their services still start, so the extensions go before the owners. Only the step that helps stays held.
// What an undo without a person has left out comes last, unless it owns what is lost.
func (s State) chooseUndo(w *machine.RollbackPlan) {
	all, last := s.steps(), s.leading()
	spared := all.excluded
	extensionsAreNext := len(all.own) == 0 || slices.ContainsFunc(last.Blame.Lost, baseline.IsSite)
	w.CanUndo = true

	switch {
	case last.Blame.TriedAll:
		w.CanUndo = false
	case len(last.Blame.Wider) > 0:
		w.Run, w.Packages = last.Blame.WiderOf, last.Blame.Wider
	case len(all.extensions) > 0 && extensionsAreNext:
		w.Packages = all.extensions
	case len(all.own) > 0:
		w.Packages = all.own
	case len(all.excludedOwn.Packages) > 0:
		w.CanUndo = false
	case len(all.servers) > 0:
		w.Packages = all.servers
	case len(all.loaded) > 0:
		w.Packages = all.loaded
	case all.modules.Run != "":
		w.Run = all.modules.Run
		w.Packages = all.modules.Packages
		w.Everywhere = all.modules.Everywhere
		w.Earlier = all.modules.Earlier
	case all.isNarrow:
		w.Packages, w.CanUndo = all.rest, len(all.rest) > 0
	case w.FailedUndo != "" && lastRun(last) != w.Run:
		w.Run = lastRun(last)
	default:
		w.CanUndo = len(all.rest) > 0 || all.hasAdded
	}

	if len(all.excludedOwn.Packages) > 0 {
		spared = all.excludedOwn
	}

	if !w.CanUndo {
		w.Packages, w.CanUndo = spared.Packages, len(spared.Packages) > 0
		w.Exclusion = cmp.Or(spared.Exclusion, all.working.Exclusion)
	}

	w.Packages = slices.Compact(slices.Sorted(slices.Values(w.Packages)))
}

// exclusionOf returns the entry for a source among some, or the zero value.
func exclusionOf(all []machine.Exclusion, source string) machine.Exclusion {
	if i := slices.IndexFunc(all, func(s machine.Exclusion) bool { return s.Source == source }); i >= 0 {
		return all[i]
	}
	return machine.Exclusion{}
}

// withSources returns those of some packages that are wanted, with the others of their sources, which go back too.
// Of many packages it returns only the sources, so that the command stays short.
func withSources(c Case, names, wanted []string) []string {
	const many = 10
	sources := sourcesOf(c, only(names, wanted))
	if names = filter(names, func(name string) bool { return slices.Contains(sources, sourceOf(c, name)) }); len(names) > many {
		return sources
	}
	return names
}

// lastRun returns the last run that has brought packages to a case's broken host. Its undo also takes back the runs before it.
func lastRun(c Case) string {
	if n := len(c.Blame.Later); n > 0 {
		return c.Blame.Later[n-1]
	}
	return c.InstalledBy()
}
