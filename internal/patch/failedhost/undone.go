package failedhost

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// Undone is the event that an undo ended.
type Undone struct {
	// By contains the undo's run, command and end.
	By machine.Item
	// Of is the run that the undo names. Packages contains the packages that it names, and is empty for the whole run.
	Of       string
	Packages []string
	Hosts    map[string]Attempt
}

// Attempt is what an undo did on one host.
type Attempt struct {
	Result Result
	// Gone contains the versions that the undo took off the host.
	Gone []string
	// Lost contains the services that are down afterwards. Compared is true if all services were checked.
	Lost     []string
	Compared bool
	// Cost contains the services and sites that worked before the undo, and no longer do. WasHealthy is true if the host passed its
	// checks before the undo.
	Cost       []string
	WasHealthy bool
	// Silent is true if alsbot couldn't log in afterwards.
	Silent bool
	// Excluded contains what the undo left out, because no person had decided about it.
	Excluded []machine.Exclusion
	// Wider contains the packages that can only go back together, for the result NeedsMore.
	Wider []string
}

// Result says how an attempt ended.
type Result int

// The results. The last five come from the undo's plan, so nothing has changed on the host.
const (
	Unknown    Result = iota + 1 // The undo was cancelled, or its outcome is unknown.
	Helped                       // The host passed its checks.
	DidNotHelp                   // The packages went back, and the host failed its checks.
	AptFailed
	Blocked      // A problem of the host blocks any undo.
	CannotGoBack // These packages can't go back, while others may.
	NeedsMore    // These packages can go back only together with others.
	Needless     // The host works again without this undo.
	AllExcluded  // The undo left out all its packages, because a person has to decide about them.
)

// apply records the result of an `os undo` for each of its hosts. It updates the host's open failure records (cases), which list the
// suspect versions, and opens a case for the undone versions that none lists yet.
func (e Undone) apply(s State) State {
	s = s.splitByResult(func(host string) Result { return e.Hosts[host].Result })
	for _, host := range slices.Sorted(maps.Keys(e.Hosts)) {
		attempt := e.Hosts[host]
		harmed := attempt.hasHarmed(s.Of(host))
		s = e.withCaseForUndoneVersions(s, host)

		var changed []*Case
		for _, c := range s.openOf(host) {
			if c.FailedHost != host {
				continue
			}
			if len(only(attempt.Gone, c.OnFailedHost())) > 0 {
				changed = append(changed, c)
			}

			e.noteAttempt(c, attempt, harmed)

			// A package's script fails in any version if it starts a service that old code broke. That doesn't prove the package bad.
			failedInApt := attempt.Result == AptFailed && !c.IsAboutOldCode()
			if failedInApt && slices.ContainsFunc(s.Of(host), Case.IsAboutOldCode) {
				c.Blame.Unproven = union(c.Blame.Unproven, only(attempt.Gone, c.Subjects))
			}
		}

		// If the versions of several runs went back in this one step, it isn't known which of them was the cause.
		if attempt.Result == Helped && len(changed) > 1 {
			for _, c := range changed {
				c.Blame.Together = true
			}
		}
	}

	return s
}

// splitByResult prepares the failure records (cases) for the result of an undo. One case may stand for several hosts: its FailedHost and
// those in Others. If the undo ended differently on these hosts, the case is split into one case for each result.
func (s State) splitByResult(resultOf func(host string) Result) (split State) {
	for _, c := range s {
		others := c.Blame.Others
		c.Blame.Others = nil
		parts := State{c}
		for _, host := range others {
			i := slices.IndexFunc(parts, func(part Case) bool { return resultOf(part.FailedHost) == resultOf(host) })
			if i >= 0 {
				parts[i].Blame.Others = append(parts[i].Blame.Others, host)
			} else {
				c.FailedHost = host
				parts = append(parts, c)
			}
		}

		split = append(split, parts...)
	}

	return split
}

// hasHarmed reports whether an undo that didn't help also broke something on a host. That is so if the host was healthy before, or if
// a further service or site stopped working (Cost). open contains the records of the host's failures, which say what was broken before.
func (a Attempt) hasHarmed(open State) bool {
	if a.Result != DidNotHelp {
		return false
	}

	newlyLost := a.Cost
	for _, c := range open {
		newlyLost = without(newlyLost, c.Blame.Lost)
	}
	return len(newlyLost) > 0 || a.WasHealthy
}

// withCaseForUndoneVersions keeps the versions that an undo took off a host from being installed again. It adds a record (case) for those
// versions that none of the host's open cases lists yet. If the undo helped there, it also leaves out what the case of any other host
// holds back until a person releases it, or will after this undo. A host that failed always gets its own case.
func (e Undone) withCaseForUndoneVersions(s State, host string) State {
	attempt := e.Hosts[host]
	// Passed marks that the versions are suspect only because somebody undid them.
	c := Case{Item: e.By, FailedHost: host, Blame: machine.Blame{Passed: true}}
	c.Subjects = attempt.Gone
	for _, open := range s.openOf(host) {
		c.Subjects = without(c.Subjects, open.Subjects)
	}

	if attempt.Result == Helped {
		for _, other := range s {
			c.Subjects = without(c.Subjects, heldForGood(other))
			if otherAttempt := e.Hosts[other.FailedHost]; otherAttempt.Result == Helped {
				c.Subjects = without(c.Subjects, only(other.Subjects, otherAttempt.Gone))
			}
		}
	}

	if len(c.Subjects) == 0 {
		return s
	}
	return append(s, c)
}

