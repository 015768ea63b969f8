package model

import (
	"maps"
	"regexp"
	"slices"
	"time"

	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// These flags keep only the updates or patches that have been running on another cluster.
const (
	FlagTestedOn  = "tested-on"
	FlagTestedFor = "tested-for"
)

// FlagWithUntestable adds the packages that the other cluster lacks, once their updates have been on offer for as long as a test takes.
const FlagWithUntestable = "with-untestable"

// TestedFlags are the flags of the operations that install software.
var TestedFlags = []Flag{
	{Name: FlagTestedOn, Kind: KindCluster, Label: "Tested on cluster", Help: "install only what runs on a healthy machine of this cluster"},
	{Name: FlagTestedFor, Kind: KindDuration, Label: "Tested for",
		Help: "install only what has worked there for this long by the start, such as 2d or 2 days"},
}

// MaxWitnesses limits the nodes of a cluster for which alsbot records since when each version has been running.
const MaxWitnesses = 50

// Witness is what a reading found of the software on one node.
type Witness struct {
	Node    string // Node is the name that steps use.
	Release string
	// Runs contains all software that is installed. The value is false for software that waits for a restart or a reboot.
	// Runs is nil if the node wasn't read.
	Runs map[Software]bool
}

// Tested says which versions have run for long enough on the test cluster, which is the cluster that --tested-on names.
type Tested struct {
	On  string        `json:"on"`
	For time.Duration `json:"for,omitempty"`
	// WithUntestable is true if the request has that flag.
	WithUntestable bool `json:"with_untestable,omitempty"`
	// Since is when the last of the planned versions began to run there.
	Since time.Time `json:"since,omitzero"`
	// Unsure contains the planned source packages that may not run there yet. Their test time counts from their installation.
	Unsure []string `json:"unsure,omitempty"`

	// Known is true if some node of the test cluster was read for the request. Otherwise nothing counts as tested.
	Known bool `json:"known"`
	// Hidden is true if some readers of the run may not see the test cluster, so that no text may describe its state.
	Hidden bool `json:"hidden,omitempty"`
	// Services names, by reason, a service that keeps a requested version untested. Not every reason has such a service.
	Services map[Omission]string `json:"services,omitempty"`
	// Roles contains the roles that each ALS patch of the test cluster restarts, where kato names them.
	Roles map[string][]string `json:"roles,omitempty"`

	// Suspended is true if the Trial of a requested version is suspended. Troubles contains what is wrong on the test cluster, to
	// compare with a later reading.
	Suspended bool     `json:"-"`
	Troubles  []string `json:"-"`
	// Partial is true if the test cluster may have nodes whose software was never read, and Silent if a node couldn't be read now.
	Partial bool `json:"-"`
	Silent  bool `json:"-"`
	// Releases contains the test cluster's software by the release of its nodes. For patches, the only key is kato's version.
	// It is nil if the plan keeps the decisions of an earlier plan.
	Releases map[string]Trials `json:"-"`
	// Offered says for how long each version has been on offer to the run's own cluster, by Software.String.
	// Ahead is the time until the run starts.
	Offered map[string]time.Duration `json:"-"`
	Ahead   time.Duration            `json:"-"`
}

// Trials is the software of a cluster's nodes that have the same release.
type Trials struct {
	Best map[Software]Trial // each version's best trial on any of the nodes
	Has  map[string]bool    // the names of all that is installed, in any version
}

// Trial is the state of a version's test on one node.
type Trial struct {
	Node  string
	Since time.Time
	// Why is empty if the version has passed. Service names the failed service, if that is the reason.
	Why     Omission
	Service string
	// Suspended is true if the node is broken, and the version would pass if the node were repaired now.
	Suspended bool
}

// Omission is the reason for which a run leaves an update or a patch out. The values are stored in plans.
type Omission string

// These reasons are about the test. They are in the order in which a version comes closer to passing.
const (
	Lacking       Omission = "lacking" // The other cluster doesn't have the package, so it will never test it.
	NotThere      Omission = "not-there"
	Unread        Omission = "staging-unread"
	Harmful       Omission = "harmful" // The version is suspect there, so no command is offered for it.
	Broken        Omission = "broken"
	NotRunning    Omission = "not-running"
	Interrupted   Omission = "interrupted" // The version would have passed by now, but a service's fault set its time back.
	TooNew        Omission = "too-new"
	NewlyOffered  Omission = "newly-offered" // The package needs no test, but its version is too new.
	NeedsUntested Omission = "needs-untested"
	Untested      Omission = "untested" // Release 1.3.0 stored no more specific reason.
)

// These reasons arise after the request was made.
const (
	Gone         Omission = "gone"
	NotMissing   Omission = "not-missing"
	NeedsDropped Omission = "needs-dropped"
	KeptBack     Omission = "kept-back"
	Unapproved   Omission = "unapproved"
)

// OmissionsOfTests lists the reasons about the test, in the order of their declaration.
var OmissionsOfTests = []Omission{Lacking, NotThere, Unread, Harmful, Broken, NotRunning, Interrupted, TooNew, NewlyOffered,
	NeedsUntested, Untested}

// IsBetter reports whether a version is closer to counting as tested in t than in other. A trial is the version's test on one node of
// the staging cluster. A passed trial is the best. Next comes a suspended one, which would pass if its broken node were repaired.
// After that, the reason that is later in OmissionsOfTests is better. With the same reason, the older trial is better.
func (t Trial) IsBetter(other Trial) bool {
	// Why is the reason why the version hasn't passed.
	hasPassed, otherHasPassed := t.Why == "", other.Why == ""
	switch {
	case hasPassed != otherHasPassed:
		return hasPassed
	case !hasPassed && t.Suspended != other.Suspended:
		return t.Suspended
	case t.Why == other.Why:
		return t.Since.Before(other.Since)
	}
	return slices.Index(OmissionsOfTests, t.Why) > slices.Index(OmissionsOfTests, other.Why)
}

// Trial returns how far a version's test has come on the cluster that --tested-on names. Only nodes with this release count, such as
// "Debian 12", and the node with the best result decides. If none of them has the version, the result contains only the reason.
func (t *Tested) Trial(release string, software Software) Trial {
	trials := t.Releases[release]
	if trial, ok := trials.Best[software]; ok {
		return trial
	}
	if t.Silent { // The node that couldn't be read may have the version.
		return Trial{Why: Unread}
	}

	isPackage := software.Version != "" // A patch has no version.
	// Partial means that the software of some node may never have been read.
	isSurelyAbsent := !t.Partial && !trials.Has[software.Name]
	if isPackage && isSurelyAbsent {
		// The cluster doesn't use the package, so it will never test it.
		return Trial{Why: Lacking}
	}
	// The cluster may still get this version.
	return Trial{Why: NotThere}
}

// kernelVersion matches the name of a kernel's package up to the end of the version in it.
var kernelVersion = regexp.MustCompile(`^((?:linux|proxmox|pve)-(?:.*?-)?)\d+\.\d[^-]*(?:-\d[^-]*)?`)

// Has reports whether any node of the cluster that --tested-on names is known to have a package. Each kernel version has a new package
// name, so for a kernel's package any other version of the same flavor counts too.
func (t *Tested) Has(name string) bool {
	// This removes the version from the name of a kernel's package, and leaves other names as they are.
	flavor := kernelVersion.ReplaceAllString(name, "$1")
	isKernel := flavor != name
	for _, trials := range t.Releases {
		if trials.Has[name] {
			return true
		}
		if !isKernel {
			continue
		}

		for other, isInstalled := range trials.Has {
			if isInstalled && kernelVersion.ReplaceAllString(other, "$1") == flavor {
				return true
			}
		}
	}

	return false
}

// IsWaived reports whether a package needs no test, because the request has --with-untestable and the test cluster surely lacks the
// package.
func (t *Tested) IsWaived(name string) bool {
	wasFullyRead := t.Known && !t.Silent && !t.Partial
	return t.WithUntestable && wasFullyRead && !t.Has(name)
}

// HasBeenOffered reports whether, when the run starts, a version will have been on offer for as long as a test takes.
func (t *Tested) HasBeenOffered(software Software) bool {
	offeredAtStart := t.Offered[software.String()] + t.Ahead
	return offeredAtStart >= t.For
}

// Explain returns why a version doesn't count as tested on the cluster that --tested-on names, or "" if it does. It also records two
// things in t for the run's messages: whether only a broken node keeps the version from passing (Suspended), and which service failed.
func (t *Tested) Explain(release string, software Software) Omission {
	trial := t.Trial(release, software)
	t.Suspended = t.Suspended || trial.Suspended

	blamesNewService := trial.Service != "" && t.Services[trial.Why] != trial.Service
	// Hidden means that some readers of the run may not see the test cluster, so its services must not be named.
	if blamesNewService && !t.Hidden {
		services := map[Omission]string{} // The map is copied, because the run's earlier plan shares it.
		maps.Copy(services, t.Services)
		services[trial.Why] = trial.Service
		t.Services = services
	}
	return trial.Why
}

// Blocker says, as a clause, what is wrong on the test cluster, such as "nginx is failing on @staging". It is for a request whose
// versions would count as tested if that cluster were repaired.
func (t *Tested) Blocker() string {
	const maxServiceBytes = 60

	service := printed.Printable(t.Services[Broken], maxServiceBytes)
	switch {
	case t.Hidden: // Some readers may not see the test cluster, so the text must not describe its state.
		return "alsbot can't confirm the tests on @" + t.On
	case service != "":
		return service + " is failing on @" + t.On
	}
	return "@" + t.On + " isn't healthy"
}

// Nothing returns the reason why a plan has nothing to do, if none of its updates or patches counts as tested. t.On is the cluster
// that --tested-on names, and t.For is how long a version must have run there.
func (t *Tested) Nothing() string {
	switch {
	case !t.Known: // No node of that cluster could be read.
		return "alsbot can't confirm any test on @" + t.On
	case t.For > 0:
		return "none has passed its test of " + t.Time() + " on @" + t.On
	}
	return "none has passed its test on @" + t.On
}

// NoLonger returns the refusal of a planned run whose versions or patches with these names no longer count as tested.
func (t *Tested) NoLonger(names []string) error {
	return Refuse(Advise("Find out why, then request it again."), "%s %s no longer tested on @%s", prose.UpToThree(names),
		prose.IsOrAre(len(names)), t.On)
}

// ScheduleOr returns the command that starts the cluster's patch schedule at once. Without such a schedule, it returns install.
func (c Cluster) ScheduleOr(install Typed) Typed {
	if c.PatchedBy == "" {
		return install
	}
	return c.Command("schedule", "run", c.PatchedBy)
}

// Time describes how long a test takes, in days if that is a whole number of days.
func (t *Tested) Time() string {
	const day = 24 * time.Hour
	if t.For >= day && t.For%day == 0 {
		return prose.Count(int(t.For/day), "day")
	}
	return prose.Duration(t.For)
}

// Stage is the place of a cluster on the route that packages take from staging to production.
type Stage struct {
	// IsStaging is true if a schedule of another cluster names this one in --tested-on.
	IsStaging bool
	// Test says what runs now on the cluster that this cluster's schedule names in --tested-on. It is nil without such a schedule.
	Test *Tested
	// Limits contains the flags with which that schedule excludes hosts or reboots.
	Limits map[string][]string
}
