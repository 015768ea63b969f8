package machine

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/baseline"
)

// Blame is what alsbot knows about the suspect package versions of one victim. A version is written "NAME VERSION".
// An item about ALS patches has the zero Blame, and so has one that release 1.3.0 stored.
// A run's verdict has the first group of fields. From then on, only package failedhost changes a Blame.
type Blame struct {
	// Lost has the services and containers that the victim has lost.
	Lost []string `json:"lost,omitempty"`
	// NeedsStart is true if no undo would bring back what is lost, because nothing but a person starts it.
	NeedsStart bool `json:"needs_start,omitempty"`
	// Owners has the packages that own those services or have failed to install. Loaded has those that the services had loaded.
	Owners []string `json:"owners,omitempty"`
	Loaded []string `json:"loaded,omitempty"`
	// Extensions has the modules and extensions among those. If a site is lost, all of that is about the services behind it, and
	// Servers has the web server's own packages. Release 1.5.0 has stored neither, and has counted the web server's as Owners.
	Extensions []string `json:"extensions,omitempty"`
	Servers    []string `json:"servers,omitempty"`
	// Uses has the same packages by service. Release 1.4.0 has stored neither that, nor Sources.
	Uses map[string][]string `json:"uses,omitempty"`
	// Restarted has the services whose restart may have caused the loss.
	Restarted []string `json:"restarted,omitempty"`
	// OldCode has the versions that the victim had got before the run, and with which those services hadn't started. Such versions
	// get items of their own. Cleared has the run's packages that aren't suspect, because the old code is the likelier cause.
	OldCode []baseline.OldCode `json:"old_code,omitempty"`
	Cleared []string           `json:"cleared,omitempty"`
	// Sources has the source of each package whose source has another name.
	Sources map[string]string `json:"sources,omitempty"`
	// Added has the packages that are new to the victim, and Refused those that dpkg has refused to unpack.
	Added   []string `json:"added,omitempty"`
	Refused []string `json:"refused,omitempty"`
	// Works is true while the victim needs no undo, although its run has failed.
	Works bool `json:"works,omitempty"`
	// From is the earlier run that has installed the versions, if a service has now failed at its first start with them.
	// With Everywhere, their undo is for all hosts of that run.
	From       string `json:"from,omitempty"`
	Everywhere bool   `json:"everywhere,omitempty"`
	// Kept has the packages whose old versions are kept on the victim.
	Kept []string `json:"kept,omitempty"`
	// Others has the victims of the same run and versions that have no item, because there were so many.
	Others []string `json:"others,omitempty"`
	// Installed is true once the victim is known to have got the versions.
	Installed bool `json:"installed,omitempty"`
	// Passed is true if the host hasn't failed, and the versions are suspect only because somebody has undone them.
	Passed bool `json:"passed,omitempty"`

	// Withdrawn has the versions that were undone or downgraded by hand, and WithdrawnAt is when alsbot learned of the last one.
	Withdrawn   []string  `json:"withdrawn,omitempty"`
	WithdrawnAt time.Time `json:"withdrawn_at,omitzero"`
	// Unproven has the versions that are probably innocent, and Retried those with which the victim has failed a second time.
	Unproven []string `json:"unproven,omitempty"`
	Retried  []string `json:"retried,omitempty"`
	// Together is true if the versions went back together with others that this item doesn't have.
	Together bool `json:"together,omitempty"`
	// Replaced has the versions in whose place the victim has newer ones.
	Replaced []string `json:"replaced,omitempty"`

	// Later has the runs that have brought the victim other updates while it was broken, the oldest first. Those aren't suspect,
	// but they may keep it from coming back.
	Later []string `json:"later,omitempty"`

	// FailedUndo is the last undo that hasn't brought the victim back. Tried has the packages that such undos have named.
	// TriedAll is true if a further undo wouldn't get further.
	FailedUndo string   `json:"failed_undo,omitempty"`
	Tried      []string `json:"tried,omitempty"`
	TriedAll   bool     `json:"tried_all,omitempty"`
	// Excluded has what the undos without a person have left out.
	Excluded []Exclusion `json:"spared,omitempty"`
	// AptFailed is true if that undo has failed in apt.
	AptFailed bool `json:"apt_failed,omitempty"`
	// Back has the lost services that an undo has brought back, and Needed the packages whose undo has cost another service.
	Back   []string `json:"back,omitempty"`
	Needed []string `json:"needed,omitempty"`
	// Wider has the packages of the run WiderOf that apt takes back only together.
	Wider   []string `json:"wider,omitempty"`
	WiderOf string   `json:"wider_of,omitempty"`
	// Over is true once the victim is back in service.
	Over bool `json:"over,omitempty"`

	// Silent is true if alsbot couldn't log in when it last read the victim.
	Silent bool `json:"silent,omitempty"`
	// WellSince is since when each reading has found the victim healthy, with the same Starts of the lost services.
	WellSince time.Time `json:"well_since,omitzero"`
	Starts    string    `json:"starts,omitempty"`
	// Accepted is true from an acknowledgement until the victim has been read for it.
	Accepted bool `json:"accepted,omitempty"`
}

