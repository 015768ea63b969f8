package failedhost

import (
	"slices"
	"time"

	"alsbot/internal/machine"
)

// This file says when a held version is released, and which held versions deserve another try.

// steadyFor is how long lost services must run without a break. A service that crashes every few minutes is up at most readings.
const steadyFor = 5 * time.Minute

// Presence says how the installed version of a package compares with a suspect version.
type Presence int

// The zero value means that dpkg hasn't finished with the package, or that it wasn't read.
const (
	Same Presence = iota + 1
	Newer
	Older // The host has an older version, or none.
)

// Read is the event that alsbot read the state of a case's host. Apply it to a state with only that case.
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

// apply updates the record of a host's failure (its case) with what alsbot just saw on that host. Once the host has been healthy for long
// enough with a suspect version, it removes that version from Subjects, so that other hosts may get it.
func (e Read) apply(s State) State {
	for i := range s {
		c, blame := &s[i], &s[i].Blame
		blame.Silent = e.Silent
		if c.IsAboutOldCode() {
			e.noteReturns(c)
		}
		e.noteVersions(c)

		if !e.Healthy {
			if !e.Silent { // A host that doesn't answer may still work.
				blame.Works = false
			}
			blame.WellSince = time.Time{}
			blame.Starts = ""
			continue
		}

		// A restart of a lost service begins a new healthy period.
		isSamePeriod := !blame.WellSince.IsZero() && e.Starts == blame.Starts && machine.IsPlausible(blame.WellSince, e.At)
		if !isSamePeriod {
			blame.WellSince = e.At
			blame.Starts = e.Starts
		}

		// The host needn't wait if a roll just watched it for a crash loop, or if it had lost no service.
		isSteady := e.Observed || len(blame.Lost) == 0 || e.At.Sub(blame.WellSince) >= steadyFor
		// Health proves nothing until the host has had the restarts or the reboot that load the versions.
		runsNewCode := !e.Untried && !e.RunsOldCode
		if isSteady && runsNewCode {
			proven := filter(c.OnFailedHost(), func(version string) bool { return e.Has[version] == Same })
			c.Subjects = without(c.Subjects, proven)
		}
	}

	return s
}

// noteVersions compares the suspect versions of a failure record c with what is installed on its host now. It records which versions
// were upgraded (Replaced) or taken off (Withdrawn), and which of the probably innocent versions (Unproven) are installed again.
func (e Read) noteVersions(c *Case) {
	blame := &c.Blame
	for _, version := range only(Unproven(*c), blame.Withdrawn) {
		switch e.Has[version] {
		case Same:
			blame.Withdrawn = without(blame.Withdrawn, []string{version})
			blame.WellSince = time.Time{}
		case Newer:
			blame.Unproven = without(blame.Unproven, []string{version})
		case Older:
		}
	}

	// A run that ended early may never have installed its versions.
	wereInstalled := blame.Installed || !c.Unchecked
	for _, version := range c.OnFailedHost() {
		switch e.Has[version] {
		case Same:
			blame.Installed = true
		case Newer:
			blame.Replaced = union(blame.Replaced, []string{version})
		case Older:
			if wereInstalled { // Somebody downgraded or removed the package.
				c.Withdraw(version, e.At)
				blame.Unproven = without(blame.Unproven, []string{version})
			}
		}
	}
}

// InService is the event that a host is no longer drained or unfinished.
type InService struct{ Host string }

// apply closes the records (cases) of a host's own failures when the host is back in service, if it has none of their suspect versions
// any more. Those versions stay held back from other hosts.
func (e InService) apply(s State) State {
	for _, c := range s.openOf(e.Host) {
		if c.FailedHost == e.Host && len(c.OnFailedHost()) == 0 {
			c.Blame.Over = true
		}
	}
	return s
}

// Acknowledged is the event that a person acknowledged the runs with these IDs. Their versions are released only by Settled, because
// the hosts have to be read first.
type Acknowledged []string

// apply marks the failure records of the runs that a person acknowledged as accepted. It doesn't release their versions yet.
func (e Acknowledged) apply(s State) State {
	for i, c := range s {
		if c.IsAboutPackages() && slices.Contains(e, c.Run) {
			s[i].Blame.Accepted = true
		}
	}
	return s
}

// Settled is the event that carries out the acknowledgements. Excludes reports whether the config excludes a package.
type Settled struct{ Excludes func(name string) bool }

// apply lets hosts get the suspect versions of the failures that a person acknowledged, by removing them from Subjects. A version stays
// held back if it was taken off its host, or if the config excludes its package. So does a version that the failed run only loaded by a
// restart (old code), because the next schedule would otherwise restart the service on all other hosts.
func (e Settled) apply(s State) State {
	for i, c := range s {
		if !c.Blame.Accepted {
			continue
		}

		staysHeld := func(version string) bool {
			return c.IsAboutOldCode() || e.Excludes(machine.PackageOf(version)) || slices.Contains(c.Blame.Withdrawn, version)
		}
		s[i].Blame.Accepted = false
		s[i].Subjects = filter(c.Subjects, staysHeld)
	}
	return s
}

