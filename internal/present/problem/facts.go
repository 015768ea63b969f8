package problem

import (
	"slices"
	"time"

	"alsbot/backups"
	"alsbot/internal/machine"
	"alsbot/internal/machine/coverage"
	"alsbot/internal/model"
	"alsbot/internal/planning/openitem"
	"alsbot/internal/present/outlook"
	"alsbot/internal/present/series"
	"alsbot/internal/records/problemstore"
)

// Facts is what alsbot knows of a cluster. Texts have their times in the zone of Now.
type Facts struct {
	Cluster string
	Hosts   []string // Hosts is empty for ALS.
	Now     time.Time

	Contact Contact
	// Lost has the runs whose outcome is unknown, and Unheard is a run whose node doesn't answer.
	Lost    []string
	Unheard string
	Roles   *model.RoleCount
	Items   openitem.List
	// Way is set if an update has broken a host.
	Way        *machine.Way
	OldCode    []model.OldCode
	Unreviewed []Review
	// Freeze describes the freeze that holds, if any. AreBackupsFrozen is true if a freeze stops the backups too.
	Freeze           string
	AreBackupsFrozen bool
	// Broken has the schedules that don't run because of a mistake, with one entry for each.
	Broken []Mistake
	// Maintenance is true if the last reading has found that mode on.
	Maintenance bool
	// Watched has what the hourly watch has found. Only a kind that the other facts lack is added.
	Watched []Problem
	Backups Backups
	Patches *model.PatchCount
	OS      OS
	// Late is the fix that has waited beyond os.max_age, if any.
	Late *Words

	// People has the further facts, and is the zero value for monitoring.
	People
}

// People has the facts that only the screens of people get.
type People struct {
	Sightings []machine.Sighting
	Outlook   *outlook.Outlook
	Unrated   []outlook.Vendor
	Coverage  coverage.Cluster
	Stored    problemstore.Backups
	// Losses has the data that the last backups of the hosts haven't found.
	Losses []series.Loss
	// SupportEnds has the last day of updates for the release of each host.
	SupportEnds map[string]Release
	// Patched has when alsbot last patched each host.
	Patched map[string]time.Time
	// Unchecked has the hosts that no check has covered yet.
	Unchecked []string
	// Doubts says what is unknown. Check is the command that reads it, and IsAtWork is true if only a run's work is the reason.
	Doubts                  []string
	Check                   model.Typed
	IsAtWork, DoubtsUpdates bool
	// Mutes has until when each subject is muted, and FirstTold since when each has had an alert.
	Mutes, FirstTold map[string]time.Time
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
	series.Standing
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
}

// OS has the facts about the operating system of plain hosts.
type OS struct {
	// Items has the reboots and the security updates that the hosts need.
	Items openitem.List
	// Unsupported and Held name hosts, and Unsorted names for monitoring the archives whose updates may be security updates.
	Unsupported, Held, Unsorted []string
}

// Release is the release of an operating system, with the first day without updates.
type Release struct {
	Name string
	End  time.Time
}

// IsHosts reports whether the cluster consists of plain hosts.
func (f Facts) IsHosts() bool { return len(f.Hosts) > 0 }

const subjectOfContact = wholeCluster + ":contact"

// ContactMutedUntil returns until when it is known that the whole cluster is unreachable. The mutes of all its hosts do too.
func (f Facts) ContactMutedUntil() time.Time {
	if until := f.Mutes[subjectOfContact]; !until.IsZero() || !f.IsHosts() {
		return until
	}
	return f.Mutes[slices.MinFunc(f.Hosts, func(a, b string) int { return f.Mutes[a].Compare(f.Mutes[b]) })]
}

// KnownAway returns the muted hosts that don't answer.
func (p People) KnownAway() (hosts []string) {
	for _, s := range p.Sightings {
		if s.What == machine.Silent && !p.Mutes[s.Host].IsZero() {
			hosts = append(hosts, s.Host)
		}
	}
	return hosts
}
