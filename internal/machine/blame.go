package machine

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/baseline"
)

// Blame is what alsbot knows about the suspect package versions of one failed host. A version is written "NAME VERSION".
// An item about ALS patches has the zero Blame, and so has an item that release 1.3.0 stored.
// A run's verdict sets the first group of fields. From then on, only package failedhost changes a Blame.
type Blame struct {
	// Lost contains the services and containers that the host lost.
	Lost []string `json:"lost,omitempty"`
	// NeedsStart is true if no undo would bring back what is lost, because only a person can start it.
	NeedsStart bool `json:"needs_start,omitempty"`
	// Owners contains the packages that own the lost services or that failed to install. Loaded contains the packages that the lost
	// services had loaded.
	Owners []string `json:"owners,omitempty"`
	Loaded []string `json:"loaded,omitempty"`
	// Extensions contains the modules and extensions among Loaded. If a site is lost, these three fields are about the services behind the
	// site, and Servers contains the web server's own packages. Release 1.5.0 stored neither Extensions nor Servers, and counted the web
	// server's packages as Owners.
	Extensions []string `json:"extensions,omitempty"`
	Servers    []string `json:"servers,omitempty"`
	// Uses contains the same packages by lost service. Release 1.4.0 stored neither Uses nor Sources.
	Uses map[string][]string `json:"uses,omitempty"`
	// Restarted contains the services whose restart may have caused the loss.
	Restarted []string `json:"restarted,omitempty"`
	// OldCode contains the versions that the host got before the run, and with which the restarted services had never started. Such
	// versions get items of their own. Cleared contains the run's packages that aren't suspect, because the old code is the likelier cause.
	OldCode []baseline.OldCode `json:"old_code,omitempty"`
	Cleared []string           `json:"cleared,omitempty"`
	// Sources contains the source of each package whose source has another name.
	Sources map[string]string `json:"sources,omitempty"`
	// Added contains the packages that are new to the host, and Refused those that dpkg refused to unpack.
	Added   []string `json:"added,omitempty"`
	Refused []string `json:"refused,omitempty"`
	// Works is true while the host needs no undo, although its run failed.
	Works bool `json:"works,omitempty"`
	// From is the earlier run that installed the versions, if a service now failed at its first start with them.
	// If Everywhere is true, the undo of the versions is for all hosts of that run.
	From       string `json:"from,omitempty"`
	Everywhere bool   `json:"everywhere,omitempty"`
	// Kept contains the packages whose old versions are kept on the host.
	Kept []string `json:"kept,omitempty"`
	// Others contains the hosts that failed with the same run and versions, and that have no item because there were so many.
	Others []string `json:"others,omitempty"`
	// Installed is true once the host is known to have received the versions.
	Installed bool `json:"installed,omitempty"`
	// Passed is true if the host didn't fail, and the versions are suspect only because somebody undid them.
	Passed bool `json:"passed,omitempty"`

	// Withdrawn contains the versions that were undone or downgraded by hand, and WithdrawnAt is when alsbot learned of the last one.
	Withdrawn   []string  `json:"withdrawn,omitempty"`
	WithdrawnAt time.Time `json:"withdrawn_at,omitzero"`
	// Unproven contains the versions that are probably innocent, and Retried those with which the host failed a second time.
	Unproven []string `json:"unproven,omitempty"`
	Retried  []string `json:"retried,omitempty"`
	// Together is true if the versions went back together with others that this item doesn't contain.
	Together bool `json:"together,omitempty"`
	// Replaced contains the versions in whose place the host now has newer ones.
	Replaced []string `json:"replaced,omitempty"`

	// Later contains the runs that brought the host other updates while it was broken, the oldest first. Those updates aren't suspect,
	// but they may keep the host from coming back.
	Later []string `json:"later,omitempty"`

	// FailedUndo is the last undo that didn't bring the host back. Tried contains the packages that such undos named.
	// TriedAll is true if a further undo wouldn't get further.
	FailedUndo string   `json:"failed_undo,omitempty"`
	Tried      []string `json:"tried,omitempty"`
	TriedAll   bool     `json:"tried_all,omitempty"`
	// Excluded contains what the automatic undos left out.
	Excluded []Exclusion `json:"spared,omitempty"`
	// AptFailed is true if FailedUndo failed in apt.
	AptFailed bool `json:"apt_failed,omitempty"`
	// Back contains the lost services that an undo brought back, and Needed the packages whose undo cost another service.
	Back   []string `json:"back,omitempty"`
	Needed []string `json:"needed,omitempty"`
	// Wider contains the packages of the run WiderOf that apt takes back only together.
	Wider   []string `json:"wider,omitempty"`
	WiderOf string   `json:"wider_of,omitempty"`
	// Over is true once the host is back in service.
	Over bool `json:"over,omitempty"`

	// Silent is true if alsbot couldn't log in when it last read the host.
	Silent bool `json:"silent,omitempty"`
	// WellSince is the time since which each reading found the host healthy. Starts identifies the starts of the lost services in
	// that period, which begins anew if Starts changes.
	WellSince time.Time `json:"well_since,omitzero"`
	Starts    string    `json:"starts,omitempty"`
	// Accepted is true from a person's acknowledgement until the host was read because of that acknowledgement.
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

// The reasons for an exclusion.
const (
	KeepsData     ExclusionReason = "database"
	ScriptsDiffer ExclusionReason = "scripts"
	OwnsService   ExclusionReason = "service" // The package owns another service, which works.
)

// PackageOf returns the package's name in a version that is written "NAME VERSION".
func PackageOf(version string) string {
	name, _, _ := strings.Cut(version, " ")
	return name
}

// PackagesOf returns the package's name in each version that is written "NAME VERSION".
func PackagesOf(versions []string) (names []string) {
	for _, version := range versions {
		names = append(names, PackageOf(version))
	}
	return names
}

// IsAboutPackages reports whether an item is about suspect package versions, and not about ALS patches. Only the subjects of the former
// contain a space, between name and version.
func (item Item) IsAboutPackages() bool {
	return item.Kind == Suspect && len(item.Subjects) > 0 && strings.Contains(item.Subjects[0], " ")
}

// IsAboutOldCode reports whether an item's run only restarted services with the suspect versions, and didn't install these versions.
func (item ClusterItem) IsAboutOldCode() bool { return len(item.Blame.OldCode) > 0 }

// InstalledBy returns the run that installed an item's versions.
func (item ClusterItem) InstalledBy() string { return cmp.Or(item.Blame.From, item.Run) }

// OnFailedHost returns the package versions with which a host failed (the item's Subjects), and that the host still has, as far as
// alsbot knows. The others were undone, or replaced by newer ones.
func (item ClusterItem) OnFailedHost() []string {
	hasLeftHost := func(version string) bool {
		return slices.Contains(item.Blame.Withdrawn, version) || slices.Contains(item.Blame.Replaced, version)
	}
	return slices.DeleteFunc(slices.Clone(item.Subjects), hasLeftHost)
}

// Withdraw notes that one of the item's suspect versions was taken off the failed host because it is bad.
func (item *ClusterItem) Withdraw(version string, now time.Time) {
	if slices.Contains(item.Subjects, version) && !slices.Contains(item.Blame.Withdrawn, version) {
		item.Blame.Withdrawn = append(slices.Clip(item.Blame.Withdrawn), version)
		item.Blame.WithdrawnAt = now
	}
}

// Release ends the suspicion of the versions for which isOver is true.
func (item *ClusterItem) Release(isOver func(version string) bool) {
	item.Subjects = slices.DeleteFunc(slices.Clone(item.Subjects), isOver)
}

// IsOut reports whether a run left the machine drained, or didn't finish a change there.
func (r Record) IsOut() bool { return r.Has(Drained) || r.Has(Unfinished) }

// RollbackPlan says how to bring failed hosts that are out of service back. Every screen offers its first step, which failedhost.Next
// returns.
type RollbackPlan struct {
	Cluster string   `json:"cluster"`
	Nodes   []string `json:"nodes"`
	// Run is the run that installed the Versions.
	Run      string   `json:"run"`
	Versions []string `json:"versions,omitempty"`
	// CanUndo is true if the first step is an undo. Packages contains the packages that the undo names, and is empty for the whole run.
	CanUndo  bool     `json:"can_undo,omitempty"`
	Packages []string `json:"packages,omitempty"`
	// Exclusion is set if the automatic undos left out everything that could go back next. It contains the reason for the first source.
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
	// Reinstall is true if the first step installs the Packages again, because their undo cost a service.
	Reinstall bool `json:"reinstall,omitempty"`
	// OldCode is that of Blame. Gone is true once the host has none of those versions, and Corrected contains their packages for which
	// the host is offered a newer version. Cleared is the run whose own packages aren't suspect because of the old code, or "".
	OldCode   []baseline.OldCode `json:"old_code,omitempty"`
	Gone      bool               `json:"gone,omitempty"`
	Corrected []string           `json:"corrected,omitempty"`
	Cleared   string             `json:"cleared,omitempty"`
}

// ModuleUpdate is an update of modules with which a service hasn't started yet.
type ModuleUpdate struct {
	Unit string `json:"unit"`
	Run  string `json:"run"`
	// Source is the modules' source package. It is "" if any package of the run may contain the modules.
	Source string `json:"source,omitempty"`
}

// KeptSet is a directory on a machine that keeps, for an undo, the old packages which a run was to replace.
type KeptSet struct {
	Name string    `json:"name"`
	Run  string    `json:"run"`
	At   time.Time `json:"at"`
	// IsOfImages is true for the images that a run of `stacks update` or `stacks undo` has tagged.
	IsOfImages bool `json:"is_of_images,omitempty"`
}

// Keep records a kept set on the machine. It replaces an earlier run's set of the same name.
func (s *State) Keep(set KeptSet) {
	others := slices.DeleteFunc(slices.Clone(s.Kept), func(old KeptSet) bool { return old.Name == set.Name })
	s.Kept = append(others, set)
}
