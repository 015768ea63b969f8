// Package failedhost owns what alsbot knows of a host that failed with new packages, and the next step for that host.
//
// Events go in, an action comes out, and text is made last:
//
//	s = failedhost.Apply(s, failedhost.Undone{…})    // failed.go, undone.go and release.go have the events
//	plan := s.RollbackPlans(cluster, isOut)["web1"]  // steps.go has the order of the steps
//	action := failedhost.Next(plan)
//	advice := failedhost.Advice(plan, model.Advice{})
//
// The package is pure. Package runs makes events from the ends of runs, package suspect makes them from readings, and package
// machinestore keeps the state. A version is written "NAME VERSION".
package failedhost

import (
	"cmp"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/text/prose"
)

// Case contains the versions that are held back because of one failure of one host, and what is known about them.
type Case = machine.ClusterItem

// State contains the cases of one cluster, the oldest first.
type State []Case

// Event is something that alsbot did to hosts, or found out about them.
type Event interface {
	// apply may change the cases in place. It must replace their slices and maps instead of changing them, because an earlier state
	// shares those.
	apply(State) State
}

// Apply returns the state after an event. A case ends when it holds no version any more.
func Apply(s State, e Event) State {
	next := e.apply(slices.Clone(s))
	return slices.DeleteFunc(next, func(c Case) bool { return len(c.Subjects) == 0 })
}

// openOf returns the records (cases) of a host's failures with new packages, as pointers into s through which the caller can change them.
// It leaves out a closed case, whose host is back in service and has none of the suspect versions any more.
func (s State) openOf(host string) (open []*Case) {
	for i := range s {
		c := &s[i]
		isOfHost := c.FailedHost == host || slices.Contains(c.Blame.Others, host)
		isClosed := c.Blame.Over && len(c.OnFailedHost()) == 0
		if isOfHost && c.IsAboutPackages() && !isClosed {
			open = append(open, c)
		}
	}
	return open
}

// Hosts returns the hosts of all cases.
func (s State) Hosts() (hosts []string) {
	for _, c := range s {
		hosts = append(hosts, c.FailedHost)
		hosts = append(hosts, c.Blame.Others...)
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// Of returns the records (cases) of a host's failures with new packages, which may explain why it is broken. It returns only open cases.
// A case is open until the host is back in service without any of the case's suspect versions.
func (s State) Of(host string) (open State) {
	for _, c := range s.openOf(host) {
		open = append(open, *c)
	}
	return open
}

// sourceOf returns the source package of one of a case's packages.
func sourceOf(c Case, name string) string { return cmp.Or(c.Blame.Sources[name], name) }

// union returns the entries of all lists, each once, in the order of their first appearance.
func union(lists ...[]string) []string { return prose.Unique(slices.Concat(lists...)) }

// filter returns the entries of a list for which keep is true, or nil if there are none.
func filter(list []string, keep func(string) bool) (kept []string) {
	for _, entry := range list {
		if keep(entry) {
			kept = append(kept, entry)
		}
	}
	return kept
}

// only returns the entries of a list that are also in wanted.
func only(list, wanted []string) []string {
	return filter(list, func(entry string) bool { return slices.Contains(wanted, entry) })
}

// without returns the entries of a list that aren't in unwanted.
func without(list, unwanted []string) []string {
	return filter(list, func(entry string) bool { return !slices.Contains(unwanted, entry) })
}

// versionsOf returns those of some versions that belong to the named packages.
func versionsOf(versions, names []string) []string {
	return filter(versions, func(version string) bool { return slices.Contains(names, machine.PackageOf(version)) })
}