// Exclusion is a source package that alsbot doesn't take back without a person, because of one of its packages.
type Exclusion struct {
	Source  string          `json:"source"`
	Package string          `json:"package"`
	Why     ExclusionReason `json:"why"`
	Service string          `json:"service,omitempty"` // Service is set for OwnsService.
}

// ExclusionReason says what is risky about the undo of a package.
type ExclusionReason string

// The reasons.
const (
	KeepsData     ExclusionReason = "database"
	ScriptsDiffer ExclusionReason = "scripts"
	OwnsService   ExclusionReason = "service" // The package owns another service, which works.
)

// PackageOf returns the name in a version.
func PackageOf(version string) string {
	name, _, _ := strings.Cut(version, " ")
	return name
}

// PackagesOf returns the names in some versions.
func PackagesOf(versions []string) (names []string) {
	for _, version := range versions {
		names = append(names, PackageOf(version))
	}
	return names
}

// IsAboutPackages reports whether an item has suspect package versions, and not ALS patches.
func (item Item) IsAboutPackages() bool {
	return item.Kind == Suspect && len(item.Subjects) > 0 && strings.Contains(item.Subjects[0], " ")
}

// IsAboutOldCode reports whether an item's run has only restarted services for its versions, and hasn't installed them.
func (item ClusterItem) IsAboutOldCode() bool { return len(item.Blame.OldCode) > 0 }

// InstalledBy returns the run that has installed an item's versions.
func (item ClusterItem) InstalledBy() string { return cmp.Or(item.Blame.From, item.Run) }

// OnFailedHost returns the suspect versions that the victim still has, as far as alsbot knows.
func (item ClusterItem) OnFailedHost() []string {
	return slices.DeleteFunc(slices.Clone(item.Subjects), func(version string) bool {
		return slices.Contains(item.Blame.Withdrawn, version) || slices.Contains(item.Blame.Replaced, version)
	})
}

// Withdraw notes that a version was taken off the victim because it is bad.
func (item *ClusterItem) Withdraw(version string, now time.Time) {
	if slices.Contains(item.Subjects, version) && !slices.Contains(item.Blame.Withdrawn, version) {
		item.Blame.Withdrawn = append(slices.Clip(item.Blame.Withdrawn), version)
		item.Blame.WithdrawnAt = now
	}
}

// Release ends the suspicion of the versions for which over is true.
func (item *ClusterItem) Release(over func(version string) bool) {
	item.Subjects = slices.DeleteFunc(slices.Clone(item.Subjects), over)
}

// IsOut reports whether a run has left the machine drained, or hasn't finished a change there.
func (r Record) IsOut() bool { return r.Has(Drained) || r.Has(Unfinished) }

// RollbackPlan is the way back for victims that are out of service. Every screen offers its first step, which failedhost.Next returns.
type RollbackPlan struct {
	Cluster string   `json:"cluster"`
	Nodes   []string `json:"nodes"`
	// Run has installed the Versions.
	Run      string   `json:"run"`
	Versions []string `json:"versions,omitempty"`
	// CanUndo is true if the first step is an undo. Packages has the packages that it names, and is empty for all of the run.
	CanUndo  bool     `json:"can_undo,omitempty"`
	Packages []string `json:"packages,omitempty"`
	// Exclusion is set if all that could go back next was left out by the undos without a person. It has the reason for the first.
	Exclusion Exclusion `json:"spare,omitzero"`
	// Service is a lost service whose log can be read, or "".
	Service    string `json:"service,omitempty"`
	FailedUndo string `json:"failed_undo,omitempty"`
	// Silent, Works, AptFailed and Everywhere are those of Blame. Earlier is true if the undo is for the modules of an earlier run.
	Silent     bool `json:"silent,omitempty"`
	Works      bool `json:"works,omitempty"`
	AptFailed  bool `json:"apt_failed,omitempty"`
	Everywhere bool `json:"everywhere,omitempty"`
	Earlier    bool `json:"earlier,omitempty"`
	// Reinstall is true if the first step installs the Packages again, because their undo has cost a service.
	Reinstall bool `json:"reinstall,omitempty"`
	// OldCode is that of Blame. Gone is true once the host has none of those versions, and Corrected has their packages for which it is
	// offered a newer version. Cleared is the run whose own packages they have cleared, or "".
	OldCode   []baseline.OldCode `json:"old_code,omitempty"`
	Gone      bool               `json:"gone,omitempty"`
	Corrected []string           `json:"corrected,omitempty"`
	Cleared   string             `json:"cleared,omitempty"`
}

// ModuleUpdate is an update of modules with which a service hasn't started yet.
type ModuleUpdate struct {
	Unit string `json:"unit"`
	Run  string `json:"run"`
	// Source is the modules' source package. It is "" if any package of the run may have them.
	Source string `json:"source,omitempty"`
}

// KeptSet is a directory on a machine with the packages that a run was to replace.
type KeptSet struct {
	Name string    `json:"name"`
	Run  string    `json:"run"`
	At   time.Time `json:"at"`
}

// Keep notes a set. A later run with the same set takes the place of the earlier one.
func (s *State) Keep(set KeptSet) {
	s.Kept = append(slices.DeleteFunc(slices.Clone(s.Kept), func(old KeptSet) bool { return old.Name == set.Name }), set)
}
