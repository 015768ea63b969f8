// Package failedhost owns what alsbot knows of a host that has failed with new packages, and the next step for that host.
//
// Events go in, an action comes out, and text is made last:
//
//	s = failedhost.Apply(s, failedhost.Undone{…})    // failed.go, undone.go and release.go have the events
//	way := s.Ways(cluster, isOut)["web1"]            // steps.go has the order of the steps
//	action := failedhost.Next(way)
//	advice := failedhost.Advice(way, model.Advice{})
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

// Case has the versions that are held back because of one failure of one host, and what is known about them.
type Case = machine.ClusterItem

// State has the cases of one cluster, the oldest first.
type State []Case

// Event is something that alsbot has done to hosts, or has found out about them.
type Event interface {
	// apply may change the cases in place. It replaces their slices and maps, which an earlier state shares.
	apply(State) State
}

// Apply returns the state after an event. A case ends when it holds no version any more.
func Apply(s State, e Event) State {
	return slices.DeleteFunc(e.apply(slices.Clone(s)), func(c Case) bool { return len(c.Subjects) == 0 })
}

// openOf returns the cases that may explain why a host is broken.
func (s State) openOf(host string) (open []*Case) {
	for i := range s {
		c := &s[i]
		isOfHost := c.FailedHost == host || slices.Contains(c.Blame.Others, host)
		if isOfHost && c.IsAboutPackages() && (!c.Blame.Over || len(c.OnFailedHost()) > 0) {
			open = append(open, c)
		}
	}
	return open
}

// Hosts returns the hosts of all cases.
func (s State) Hosts() (hosts []string) {
	for _, c := range s {
		hosts = append(append(hosts, c.FailedHost), c.Blame.Others...)
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// Of returns the cases that may explain why a host is broken.
func (s State) Of(host string) (open State) {
	for _, c := range s.openOf(host) {
		open = append(open, *c)
	}
	return open
}

// sourceOf returns the source package of one of a case's packages.
func sourceOf(c Case, name string) string { return cmp.Or(c.Blame.Sources[name], name) }

func union(lists ...[]string) []string { return prose.Unique(slices.Concat(lists...)) }

func where(list []string, keep func(string) bool) (kept []string) {
	for _, one := range list {
		if keep(one) {
			kept = append(kept, one)
		}
	}
	return kept
}

func only(list, wanted []string) []string {
	return where(list, func(one string) bool { return slices.Contains(wanted, one) })
}

func without(list, unwanted []string) []string {
	return where(list, func(one string) bool { return !slices.Contains(unwanted, one) })
}

// versionsOf returns those of some versions that belong to the named packages.
func versionsOf(versions, names []string) []string {
	return where(versions, func(version string) bool { return slices.Contains(names, machine.PackageOf(version)) })
}
