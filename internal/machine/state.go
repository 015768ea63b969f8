package machine

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// State is what the store contains about a machine: what runs left there, and the last reading of each subject.
type State struct {
	// Left contains the items that only a run can cause, the baseline, and the clocks of the fixes.
	Left Record `json:"left,omitzero"`
	// Worked is when a run last drained, changed or rebooted the machine, or put it back.
	Worked time.Time `json:"worked,omitzero"`
	// Patched is when `os patch` last changed the machine.
	Patched time.Time `json:"patched,omitzero"`

	Updates   UpdateReading  `json:"updates,omitzero"`
	Reboot    RebootReading  `json:"reboot,omitzero"`
	Processes ProcessReading `json:"processes,omitzero"`
	Services  ServiceReading `json:"services,omitzero"`
	Images    ImageReading   `json:"images,omitzero"`

	// Modules contains the updates of modules that services haven't started with, the oldest first. Read it with ModuleUpdates, because
	// release 1.4.0 stored only the last run for each service, in OldModules.
	Modules    []ModuleUpdate    `json:"modules,omitempty"`
	OldModules map[string]string `json:"old_modules,omitempty"`
	// Pins contains the versions in alsbot's file of pins at the last reading. PinStamp changes whenever what they depend on changes.
	Pins     []string `json:"pins,omitempty"`
	PinStamp string   `json:"pin_stamp,omitempty"`
	Pinning  Pinning  `json:"pinning,omitzero"`
	// RebootingIn is the run that ordered a reboot of the machine, until the machine passes its checks. It counts only while that run is
	// working.
	RebootingIn string `json:"rebooting_in,omitempty"`
	// FailedCheck is when a plain host last failed a health check or didn't answer. That is no open item, because a cluster's own
	// reading of its hosts says how they are. It outdates the older readings, under each of the host's names.
	FailedCheck time.Time `json:"failed_check,omitzero"`
	// Absences contains the periods in which the machine was unreachable. Unhealthy is the last period in which it failed its health checks
	// outside a run, or in which an ALS cluster had a role down. Only a cluster's first machines have these fields, because they serve
	// --tested-on.
	Absences  Absences `json:"absences,omitempty"`
	Unhealthy Spell    `json:"unwell,omitzero"`
	// UnhealthyBefore contains the spells before Unhealthy, and RolesDown the last spell of each role of ALS.
	UnhealthyBefore Absences         `json:"unwell_before,omitempty"`
	RolesDown       map[string]Spell `json:"roles_down,omitempty"`
	// Undone contains the outages that an undo ended.
	Undone Absences `json:"undone,omitempty"`
	// Kept contains the sets of old packages and images that wait on the machine for an undo.
	Kept []KeptSet `json:"kept,omitempty"`
	// Nodes is set only for the core of an ALS cluster.
	Nodes NodeReading `json:"nodes,omitzero"`
}

// NodeReading contains the nodes that kato listed last.
type NodeReading struct {
	Names []string `json:"names"`
	Core  string   `json:"core,omitempty"` // Core is the one among Names that is the core.
}

// Record returns what the machine still needs, as far as a plan has to know. To what runs left open there, it adds a due reboot, services
// that run replaced files, and waiting security updates. A failed service is left out, because it blocks no run.
func (s State) Record() Record {
	r := s.Left
	r.reboot = s.Reboot
	if s.Reboot.Need == Needed {
		r.Open(s.Reboot.item())
	}
	if len(s.Processes.Old) > 0 {
		r.Open(Item{Kind: OldCode, Since: s.Processes.Since, Subjects: s.Processes.Old, Remedy: s.Processes.Remedy})
	}

	if s.Updates.lacksFixes() {
		r.Close(Updates) // What apt reported says more than the note of a run that skipped the machine.
		r.Open(Item{Kind: Updates, Since: cmp.Or(s.Updates.Since, s.Updates.At), Subjects: s.Updates.Packages})
	}

	return r
}

// ModuleUpdates returns the updates of an interpreter's modules, such as Python's, with which a running service hasn't started yet.
// It leaves out those that can no longer be undone, because the old packages are gone.
func (s State) ModuleUpdates() (updates []ModuleUpdate) {
	// Release 1.4.0 stored only the last run for each service, in OldModules.
	for _, unit := range slices.Sorted(maps.Keys(s.OldModules)) {
		updates = append(updates, ModuleUpdate{Unit: unit, Run: s.OldModules[unit]})
	}
	updates = append(updates, s.Modules...)

	lacksOldPackages := func(u ModuleUpdate) bool { return !s.Keeps(u.Run) }
	return slices.DeleteFunc(updates, lacksOldPackages)
}

// clockTolerance is how far ahead of the clock a stored time may be. A later one comes from a clock that was wrong.
const clockTolerance = time.Minute

// IsPlausible reports whether a stored time can be true at the time now.
func IsPlausible(stored, now time.Time) bool { return !stored.After(now.Add(clockTolerance)) }

// IsNewer reports whether a stored time is after began, the start of a reading. A stored time in the future would hide all real readings
// until then, so it doesn't count.
func IsNewer(stored, began, now time.Time) bool {
	return stored.After(began) && IsPlausible(stored, now)
}

// Rebooted records that the machine showed a new boot ID. Its old code is gone, and its installed fixes run now.
func (s *State) Rebooted() {
	s.Reboot = RebootReading{At: s.Reboot.At, Reason: s.Reboot.Reason}
	s.Processes = ProcessReading{}
	s.Left.Fixes = slices.DeleteFunc(slices.Clone(s.Left.Fixes), func(fix Fix) bool { return fix.Installed })
}

// Merge adds what was known of the machine under a former ID, such as an earlier address. For the updates and for the need of a reboot,
// the newer information stays. The former services and nodes count only if none are known yet.
func (s *State) Merge(former State) {
	for _, item := range former.Left.Items {
		s.Left.Open(item)
	}

	for _, set := range former.Kept {
		s.Keep(set)
	}

	s.Left.Baseline = cmp.Or(s.Left.Baseline, former.Left.Baseline)
	if !s.Updates.At.After(former.Updates.At) {
		s.Updates = former.Updates
		s.Left.Fixes = former.Left.Fixes
	}

	if !s.Reboot.At.After(former.Reboot.At) {
		s.Reboot = former.Reboot
		s.Processes = former.Processes
	}

	if len(s.Services.Lasting) == 0 {
		s.Services = former.Services
	}
	if s.Images.At.IsZero() {
		s.Images = former.Images
	}
	if len(s.Nodes.Names) == 0 {
		s.Nodes = former.Nodes
	}
}
