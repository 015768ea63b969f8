package failedhost

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// Undone says that an undo has ended.
type Undone struct {
	// By has the undo's run, command and end.
	By machine.Item
	// Of is the run that the undo names. Packages has the packages that it names, and is empty for the whole run.
	Of       string
	Packages []string
	Hosts    map[string]Attempt
}

// Attempt is what an undo has done on one host.
type Attempt struct {
	Result Result
	// Gone has the versions that have left the host.
	Gone []string
	// Lost has the services that are down afterwards. Compared is true if all services were checked.
	Lost     []string
	Compared bool
	// Cost has the services and sites that worked before the undo, and no longer do. WasHealthy is true if the host passed its checks then.
	Cost       []string
	WasHealthy bool
	// Silent is true if alsbot couldn't log in afterwards.
	Silent bool
	// Excluded has what the undo has left out, because no person had decided about it.
	Excluded []machine.Exclusion
	// Wider has the packages that can only go back together, for the result NeedsMore.
	Wider []string
}

// Result says how an attempt has ended.
type Result int

// The results. The last five come from the undo's plan, so nothing has changed on the host.
const (
	Unknown    Result = iota + 1 // The undo was cancelled, or its outcome is unknown.
	Helped                       // The host has passed its checks.
	DidNotHelp                   // The packages went back, and the host has failed its checks.
	AptFailed
	Blocked      // A problem of the host is in the way of any undo.
	CannotGoBack // These packages can't go back, while others may.
	NeedsMore
	Needless // The host works again without this undo.
	AllExcluded
)

func (e Undone) apply(s State) State {
	s = s.divided(func(host string) Result { return e.Hosts[host].Result })
	for _, host := range slices.Sorted(maps.Keys(e.Hosts)) {
		a := e.Hosts[host]
		harmed := a.hasHarmed(s.Of(host))
		s = e.withCaseFor(s, host)
		var changed []*Case

		for _, c := range s.openOf(host) {
			if c.FailedHost != host {
				continue
			}
			if len(only(a.Gone, c.OnFailedHost())) > 0 {
				changed = append(changed, c)
			}

			e.note(c, a, harmed)
			// A package's script fails in any version if it starts a service that other code has broken.
			if a.Result == AptFailed && !c.IsAboutOldCode() && slices.ContainsFunc(s.Of(host), Case.IsAboutOldCode) {
				c.Blame.Unproven = union(c.Blame.Unproven, only(a.Gone, c.Subjects))
			}
		}

		for _, c := range changed { // The versions of several runs may have gone back in this one step.
			c.Blame.Together = c.Blame.Together || a.Result == Helped && len(changed) > 1
		}
	}

	return s
}

// divided gives the hosts for which a case stands a case of their own, if they have fared differently from its host.
func (s State) divided(resultOf func(host string) Result) (all State) {
	for _, c := range s {
		others := c.Blame.Others
		c.Blame.Others = nil
		parts := State{c}
		for _, host := range others {
			if i := slices.IndexFunc(parts, func(part Case) bool { return resultOf(part.FailedHost) == resultOf(host) }); i >= 0 {
				parts[i].Blame.Others = append(parts[i].Blame.Others, host)
			} else {
				c.FailedHost = host
				parts = append(parts, c)
			}
		}

		all = append(all, parts...)
	}

	return all
}

// hasHarmed reports whether the undo itself has cost a host something.
func (a Attempt) hasHarmed(open State) bool {
	lost := a.Cost
	for _, c := range open {
		lost = without(lost, c.Blame.Lost)
	}
	return a.Result == DidNotHelp && (len(lost) > 0 || a.WasHealthy)
}

// withCaseFor opens a case for the undone versions that none holds for good yet. A host that has failed always gets its own.
func (e Undone) withCaseFor(s State, host string) State {
	c := Case{Item: e.By, FailedHost: host, Blame: machine.Blame{Passed: true}}
	c.Subjects = e.Hosts[host].Gone
	for _, own := range s.openOf(host) {
		c.Subjects = without(c.Subjects, own.Subjects)
	}

	for _, other := range s {
		if e.Hosts[host].Result == Helped {
			c.Subjects = without(c.Subjects, heldForGood(other))
			if e.Hosts[other.FailedHost].Result == Helped {
				c.Subjects = without(c.Subjects, only(other.Subjects, e.Hosts[other.FailedHost].Gone))
			}
		}
	}

	if len(c.Subjects) == 0 {
		return s
	}
	return append(s, c)
}

