package failedhost

import (
	"maps"
	"slices"

	"alsbot/internal/machine"
)

// This file decides which steps alsbot takes by itself under `os.on_failure: undo`.

// Progress is what a failed run keeps of the repair that follows it.
type Progress struct {
	// Host is the host whose next step the run offers.
	Host string `json:"host,omitempty"`
	// Steps has the runs that alsbot has requested by itself.
	Steps []string `json:"steps,omitempty"`
	// Late is true once people have been told that those take long.
	Late bool `json:"late,omitempty"`
	// Over is true once no further step follows, and Works if all of the run's hosts worked again then.
	Over  bool `json:"over,omitempty"`
	Works bool `json:"works,omitempty"`
}

// InProgress reports whether alsbot is still repairing by itself.
func (p Progress) InProgress() bool { return len(p.Steps) > 0 && !p.Over }

// Taken is a step that alsbot has taken by itself.
type Taken struct {
	// Packages and Hosts are what it has named.
	Packages, Hosts []string
	// Reached has the hosts whose turns have begun, and Passed those that were healthy afterwards.
	Reached, Passed []string
	// Helped and InVain have the versions that it has taken off hosts which then passed, and off the other hosts.
	Helped, InVain []string
	// Cost has the services and sites that it has cost those hosts.
	Cost []string
	// PutsBack is true if it was to install the versions of the step before again, and HasPutBack if that has worked. Lost has
	// what was down afterwards.
	PutsBack, HasPutBack bool
	Lost                 []string
}

// Automatic returns the next step that alsbot may take by itself after a patch. broken has the hosts that the patch has broken.
// If a step has cost a service, its versions are put back first, and no undo follows.
// No host gets a step twice, and no request is repeated, so the steps come to an end.
func Automatic(ways map[string]machine.RollbackPlan, patch string, broken []string, taken []Taken) (a Action, found bool) {
	verb := Undo
	hosts := only(slices.Sorted(maps.Keys(ways)), broken)
	hasHarmed := slices.ContainsFunc(hosts, func(host string) bool { return ways[host].Reinstall })
	if len(taken) > 0 && (hasHarmed || taken[len(taken)-1].PutsBack) {
		verb = Install
	}

	for _, host := range hosts {
		a = Next(ways[host])
		a.Hosts = only(a.Hosts, broken)
		same := slices.DeleteFunc(slices.Clone(taken), func(t Taken) bool {
			return !slices.Equal(t.Packages, a.Packages) || t.PutsBack != (verb == Install)
		})
		for _, t := range same {
			a.Hosts = without(a.Hosts, t.Reached)
		}

		a.Hosts = firstHosts(a.Hosts)
		isRepeated := slices.ContainsFunc(same, func(t Taken) bool { return slices.Equal(t.Hosts, a.Hosts) })
		isAllowed := verb == Install || len(a.Packages) <= maxPackages && ways[host].Exclusion.Why == ""
		if a.Verb == verb && a.Run == patch && len(a.Hosts) > 0 && isAllowed && !isRepeated {
			return a, true
		}
	}

	return a, false
}

// LostIn returns the services that a run has cost its hosts.
func (s State) LostIn(run string) (lost []string) {
	for _, c := range s {
		if c.Run == run {
			lost = union(lost, c.Blame.Lost)
		}
	}
	return lost
}

// HeldBy returns the versions that stay held back because of a run. If its hosts work again, the unproven ones don't count.
func (s State) HeldBy(run string, works bool) (held []string) {
	for _, c := range s {
		switch {
		case c.Run != run:
		case works:
			held = union(held, without(c.Subjects, Unproven(c)))
		default:
			held = union(held, versionsOf(c.Subjects, c.Blame.Owners), c.Subjects)
		}
	}
	return held
}

// SourcesIn returns the source of each package of a run whose source has another name.
func (s State) SourcesIn(run string) map[string]string {
	sources := map[string]string{}
	for _, c := range s {
		if c.Run == run {
			maps.Copy(sources, c.Blame.Sources)
		}
	}
	return sources
}
