package failedhost

import (
	"slices"
	"time"

	"alsbot/internal/machine"
)

// This file says when a held version is released, and which held versions deserve another try.

// steadyFor is how long lost services must run without a break. One that crashes every few minutes is up at most readings.
const steadyFor = 5 * time.Minute

// Presence says what a host has in the place of a version.
type Presence int

// The zero value means that dpkg hasn't finished with the package, or that it wasn't read.
const (
	Same Presence = iota + 1
	Newer
	Older // The host has an older version, or none.
)

// Read is a reading of a case's host. Apply it to a state with only that case.
type Read struct {
	At     time.Time
	Silent bool
	Has    map[string]Presence
	// Healthy is true if the host passes its checks, and the lost services run. Starts changes with each of their starts.
	Healthy bool
	Starts  string
	// Observed is true if a roll has just watched the services for a crash loop.
	Observed bool
	// Untried is true if the host still lacks the restarts or the reboot that would put its versions to the test.
	Untried bool
	// RunsOldCode is true if a service of a case about old code hasn't started with the installed versions.
	RunsOldCode bool
}

func (e Read) apply(s State) State {
	for i := range s {
		c, b := &s[i], &s[i].Blame
		b.Silent = e.Silent
		if c.IsAboutOldCode() {
			e.noteReturns(c)
		}

		e.noteVersions(c)
		switch {
		case !e.Healthy:
			b.Works = b.Works && e.Silent
			b.WellSince = time.Time{}
			b.Starts = ""
			continue
		case b.WellSince.IsZero() || e.Starts != b.Starts || !machine.IsPlausible(b.WellSince, e.At):
			b.WellSince, b.Starts = e.At, e.Starts
		}

		isSteady := e.Observed || len(b.Lost) == 0 || e.At.Sub(b.WellSince) >= steadyFor
		if isSteady && !e.Untried && !e.RunsOldCode {
			c.Subjects = without(c.Subjects, where(c.OnFailedHost(), func(version string) bool { return e.Has[version] == Same }))
		}
	}

	return s
}

// noteVersions notes which versions have left a case's host, and which unproven ones are there again.
func (e Read) noteVersions(c *Case) {
	b := &c.Blame
	for _, version := range only(Unproven(*c), b.Withdrawn) {
		switch e.Has[version] {
		case Same:
			b.Withdrawn, b.WellSince = without(b.Withdrawn, []string{version}), time.Time{}
		case Newer:
			b.Unproven = without(b.Unproven, []string{version})
		case Older:
		}
	}

	// A run that has ended early may never have installed its versions.
	hadThem := b.Installed || !c.Unchecked
	for _, version := range c.OnFailedHost() {
		switch has := e.Has[version]; {
		case has == Same:
			b.Installed = true
		case has == Newer:
			b.Replaced = union(b.Replaced, []string{version})
		case has == Older && hadThem:
			c.Withdraw(version, e.At)
			b.Unproven = without(b.Unproven, []string{version})
		}
	}
}

// InService says that no run has left a host drained or unfinished any more.
type InService struct{ Host string }

func (e InService) apply(s State) State {
	for _, c := range s.openOf(e.Host) {
		if c.FailedHost == e.Host && len(c.OnFailedHost()) == 0 {
			c.Blame.Over = true
		}
	}
	return s
}

// Acknowledged says that a person has acknowledged some runs. Their versions wait for Settled, because the hosts have to be read first.
type Acknowledged []string

func (e Acknowledged) apply(s State) State {
	for i, c := range s {
		s[i].Blame.Accepted = c.Blame.Accepted || c.IsAboutPackages() && slices.Contains(e, c.Run)
	}
	return s
}

// Settled carries out the acknowledgements. A version that was taken off its host, or whose package is excluded, stays held.
// So does old code, whose release would let the next schedule restart the service on all other hosts.
type Settled struct{ Excludes func(name string) bool }

func (e Settled) apply(s State) State {
	for i, c := range s {
		if c.Blame.Accepted {
			s[i].Blame.Accepted = false
			s[i].Subjects = where(c.Subjects, func(version string) bool {
				return c.IsAboutOldCode() || e.Excludes(machine.PackageOf(version)) || slices.Contains(c.Blame.Withdrawn, version)
			})
		}
	}
	return s
}

