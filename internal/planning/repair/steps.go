package repair

import (
	"slices"

	"alsbot/internal/machine"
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
func Next(w machine.Way) Action {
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

// Ways returns the way back of each host that is out of service. Hosts that need the same undo share one way.
// A host has none if nothing that is held is in the way of a retry, or if no undo would bring back what it has lost.
func (s State) Ways(cluster string, isOut func(host string) bool) map[string]machine.Way {
	var all []machine.Way
	for _, host := range where(s.Hosts(), isOut) {
		w, found := s.Of(host).way()
		i := slices.IndexFunc(all, func(other machine.Way) bool {
			sameVerb := w.CanUndo && other.CanUndo || w.Reinstall && other.Reinstall
			return sameVerb && w.Run == other.Run && slices.Equal(w.Packages, other.Packages)
		})
		if found && i >= 0 {
			all[i].Nodes = append(all[i].Nodes, host)
		} else if found {
			w.Cluster, w.Nodes = cluster, []string{host}
			all = append(all, w)
		}
	}
	ways := map[string]machine.Way{}
	for _, w := range all {
		for _, host := range w.Nodes {
			ways[host] = w
		}
	}
	return ways
}

// way returns the way back of the host whose open cases these are.
func (s State) way() (w machine.Way, found bool) {
	if len(s) == 0 {
		return w, false
	}
	last := s.leading()
	b := last.Blame
	w = machine.Way{Run: last.InstalledBy(), FailedUndo: b.FailedUndo, AptFailed: b.AptFailed, Silent: b.Silent}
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
	case !b.TriedAll:
		s.chooseUndo(&w)
	}
	if !w.CanUndo && w.FailedUndo != "" && Works(last) { // No undo has helped, and something else has.
		w.Works, w.Run = true, last.Run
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

// chooseUndo gives a way the first of the steps that isn't empty:
//
//  1. the packages that own a lost service, or that dpkg's error names;
//  2. what a lost service loads, apart from the C library, and then the modules and the old code of each earlier run;
//  3. all that the host has got.
func (s State) chooseUndo(w *machine.Way) {
	var owners, loaded, rest, needed []string
	var modules machine.Way
	hasMore := false
	for _, c := range s {
		b := c.Blame
		names := machine.PackagesOf(left(c))
		untried := without(only(names, b.Kept), b.Tried)
		if b.From != "" {
			if len(untried) > 0 {
				modules = machine.Way{Run: b.From, Packages: untried, Everywhere: b.Everywhere, Earlier: !c.IsAboutOldCode()}
			}
			continue
		}
		owners = append(owners, withSources(c, untried, b.Owners)...)
		isOther := func(name string) bool { return !IsCLibrary(sourceOf(c, name)) }
		loaded = append(loaded, withSources(c, untried, where(b.Loaded, isOther))...)
		rest = append(rest, withSources(c, untried, untried)...)
		needed = append(needed, b.Needed...)
		hasMore = hasMore || len(only(names, b.Added)) > 0
	}
	last := s.leading()
	w.CanUndo = true
	switch {
	case len(last.Blame.Wider) > 0:
		w.Run, w.Packages = last.Blame.WiderOf, last.Blame.Wider
	case len(owners) > 0:
		w.Packages = owners
	case len(loaded) > 0:
		w.Packages = loaded
	case modules.Run != "":
		w.Run = modules.Run
		w.Packages = modules.Packages
		w.Everywhere = modules.Everywhere
		w.Earlier = modules.Earlier
	case len(needed)+len(last.Blame.Cleared) > 0: // The undo of the whole run would take back what is innocent, or what a service needs.
		w.Packages, w.CanUndo = rest, len(rest) > 0
	case w.FailedUndo != "" && lastRun(last) != w.Run:
		w.Run = lastRun(last)
	default:
		w.CanUndo = len(rest) > 0 || hasMore
	}
	w.Packages = slices.Compact(slices.Sorted(slices.Values(w.Packages)))
}

// withSources returns those of some packages that are wanted, with the others of their sources, which go back too.
// Of many packages it returns only the sources, so that the command stays short.
func withSources(c Case, names, wanted []string) []string {
	const many = 10
	sources := sourcesOf(c, only(names, wanted))
	if names = where(names, func(name string) bool { return slices.Contains(sources, sourceOf(c, name)) }); len(names) > many {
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
