package machine

import (
	"slices"
	"time"
)

// Pinning is the result of the last attempt to make a host's apt pins follow the held versions. A version is written "NAME VERSION".
type Pinning struct {
	At time.Time `json:"at,omitzero"`
	// Holds contains a key for each hold that the attempt was for. Run is the run whose end was about to record those holds, or "".
	Holds []string `json:"holds,omitempty"`
	Run   string   `json:"run,omitempty"`
	// Silent is true if the host gave no answer. The fields below are then those of the attempt before.
	Silent bool `json:"silent,omitempty"`
	// OnlyAdded is true if no pin could be lifted, because a run was working on the host.
	OnlyAdded bool `json:"only_added,omitempty"`
	// Versions contains the pins as the audit log knows them, and Stamp is the host's State.PinStamp with those pins.
	Versions []string `json:"versions,omitempty"`
	Stamp    string   `json:"stamp,omitempty"`
	// Has lists the held versions that are installed, or in whose place the host has one between the good and the bad version.
	Has  []string `json:"has,omitempty"`
	Leak Leak     `json:"leak,omitzero"`
}

// Leak says that apt on a host would install versions which alsbot's pins should keep out.
type Leak struct {
	Versions []string  `json:"versions,omitempty"`
	Since    time.Time `json:"since,omitzero"`
	// Rival is the file whose pin beats alsbot's, if one was found.
	Rival string `json:"rival,omitempty"`
	// Unwritten is true if alsbot's file couldn't be changed, and Unchecked if apt couldn't be asked.
	Unwritten bool `json:"unwritten,omitempty"`
	Unchecked bool `json:"unchecked,omitempty"`
}

// Lasts reports whether there is a leak.
func (l Leak) Lasts() bool { return len(l.Versions) > 0 }

// Shown returns the open item about the leak of a host.
func (l Leak) Shown(host string) ShownItem {
	return ShownItem{Node: host, Kind: LeakingPin, Since: l.Since, Subjects: l.Versions, Leak: l}
}

// SeePins records the apt pins that a check found on a host, with the stamp that shows whether they need attention again. It records
// nothing if alsbot set the pins at or after began, the start of the check, because the result is then out of date.
func (s *State) SeePins(versions []string, stamp string, began, now time.Time) {
	if IsNewer(s.Pinning.At, began, now) || s.Pinning.At.Equal(began) {
		return
	}

	if !slices.Equal(s.Pins, versions) {
		s.Pins = versions
	}
	s.PinStamp = stamp
}

// Keeps reports whether the machine still has the old packages that a run kept for its undo.
func (s State) Keeps(run string) bool {
	return slices.ContainsFunc(s.Kept, func(set KeptSet) bool { return set.Run == run })
}

// Spread is a host in service that has versions with which another host failed, and on which an undo is possible.
type Spread struct {
	Host string
	// Lost contains the services that the other host lost. Rollback is the plan for the case that this host fails too.
	Lost     []string
	Rollback RollbackPlan
}

// SpreadOf returns the other hosts that have package versions with which one host failed, each with a plan to undo them there.
// item is the record of that failure, and its Subjects are the versions. It leaves out the hosts that are out of service, or that no
// longer keep the old packages.
func (c Cluster) SpreadOf(cluster string, hosts []string, item ClusterItem) (spreads []Spread) {
	// If another installer brought the versions, no run kept the old packages.
	if item.IsAboutOldCode() && item.Blame.From == "" {
		return nil
	}

	for _, host := range hosts {
		state := c[host]
		if state.Left.IsOut() || !state.Keeps(item.InstalledBy()) {
			continue
		}

		var versions []string
		for _, version := range state.Pinning.Has {
			if slices.Contains(item.Subjects, version) {
				versions = append(versions, version)
			}
		}

		packages := item.Blame.likeliestCauses(PackagesOf(versions))
		if len(packages) == 0 {
			continue
		}

		rollback := RollbackPlan{Cluster: cluster, Nodes: []string{host}, Run: item.InstalledBy(), Versions: versions,
			CanUndo: true, Packages: packages}
		spreads = append(spreads, Spread{Host: host, Lost: item.Blame.Lost, Rollback: rollback})
	}

	return spreads
}

// likeliestCauses returns those of the packages that should go back first: the owners of the lost services, or else the packages that
// those services load, or else any kept package. It skips the packages whose undo on the failed host didn't help.
func (b Blame) likeliestCauses(packages []string) []string {
	innocent := PackagesOf(b.Unproven)
	for _, candidates := range [][]string{b.Owners, b.Loaded, b.Kept} {
		var causes []string
		for _, name := range packages {
			if slices.Contains(candidates, name) && !slices.Contains(innocent, name) {
				causes = append(causes, name)
			}
		}
		if len(causes) > 0 {
			return causes
		}
	}
	return nil
}