// Proved is the event that a host passed its turn with some held versions.
type Proved struct {
	// Began is when the run began. The run proves nothing about a failure after that time.
	Began time.Time
	// Named contains the versions that a person asked for. Tried contains the unproven versions with which this very host had failed.
	Named, Tried []string
	// Runs reports whether the host runs a service.
	Runs func(service string) bool
}

// apply releases suspect versions after a host got them in a run and stayed healthy, so that other hosts may get them too.
// If the original failure broke services, the host must run one of them. Otherwise its success proves nothing about that failure.
func (e Proved) apply(s State) State {
	for i, c := range s {
		// The run proves nothing about a failure that came after its start.
		if !c.Since.Before(e.Began) {
			continue
		}

		isComparable := len(c.Blame.Lost) == 0 || slices.ContainsFunc(c.Blame.Lost, e.Runs)
		if isComparable {
			// A version is released if a person asked for it, or if it was probably innocent and the failed host itself tried it again.
			proven := union(e.Named, only(e.Tried, Unproven(c)))
			s[i].Subjects = without(c.Subjects, proven)
		}
	}
	return s
}

// forgetAfter is how long a version stays held that no host has or is offered.
const forgetAfter = 90 * 24 * time.Hour

// Aged is the event that time has passed. Current contains the held versions that some host still has or is offered.
type Aged struct {
	At      time.Time
	Current map[string]bool
}

// apply forgets the suspect versions of old failures, once no host has or is offered them any more. A package that the failed run newly
// added is offered to no host. So it stays held back for as long as another version of the same failure does.
func (e Aged) apply(s State) State {
	for i, c := range s {
		if e.At.Sub(c.Since) <= forgetAfter {
			continue
		}

		current := filter(c.Subjects, func(version string) bool { return e.Current[version] })
		if len(current) > 0 {
			current = append(current, versionsOf(c.Subjects, c.Blame.Added)...)
		}
		s[i].Subjects = only(c.Subjects, current)
	}

	return s
}

// Unproven returns the versions of a case that are probably innocent, so that its host gets them once more, before any other host
// does. A version with which the host failed twice is among them only if the undo of something else helped.
func Unproven(c Case) []string { return without(only(c.Subjects, c.Blame.Unproven), c.Blame.Retried) }

// Works reports whether a case's host was healthy when alsbot last saw it.
func Works(c Case) bool { return c.Blame.Works || !c.Blame.WellSince.IsZero() }

// heldForGood returns the versions of a case that only a person can release: those that were withdrawn, and aren't unproven.
func heldForGood(c Case) []string { return without(only(c.Subjects, c.Blame.Withdrawn), Unproven(c)) }

// HeldTogether returns the packages that were undone together after a failure, and that stay held back, if they come from several source
// packages. Usually only one of them is bad, and a person has to find out which. The owners of the broken services are the likeliest
// culprits, and come last.
func HeldTogether(c Case) []string {
	names := without(machine.PackagesOf(heldForGood(c)), union(c.Blame.Added, c.Blame.Refused))
	// Together means that the versions went back with others that c doesn't contain.
	if len(sourcesOf(c, names)) < 2 && !c.Blame.Together {
		return nil
	}
	return append(without(names, c.Blame.Owners), only(names, c.Blame.Owners)...)
}

// Only returns a case with only the versions for which keep is true. It records whether they were undone together with other versions,
// because they may still be innocent then.
func Only(c Case, keep func(version string) bool) Case {
	c.Blame.Together = len(HeldTogether(c)) > 0
	c.Subjects = filter(c.Subjects, keep)
	return c
}

// Shown turns the record of a host's failure into the open items that screens list. isOut is true while the host is out of service.
// While the host is broken, one item has all suspect versions. Once it works again, the probably innocent (unproven) versions get an
// item of their own.
func Shown(c Case, isOut bool) []machine.ShownItem {
	held := machine.ShownItem{Node: c.FailedHost, Item: c.Item, Undone: c.Blame.Passed, OfOldCode: c.IsAboutOldCode(),
		Sources: c.Blame.Sources}
	if isOut && !c.Blame.Works {
		return []machine.ShownItem{held}
	}

	unproven := held
	unproven.Unproven = true
	unproven.Subjects = nil
	// A host that left the config can try nothing again, so all its versions count as held.
	if isInConfig := c.Machine == ""; isInConfig {
		unproven.Subjects = Unproven(c)
		held.Subjects = without(c.Subjects, unproven.Subjects)
		held.Together = HeldTogether(c)
	}

	return slices.DeleteFunc([]machine.ShownItem{held, unproven}, func(item machine.ShownItem) bool { return len(item.Subjects) == 0 })
}

// sourcesOf returns the source packages of some packages of a case, each once.
func sourcesOf(c Case, names []string) (sources []string) {
	for _, name := range names {
		sources = append(sources, sourceOf(c, name))
	}
	return union(sources)
}
