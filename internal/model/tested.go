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

// FlagWithUntestable adds the packages that the other cluster lacks, once they have been offered for as long as a test takes.
const FlagWithUntestable = "with-untestable"

// TestedFlags are the flags of the operations that install software.
var TestedFlags = []Flag{
	{Name: FlagTestedOn, Kind: KindCluster, Label: "Tested on cluster", Help: "install only what runs on a healthy machine of this cluster"},
	{Name: FlagTestedFor, Kind: KindDuration, Label: "Tested for",
		Help: "install only what has worked there for this long by the start, such as 2d or 2 days"},
}

// MaxWitnesses is for how many nodes of a cluster alsbot records since when each version has been running.
const MaxWitnesses = 50

// Witness is what a reading has seen of the software on one node.
type Witness struct {
	Node    string // Node is the name that steps use.
	Release string
	// Runs has all that is installed. The value is false for what waits for a restart or a reboot. Runs is nil if the node wasn't read.
	Runs map[Software]bool
}

// Tested is what another cluster has run for long enough.
type Tested struct {
	On  string        `json:"on"`
	For time.Duration `json:"for,omitempty"`
	// WithUntestable is true if the request has that flag.
	WithUntestable bool `json:"with_untestable,omitempty"`
	// Since is when the last of the planned versions began to run there.
	Since time.Time `json:"since,omitzero"`
	// Unsure has the planned source packages that may not run there yet. They count from their installation.
	Unsure []string `json:"unsure,omitempty"`

	// Known is true if some node of that cluster was read for the request. Otherwise nothing counts as tested.
	Known bool `json:"known"`
	// Hidden is true if some readers of the run may not see that cluster, so that no text may describe its state.
	Hidden bool `json:"hidden,omitempty"`
	// Services names, for each reason that has one, a service that keeps a wanted version untested.
	Services map[Omission]string `json:"services,omitempty"`
	// Roles has the roles that each of that cluster's ALS patches restarts, where kato names them.
	Roles map[string][]string `json:"roles,omitempty"`

	// Suspended is true if a wanted version is suspended. Troubles has what is wrong on that cluster, to compare with a later reading.
	Suspended bool     `json:"-"`
	Troubles  []string `json:"-"`
	// Partial is true if the cluster may have nodes whose software was never read, and Silent if a node couldn't be read now.
	Partial bool `json:"-"`
	Silent  bool `json:"-"`
	// Releases has the cluster's software by the release of its nodes. For patches, the only key is kato's version.
	// It is nil if the plan keeps what an earlier plan has judged.
	Releases map[string]Trials `json:"-"`
	// Offered says for how long the run's own cluster has been offered each version, as Software writes it. Ahead is the time until the run.
	Offered map[string]time.Duration `json:"-"`
	Ahead   time.Duration            `json:"-"`
}

// Trials is the software of a cluster's nodes that have the same release.
type Trials struct {
	Best map[Software]Trial // Best has each version's trial on the node where it stands best.
	Has  map[string]bool    // Has has the names of all that is installed, in any version.
}

// Trial says how a version stands on one node.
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
	Interrupted   Omission = "interrupted" // The version would have passed by now, but a service's fault has set its time back.
	TooNew        Omission = "too-new"
	NewlyOffered  Omission = "newly-offered" // The package needs no test, but its version is too new.
	NeedsUntested Omission = "needs-untested"
	Untested      Omission = "untested" // Release 1.3.0 has stored no closer reason.
)

// These reasons come up after the request.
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

// IsBetter reports whether a version stands better in one trial than in another.
func (t Trial) IsBetter(other Trial) bool {
	switch {
	case t.Why != "" && other.Why != "" && t.Suspended != other.Suspended:
		return t.Suspended
	case t.Why == other.Why:
		return t.Since.Before(other.Since)
	case t.Why == "" || other.Why == "":
		return t.Why == ""
	}
	return slices.Index(OmissionsOfTests, t.Why) > slices.Index(OmissionsOfTests, other.Why)
}

