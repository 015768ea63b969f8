package machine

import (
	"slices"
	"time"
)

// Pinning is what came of the last attempt to make a host's apt pins follow the held versions. A version is written "NAME VERSION".
type Pinning struct {
	At time.Time `json:"at,omitzero"`
	// Holds has a key for each hold that the attempt was for. Run is the run whose end was about to record those, or "".
	Holds []string `json:"holds,omitempty"`
	Run   string   `json:"run,omitempty"`
	// Silent is true if the host gave no answer. The fields below are then those of the attempt before.
	Silent bool `json:"silent,omitempty"`
	// OnlyAdded is true if no pin could be lifted, because a run was at work.
	OnlyAdded bool `json:"only_added,omitempty"`
	// Versions has the pins as the audit log knows them, and Stamp is the host's State.PinStamp with those.
	Versions []string `json:"versions,omitempty"`
	Stamp    string   `json:"stamp,omitempty"`
	// Has lists the held versions that are installed, or in whose place the host has one between the good and the bad version.
	Has  []string `json:"has,omitempty"`
	Leak Leak     `json:"leak,omitzero"`
}

// Leak says that apt on a host would install versions which alsbot wants pinned out.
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

// SeePins records the pins and the stamp of a reading that began at a time, unless the pins were set since.
func (s *State) SeePins(versions []string, stamp string, began, now time.Time) {
	if IsNewer(s.Pinning.At, began, now) || s.Pinning.At.Equal(began) {
		return
	}
	if !slices.Equal(s.Pins, versions) {
		s.Pins = versions
	}
	s.PinStamp = stamp
}

// Keeps reports whether the machine still has the old packages that a run has kept.
func (s State) Keeps(run string) bool {
	return slices.ContainsFunc(s.Kept, func(set KeptSet) bool { return set.Run == run })
}

// Spread is a host in service that has versions with which another host has failed, and that can go back.
type Spread struct {
	Host string
	// Lost has the services that the other host has lost. Way is the way back if this host fails too.
	Lost     []string
	Rollback RollbackPlan
}

// SpreadOf returns the hosts of a cluster that have some of a victim's suspect versions too.
func (c Cluster) SpreadOf(cluster string, hosts []string, item ClusterItem) (all []Spread) {
	if item.IsAboutOldCode() && item.Blame.From == "" { // No run has kept what another installer has replaced.
		return nil
	}

	for _, host := range hosts {
		s := c[host]
		has := slices.DeleteFunc(slices.Clone(s.Pinning.Has), func(version string) bool { return !slices.Contains(item.Subjects, version) })
		if len(has) == 0 || s.Left.IsOut() || !s.Keeps(item.InstalledBy()) {
			continue
		}

		// The likeliest culprits go back first, unless their undo on the victim was in vain.
		names := PackagesOf(has)
		innocent := PackagesOf(item.Blame.Unproven)
		for _, likely := range [][]string{item.Blame.Owners, item.Blame.Loaded, item.Blame.Kept} {
			isUnlikely := func(name string) bool { return !slices.Contains(likely, name) || slices.Contains(innocent, name) }
			if some := slices.DeleteFunc(slices.Clone(names), isUnlikely); len(some) > 0 {
				all = append(all, Spread{Host: host, Lost: item.Blame.Lost,
					Rollback: RollbackPlan{Cluster: cluster, Nodes: []string{host}, Run: item.InstalledBy(), Versions: has, CanUndo: true, Packages: some}})
				break
			}
		}
	}

	return all
}