// noteAttempt updates c, the record of a host's failure, after an undo on that host. It records which suspect versions are gone, what
// was tried, and whether the host works again, so that the next undo can be chosen. harmed is true if the undo itself broke something.
func (e Undone) noteAttempt(c *Case, attempt Attempt, harmed bool) {
	blame := &c.Blame
	gone := without(only(attempt.Gone, c.Subjects), blame.Withdrawn)
	for _, version := range gone {
		c.Withdraw(version, e.By.Since)
	}

	blame.Unproven = without(blame.Unproven, gone)
	blame.Tried = union(blame.Tried, machine.PackagesOf(attempt.Gone))
	blame.Wider = nil

	var newlyExcluded []machine.Exclusion
	for _, exclusion := range attempt.Excluded {
		if !slices.Contains(blame.Excluded, exclusion) {
			newlyExcluded = append(newlyExcluded, exclusion)
		}
	}
	blame.Excluded = slices.Concat(blame.Excluded, newlyExcluded)

	if c.IsAboutOldCode() { // The undo of a newer version brings back the suspect version that was installed before the failed run.
		blame.Replaced = without(blame.Replaced, versionsOf(blame.Replaced, machine.PackagesOf(attempt.Gone)))
	}

	undidEverything := len(e.Packages) == 0 && e.Of == lastRun(*c)
	switch attempt.Result {
	case Unknown:
		return
	// The host works again without this undo.
	case Needless:
		blame.Works = true
		return
	// apt can take these packages back only together with others.
	case NeedsMore:
		blame.Wider = attempt.Wider
		blame.WiderOf = e.Of
		return
	// The undo left out all its packages, because a person has to decide about them.
	case AllExcluded:
		blame.TriedAll = blame.TriedAll || undidEverything
		return
	case Helped:
		blame.Over = true
		blame.Silent = false
		blame.Retried = nil
		blame.Needed = nil
		return
	case DidNotHelp:
		// Versions whose undo changed nothing are probably innocent (Unproven). If the undo did harm, the host needs them (Needed).
		blame.Unproven = union(blame.Unproven, undoneInVain(c, gone, attempt))
		blame.Lost = union(attempt.Lost, blame.Lost)
		if harmed {
			blame.Needed = union(blame.Needed, machine.PackagesOf(gone))
		}
	case AptFailed, Blocked:
		blame.TriedAll = true
		blame.Excluded = nil
	case CannotGoBack:
	}

	// The undo failed, and the host is still broken.
	blame.Tried = union(blame.Tried, e.packagesTried(*c, attempt))
	blame.TriedAll = blame.TriedAll || undidEverything
	blame.FailedUndo = e.By.Run
	blame.AptFailed = attempt.Result == AptFailed
	blame.Silent = attempt.Silent
	blame.Works = false
	blame.WellSince = time.Time{}
}

// packagesTried returns the packages that a failed undo tried to take back on one host, so that the next undo tries others. They are
// those with a kept old version that the undo named, by themselves or by their source package, and didn't leave out for a person.
func (e Undone) packagesTried(c Case, attempt Attempt) []string {
	return filter(c.Blame.Kept, func(name string) bool {
		source := sourceOf(c, name)
		isNamed := slices.Contains(e.Packages, name) || slices.Contains(e.Packages, source)
		return isNamed && exclusionOf(attempt.Excluded, source).Why == ""
	})
}

// undoneInVain returns the versions that are probably innocent, because their undo brought no service back. gone contains the versions
// that the undo took off a host which is still broken, and c is the record of that host's failure.
// If some services are back, the packages that they use aren't returned. It then also changes c: it records those services in Back,
// and forgets the packages that only they load.
func undoneInVain(c *Case, gone []string, attempt Attempt) []string {
	blame := &c.Blame
	// The undo proves nothing on a host that worked. Nor does a container that stays down, because Docker doesn't try again to start it.
	hostWorked := blame.Passed && attempt.WasHealthy
	if hostWorked || slices.ContainsFunc(attempt.Lost, baseline.IsContainer) {
		return nil
	}

	back := without(blame.Lost, union(attempt.Lost, blame.Back))
	onlyServicesAreLost := len(attempt.Lost) > 0 && !slices.ContainsFunc(attempt.Lost, baseline.IsSite)
	if onlyServicesAreLost { // A service that is down hides the failures of sites, so no site counts as back.
		back = slices.DeleteFunc(back, baseline.IsSite)
	}
	// Nothing came back, or not all services were checked.
	if !attempt.Compared || len(back) == 0 {
		return gone
	}

	usedBy := func(services []string) (names []string) {
		for _, service := range services {
			names = append(names, blame.Uses[service]...)
		}
		return names
	}

	blame.Back = union(blame.Back, back)
	cleared := without(usedBy(back), usedBy(attempt.Lost))
	blame.Loaded = without(blame.Loaded, cleared)
	blame.Servers = without(blame.Servers, cleared)

	helpfulSources := sourcesOf(*c, machine.PackagesOf(versionsOf(gone, usedBy(back))))
	if len(helpfulSources) == 0 { // Any of the versions may have helped.
		return nil
	}
	return filter(gone, func(version string) bool {
		return !slices.Contains(helpfulSources, sourceOf(*c, machine.PackageOf(version)))
	})
}

// NotReinstalled is the event that a request to install the new versions of these packages again failed before it began.
type NotReinstalled []string

// apply stops offering to reinstall some packages after that request failed. Needed lists the packages whose undo broke another service.
// Each failure record whose list has one of these packages forgets the whole list.
func (e NotReinstalled) apply(s State) State {
	for i := range s {
		if blame := &s[i].Blame; len(only(blame.Needed, e)) > 0 {
			blame.Needed = nil
		}
	}
	return s
}