// Trial returns how a version stands on a release.
func (t *Tested) Trial(release string, one Software) Trial {
	trials := t.Releases[release]
	trial, isThere := trials.Best[one]
	switch {
	case isThere:
		return trial
	case t.Silent:
		return Trial{Why: Unread}
	case !t.Partial && !trials.Has[one.Name] && one.Version != "":
		return Trial{Why: Lacking}
	}

	return Trial{Why: NotThere}
}

// kernelVersion matches the name of a kernel's package up to the end of the version in it.
var kernelVersion = regexp.MustCompile(`^((?:linux|proxmox|pve)-(?:.*?-)?)\d+\.\d[^-]*(?:-\d[^-]*)?`)

// Has reports whether a node of any release is known to have a package. Each kernel has a new name, so its earlier names count too.
func (t *Tested) Has(name string) bool {
	flavour := kernelVersion.ReplaceAllString(name, "$1")
	for _, trials := range t.Releases {
		if trials.Has[name] {
			return true
		}
		if flavour == name {
			continue
		}

		for other, isInstalled := range trials.Has {
			if isInstalled && kernelVersion.ReplaceAllString(other, "$1") == flavour {
				return true
			}
		}
	}

	return false
}

// IsWaived reports whether a package needs no test, because the request says so and the other cluster surely lacks it.
func (t *Tested) IsWaived(name string) bool {
	return t.WithUntestable && t.Known && !t.Silent && !t.Partial && !t.Has(name)
}

// HasBeenOffered reports whether a version that is offered now will have been so for the time of a test when the run starts.
func (t *Tested) HasBeenOffered(one Software) bool { return t.Offered[one.String()]+t.Ahead >= t.For }

// Explain returns why a version hasn't passed, or "" if it has. It remembers the service that is to blame, for the run's texts.
func (t *Tested) Explain(release string, one Software) Omission {
	trial := t.Trial(release, one)
	t.Suspended = t.Suspended || trial.Suspended
	if !t.Hidden && trial.Service != "" && t.Services[trial.Why] != trial.Service {
		services := map[Omission]string{} // The run's earlier plan shares the map.
		maps.Copy(services, t.Services)
		services[trial.Why] = trial.Service
		t.Services = services
	}
	return trial.Why
}

// Blocker says what a request with suspended versions waits for.
func (t *Tested) Blocker() string {
	switch service := printed.Printable(t.Services[Broken], 60); {
	case t.Hidden:
		return "alsbot can't confirm the tests on @" + t.On
	case service != "":
		return service + " is failing on @" + t.On
	}
	return "@" + t.On + " isn't healthy"
}

// Nothing says that no update or patch of a request has passed.
func (t *Tested) Nothing() string {
	switch {
	case !t.Known:
		return "alsbot can't confirm any test on @" + t.On
	case t.For > 0:
		return "none has passed its test of " + t.Time() + " on @" + t.On
	}
	return "none has passed its test on @" + t.On
}

// NoLonger refuses a planned run whose versions or patches no longer count as tested.
func (t *Tested) NoLonger(names []string) error {
	return Refuse(Advise("Find out why, then request it again."), "%s %s no longer tested on @%s", prose.UpToThree(names),
		prose.IsOrAre(len(names)), t.On)
}

// ScheduleOr returns the command that runs the schedule which patches a cluster now. Without such a schedule, it returns install.
func (c Cluster) ScheduleOr(install Typed) Typed {
	if c.PatchedBy == "" {
		return install
	}
	return c.Command("schedule", "run", c.PatchedBy)
}

// Time words how long a test takes.
func (t *Tested) Time() string {
	const day = 24 * time.Hour
	if t.For >= day && t.For%day == 0 {
		return prose.Count(int(t.For/day), "day")
	}
	return prose.Duration(t.For)
}

// Stage is the place of a cluster on the way that packages take from staging to production.
type Stage struct {
	// IsStaging is true if a schedule of another cluster names this one in --tested-on.
	IsStaging bool
	// Test has what runs now on the cluster that this one's schedule names in --tested-on. It is nil without such a schedule.
	Test *Tested
	// Limits has the flags with which that schedule spares hosts or reboots.
	Limits map[string][]string
}
