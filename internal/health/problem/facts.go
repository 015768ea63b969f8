package problem

import (
	"time"

	"alsbot/internal/health/forecast"
	"alsbot/internal/health/series"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/coverage"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/records/copystore"
	"alsbot/internal/records/problemstore"
)

// Facts is what alsbot knows of a cluster. The times in its texts are in the zone of Now.
type Facts struct {
	Cluster string
	Hosts   []string // Hosts is empty for ALS.
	Now     time.Time

	Contact Contact
	// Lost contains the runs whose outcome is unknown, and Unresponsive is a run whose node doesn't answer.
	Lost         []Run
	Unresponsive Run
	Roles        *model.RoleCount
	Items        openitem.List
	// Rollback is set if an update broke a host.
	Rollback   *machine.RollbackPlan
	OldCode    []model.OldCode
	Unreviewed []Review
	// Freeze describes the freeze that is in effect, or is "". During a freeze, IsFrozenOut is set,
	// and reports whether the freeze refuses a command.
	Freeze      string
	IsFrozenOut func(model.Typed) bool
	// Broken contains one entry for each schedule that doesn't run because of a mistake.
	Broken []Mistake
	// Maintenance is true if maintenance mode was on at the last reading.
	Maintenance bool
	// MaintenanceLeft and AbandonedNode are what the hourly probes found.
	MaintenanceLeft, AbandonedNode problemstore.Finding
	Backups                        Backups
	Patches                        *model.PatchCount
	OS                             OS
	// Late is the fix that has waited beyond os.max_age, if any.
	Late *Words

	CheckResults []machine.CheckResult
	// Sites contains the web sites of each host.
	Sites map[string]baseline.Sites
	// OwnHost is the host on which alsbot runs, or "".
	OwnHost  string
	Forecast *forecast.Forecast
	Unrated  []forecast.Vendor
	// Images is nil for a cluster without Compose stacks.
	Images   *forecast.Images
	Coverage coverage.Cluster
	Stored   problemstore.Backups
	// Losses contains the data that the last backups of the hosts no longer found.
	Losses []series.Loss
	// SupportEnds contains the release of each host, with the end of its updates.
	SupportEnds map[string]Release
	// Patched contains the time at which alsbot last patched each host.
	Patched map[string]time.Time
	// Unchecked contains the hosts that no check has covered yet.
	Unchecked []string
	// Unknowns contains a clause for each thing that is unknown, and Check is the command that reads those things.
	// IsAtWork is true if a run in progress is the only reason why they are unknown.
	Unknowns                 []string
	Check                    model.Typed
	IsAtWork, UpdatesUnknown bool

	AlertHistory
}

// AlertHistory contains the mutes of a cluster, and the time of the first alert about each subject. Both maps have subjects as keys.
type AlertHistory struct {
	Mutes         map[string]problemstore.Mute
	FirstNotified map[string]time.Time
}

// Run is a run with the time at which it became a problem.
type Run struct {
	ID    string
	Since time.Time
}

// Contact says why a cluster is unreachable. It is the zero value for one that isn't.
type Contact struct {
	// Clause says since when and why, Headline says only since when, and Detail contains sentences about the cause.
	Clause, Headline, Detail string
	Since                    time.Time
	// Fix is set if the cause is a key or a setting.
	Fix string
}

// Mistake is what keeps a schedule from running.
type Mistake struct {
	Schedule, Text string
}

// Review is a run that started without an approval.
type Review struct {
	ID, By, Command string
	// IsOwn is true if the requester may review the run.
	IsOwn bool
}

// Backups contains the facts about a cluster's backups.
type Backups struct {
	series.Overview
	// Take is the command that backs the cluster up, and Places is the number of locations for copies.
	Take   model.Typed
	Places int
	// IsUndecided is true if the config doesn't say whether to encrypt the copies.
	IsUndecided bool
	// Former is set if only a former core has a good backup.
	Former *backups.Archive
	// IsFirstDay is true while a new cluster may be without a backup.
	IsFirstDay bool
	// Size and Duration are clauses about an unusual export. Damage contains a clause for each file that a reading found wrong.
	Size, Duration string
	Damage         []string
	// Running is the run that is backing the cluster up, or "".
	Running string
	// Vanished contains the last losses of copies, by location.
	Vanished map[string]copystore.Episode
}

// OS contains the facts about the operating system of plain hosts.
type OS struct {
	// Items contains the reboots and the security updates that the hosts need.
	Items openitem.List
	// Unsupported names the hosts whose release is no longer supported, and Held those on which security updates are held back.
	Unsupported, Held []string
}

// Release is the release of an operating system, with the first day without updates.
type Release struct {
	Name string
	End  time.Time
}

// IsHosts reports whether the cluster consists of plain hosts.
func (f Facts) IsHosts() bool { return len(f.Hosts) > 0 }