// Proved says that a host has passed its turn with some held versions.
type Proved struct {
	// Began is when the run began. It proves nothing about a later failure.
	Began time.Time
	// Named has the versions that a person has asked for. Tried has the unproven ones of which this is the failed host.
	Named, Tried []string
	// Runs reports whether the host runs a service.
	Runs func(service string) bool
}

func (e Proved) apply(s State) State {
	for i, c := range s {
		if c.Since.Before(e.Began) && (len(c.Blame.Lost) == 0 || slices.ContainsFunc(c.Blame.Lost, e.Runs)) {
			s[i].Subjects = without(c.Subjects, union(e.Named, only(e.Tried, Unproven(c))))
		}
	}
	return s
}

// forgetAfter is how long a version stays held that no host has or is offered.
const forgetAfter = 90 * 24 * time.Hour

// Aged says which held versions some host still has or is offered. A package that a run has added is offered to no host, so it stays
// held for as long as another version of its case.
type Aged struct {
	At      time.Time
	Current map[string]bool
}

func (e Aged) apply(s State) State {
	for i, c := range s {
		if e.At.Sub(c.Since) <= forgetAfter {
			continue
		}
		current := where(c.Subjects, func(version string) bool { return e.Current[version] })
		if len(current) > 0 {
			current = append(current, versionsOf(c.Subjects, c.Blame.Added)...)
		}
		s[i].Subjects = only(c.Subjects, current)
	}

	return s
}

// Unproven returns the versions of a case that its host gets once more, before any other host does. A version with which the host has
// failed twice is among them only if another undo has helped.
func Unproven(c Case) []string { return without(only(c.Subjects, c.Blame.Unproven), c.Blame.Retried) }

// Works reports whether a case's host was healthy when alsbot last saw it.
func Works(c Case) bool { return c.Blame.Works || !c.Blame.WellSince.IsZero() }

// heldForGood returns the versions of a case that only a person can release.
func heldForGood(c Case) []string { return without(only(c.Subjects, c.Blame.Withdrawn), Unproven(c)) }

// HeldTogether returns the packages of a case that went back together, if they are of several sources. Usually only one is bad, and
// a person has to find out which. The likeliest culprits come last.
func HeldTogether(c Case) []string {
	names := without(machine.PackagesOf(heldForGood(c)), union(c.Blame.Added, c.Blame.Refused))
	if len(sourcesOf(c, names)) < 2 && !c.Blame.Together {
		return nil
	}
	return append(without(names, c.Blame.Owners), only(names, c.Blame.Owners)...)
}

// Only returns a case with some of its versions. If those went back together with others, they may still be innocent.
func Only(c Case, keep func(version string) bool) Case {
	c.Blame.Together = len(HeldTogether(c)) > 0
	c.Subjects = where(c.Subjects, keep)
	return c
}

// Shown returns a case as screens show it. Once its host is back in service, the unproven versions stand apart from the others.
func Shown(c Case, isOut bool) []machine.ShownItem {
	held := machine.ShownItem{Node: c.FailedHost, Item: c.Item, Undone: c.Blame.Passed, OfOldCode: c.IsAboutOldCode(), Sources: c.Blame.Sources}
	if isOut && !c.Blame.Works {
		return []machine.ShownItem{held}
	}

	unproven := held
	unproven.Subjects, unproven.Unproven = Unproven(c), true
	held.Subjects = without(c.Subjects, unproven.Subjects)
	if c.Machine == "" { // Otherwise the host has left the config, and can try nothing.
		held.Together = HeldTogether(c)
	} else {
		held.Subjects, unproven.Subjects = c.Subjects, nil
	}

	return slices.DeleteFunc([]machine.ShownItem{held, unproven}, func(item machine.ShownItem) bool { return len(item.Subjects) == 0 })
}

func sourcesOf(c Case, names []string) (sources []string) {
	for _, name := range names {
		sources = append(sources, sourceOf(c, name))
	}
	return union(sources)
}
