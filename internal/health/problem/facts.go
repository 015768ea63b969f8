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

// Facts is what alsbot knows of a cluster. Texts have their times in the zone of Now.
type Facts struct {
	Cluster string
	Hosts   []string // Hosts is empty for ALS.
	Now     time.Time

	Contact Contact
	// Lost has the runs whose outcome is unknown, and Unresponsive is a run whose node doesn't answer.
	Lost         []Run
	Unresponsive Run
	Roles        *model.RoleCount
	Items        openitem.List
	// Rollback is set if an update has broken a host.
	Rollback   *machine.RollbackPlan
	OldCode    []model.OldCode
	Unreviewed []Review
	// Freeze describes the freeze that holds, if any. IsFrozenOut is set then, and reports whether a freeze refuses a command.
	Freeze      string
	IsFrozenOut func(model.Typed) bool
	// Broken has the schedules that don't run because of a mistake, with one entry for each.
	Broken []Mistake
	// Maintenance is true if the last reading has found that mode on.
	Maintenance bool
	// MaintenanceLeft and AbandonedNode are what the hourly probes have found.
	MaintenanceLeft, AbandonedNode problemstore.Finding
	Backups                        Backups
	Patches                        *model.PatchCount
	OS                             OS
	// Late is the fix that has waited beyond os.max_age, if any.
	Late *Words

	CheckResults []machine.CheckResult
	// Sites has the sites of each host.
	Sites map[string]baseline.Sites
	// OwnHost is the host on which alsbot runs, or "".
	OwnHost  string
	Forecast *forecast.Forecast
	Unrated  []forecast.Vendor
	Coverage coverage.Cluster
	Stored   problemstore.Backups
	// Losses has the data that the last backups of the hosts haven't found.
	Losses []series.Loss
	// SupportEnds has the last day of updates for the release of each host.
	SupportEnds map[string]Release
	// Patched has when alsbot last patched each host.
	Patched map[string]time.Time
	// Unchecked has the hosts that no check has covered yet.
	Unchecked []string
	// Unknowns says what is unknown. Check is the command that reads it, and IsAtWork is true if only a run's work is the reason.
	Unknowns                 []string
	Check                    model.Typed
	IsAtWork, UpdatesUnknown bool

	AlertHistory
}

// AlertHistory is what people have muted on a cluster, and since when each subject has had an alert.
type AlertHistory struct {
	Mutes         map[string]problemstore.Mute
	FirstNotified map[string]time.Time
}

// Run is a run with the time at which it has become a problem.
type Run struct {
	ID    string
	Since time.Time
}

// Contact says why a cluster is unreachable. It is the zero value for one that isn't.
type Contact struct {
	// Clause says since when and why, Headline only since when, and Detail has sentences about the cause.
	Clause, Headline, Detail string
	Since                    time.Time
	// Fix is set if the cause is a key or a setting.
	Fix string
}

// Mistake is what keeps a schedule from running.
type Mistake struct {
	Schedule, Text string
}

// Review is a run that has started without an approval.
type Review struct {
	ID, By, Command string
	// IsOwn is true if the requester may review it.
	IsOwn bool
}

// Backups has the facts about a cluster's backups.
type Backups struct {
	series.Overview
	// Take is the command that backs the cluster up, and Places the number of locations for copies.
	Take   model.Typed
	Places int
	// IsUndecided is true if the config hasn't chosen whether to encrypt the copies.
	IsUndecided bool
	// Former is set if only a former core has a good backup.
	Former *backups.Archive
	// IsFirstDay is true while a new cluster may be without a backup.
	IsFirstDay bool
	// Size and Duration are clauses about an unusual export, and Damage has one for each file that a reading has found wrong.
	Size, Duration string
	Damage         []string
	// Running is the run that is backing the cluster up, or "".
	Running string
	// Vanished has the last losses of copies, by location.
	Vanished map[string]copystore.Episode
}

// OS has the facts about the operating system of plain hosts.
type OS struct {
	// Items has the reboots and the security updates that the hosts need.
	Items openitem.List
	// Unsupported and Held name hosts.
	Unsupported, Held []string
}

// Release is the release of an operating system, with the first day without updates.
type Release struct {
	Name string
	End  time.Time
}

// IsHosts reports whether the cluster consists of plain hosts.
func (f Facts) IsHosts() bool { return len(f.Hosts) > 0 }