// note records an attempt in one of its host's cases.
func (e Undone) note(c *Case, a Attempt, harmed bool) {
	b := &c.Blame
	gone := without(only(a.Gone, c.Subjects), b.Withdrawn)
	for _, version := range gone {
		c.Withdraw(version, e.By.Since)
	}

	b.Unproven = without(b.Unproven, gone)
	b.Tried = union(b.Tried, machine.PackagesOf(a.Gone))
	b.Wider = nil
	isKnown := func(s machine.Exclusion) bool { return slices.Contains(b.Excluded, s) }
	b.Excluded = slices.Concat(b.Excluded, slices.DeleteFunc(slices.Clone(a.Excluded), isKnown))
	isWhole := len(e.Packages) == 0 && e.Of == lastRun(*c)
	if c.IsAboutOldCode() { // The undo of a newer version brings the case's own back.
		b.Replaced = without(b.Replaced, versionsOf(b.Replaced, machine.PackagesOf(a.Gone)))
	}

	switch a.Result {
	case Unknown:
		return
	case Needless:
		b.Works = true
		return
	case NeedsMore:
		b.Wider, b.WiderOf = a.Wider, e.Of
		return
	case AllExcluded:
		b.TriedAll = b.TriedAll || isWhole
		return
	case Helped:
		b.Over, b.Silent = true, false
		b.Retried, b.Needed = nil, nil
		return
	case DidNotHelp:
		b.Unproven = union(b.Unproven, inVain(c, gone, a))
		b.Lost = union(a.Lost, b.Lost)
		if harmed {
			b.Needed = union(b.Needed, machine.PackagesOf(gone))
		}
	case AptFailed, Blocked:
		b.TriedAll, b.Excluded = true, nil
	case CannotGoBack:
	}

	b.Tried = union(b.Tried, filter(b.Kept, func(name string) bool {
		isNamed := slices.Contains(e.Packages, name) || slices.Contains(e.Packages, sourceOf(*c, name))
		return isNamed && exclusionOf(a.Excluded, sourceOf(*c, name)).Why == ""
	}))

	b.TriedAll = b.TriedAll || isWhole
	b.FailedUndo = e.By.Run
	b.AptFailed = a.Result == AptFailed
	b.Silent = a.Silent
	b.Works, b.WellSince = false, time.Time{}
}

// inVain returns the versions whose undo has brought nothing back. If some services are back, their packages have helped, and the
// case forgets what only those services load.
func inVain(c *Case, gone []string, a Attempt) []string {
	b := &c.Blame
	// Docker doesn't try again to start a container, so one that stays down proves nothing.
	if b.Passed && a.WasHealthy || slices.ContainsFunc(a.Lost, baseline.IsContainer) {
		return nil
	}

	back := without(b.Lost, union(a.Lost, b.Back))
	if !slices.ContainsFunc(a.Lost, baseline.IsSite) && len(a.Lost) > 0 { // A lost service hides the lost sites.
		back = slices.DeleteFunc(back, baseline.IsSite)
	}

	if !a.Compared || len(back) == 0 {
		return gone
	}

	usedBy := func(services []string) (names []string) {
		for _, service := range services {
			names = append(names, b.Uses[service]...)
		}
		return names
	}

	b.Back = union(b.Back, back)
	cleared := without(usedBy(back), usedBy(a.Lost))
	b.Loaded, b.Servers = without(b.Loaded, cleared), without(b.Servers, cleared)
	var sources []string
	for _, version := range versionsOf(gone, usedBy(back)) {
		sources = append(sources, sourceOf(*c, machine.PackageOf(version)))
	}

	return filter(gone, func(version string) bool {
		return len(sources) > 0 && !slices.Contains(sources, sourceOf(*c, machine.PackageOf(version)))
	})
}

// NotReinstalled says that a request for the new versions of some packages has failed before it began, so it isn't offered again.
type NotReinstalled []string

func (e NotReinstalled) apply(s State) State {
	for i := range s {
		if b := &s[i].Blame; len(only(b.Needed, e)) > 0 {
			b.Needed = nil
		}
	}
	return s
}
