package problem

import "alsbot/config"

// Kind is a kind of problem. Its value is stored, and is part of the JSON of `problems`.
type Kind string

// The kinds.
const (
	Unreachable    Kind = "unreachable"
	LostRun        Kind = "lost-run"
	SilentNode     Kind = "silent-node"
	HostDown       Kind = "host-down"
	CheckFails     Kind = "check-fails"
	RoleDown       Kind = "role-down"
	Unreadable     Kind = "unreadable"
	ServiceDown    Kind = "service-down"
	ServiceMissing Kind = "service-missing"
	FailedUnit     Kind = "failed-unit"
	DiskFull       Kind = "disk-full"
	Unreviewed     Kind = "unreviewed"
	Frozen         Kind = "frozen"
	Maintenance    Kind = "maintenance"
	Drained        Kind = "drained"
	Unfinished     Kind = "unfinished"

	BackupFailed    Kind = "backup-failed"
	BackupOverdue   Kind = "backup-overdue"
	CopyMissing     Kind = "copy-missing"
	BackupSize      Kind = "backup-size"
	BackupDuration  Kind = "backup-duration"
	Unrestorable    Kind = "unrestorable"
	RehearsalFailed Kind = "rehearsal-failed"
	BackupDamaged   Kind = "backup-damaged"
	DataGone        Kind = "data-gone"
	NoBackup        Kind = "no-backup"
	Unsearched      Kind = "unsearched"
	CopiesExposed   Kind = "copies-exposed"

	Updates     Kind = "updates"
	UpdatesHeld Kind = "updates-held"
	Unrated     Kind = "unrated"
	Reboot      Kind = "reboot"
	OldCode     Kind = "old-code"
	Unsupported Kind = "unsupported"
	SupportEnds Kind = "support-ends"

	Doubt        Kind = "unknown"
	Snapshots    Kind = "snapshots"
	MailRefused  Kind = "mail-refused"
	TokenRefused Kind = "token-refused"

	Unencrypted    Kind = "unencrypted"
	KeysUnsaved    Kind = "keys-unsaved"
	BrokenSchedule Kind = "broken-schedule"
)

// Rank orders problems everywhere, the lowest first.
type Rank int

// The ranks.
const (
	RankUnreachable Rank = iota + 1
	RankLost
	RankDown
	RankDrained
	RankBackup
	RankLoss // Data has no backup that could be restored, or a service wouldn't survive a restart.
	RankLate
	RankChange
	RankUpdates
	RankRest
)

// Screen names the command whose answer shows a kind of problem.
type Screen int

// The screens. The daily report, the Home tab, `clusters` and `problems` show all kinds.
const (
	OnStatus Screen = iota + 1
	OnBackups
	OnUpdates
)

// EventProblem is the event of notify for the kinds without an event of their own.
const EventProblem = "problem"

// Telling says how people learn of a kind of problem.
type Telling int

// The ways of telling.
const (
	ByAlert Telling = iota // It gets an alert, unless a run has reported it.
	ByCheck                // It gets an alert when two periodic checks in a row have found it, and no run explains it.
	ByRun                  // The message of a run says it, or the notifier's.
	Never                  // Only screens have it.
)

// row has all that depends on a problem's kind.
type row struct {
	// word stands in the subject.
	word    string
	level   Level
	rank    Rank
	screen  Screen
	telling Telling
	// event is the event of notify. The default is EventProblem.
	event string
	// over says what is true when the problem has ended. %s stands for the hosts and names. Without it, no message tells the end.
	over string
	// monitored is the kind under which the released checks know the problem. It is "" for a kind that only people get.
	monitored string
	// join words several problems in one line. Without it, each has its own. Kinds with the same group share a line.
	join  func(List, []Problem) Words
	group Kind
	// isOfRepair is true if the repair after a bad update is the next step. blocks is true if changes wait, so that no mute helps.
	isOfRepair, blocks bool
}

const cameBack = "%s came back"

// kinds is filled by init, because the functions that join problems read it too.
var kinds map[Kind]row

func init() {
	down := row{level: Urgent, rank: RankDown, screen: OnStatus, telling: ByCheck, event: config.OnRolesDown, over: cameBack,
		monitored: "roles", join: joinOutages, group: RoleDown, isOfRepair: true}
	failing := down
	down.word = "role"
	failing.word = "role"
	failing.over = "%s passed again"
	kinds = map[Kind]row{
		Unreachable: {word: "contact", level: Urgent, rank: RankUnreachable, telling: ByCheck, event: config.OnUnreachable,
			over: "it is reachable again", monitored: "unreachable"},
		LostRun: {word: "lost", level: Urgent, rank: RankLost, telling: ByRun, monitored: "lost", blocks: true},
		SilentNode: {word: "node", level: Urgent, rank: RankLost, over: "no run waits for a silent node any more", monitored: "node",
			blocks: true},
		HostDown: down, RoleDown: down, CheckFails: failing,
		Unreadable: {word: "status", level: Unknown, rank: RankRest, telling: ByCheck, event: config.OnRolesDown,
			over: "its status can be read again"},
		ServiceDown: {word: "service", level: Urgent, rank: RankDrained, screen: OnStatus, telling: ByCheck, event: config.OnRolesDown,
			over: cameBack, monitored: "service", join: joinItems, isOfRepair: true},
		ServiceMissing: {word: "missing", level: Urgent, rank: RankDrained, screen: OnStatus, over: cameBack, join: joinTexts},
		FailedUnit:     {word: "unit", level: Noted, rank: RankRest, screen: OnStatus, telling: Never, join: joinTexts},
		DiskFull:       {word: "disk", level: NeedsYou, rank: RankDrained, screen: OnStatus, over: "there is room again in %s", join: joinTexts},
		Unreviewed:     {word: "review", level: NeedsYou, rank: RankRest, telling: ByRun, monitored: "other", blocks: true},
		Frozen:         {word: "freeze", level: Chosen, rank: RankRest, telling: Never, monitored: "freeze"},
		Maintenance:    {word: "maintenance", level: NeedsYou, rank: RankRest, over: "maintenance is off", monitored: "maintenance"},
		Drained: {word: "drained", level: NeedsYou, rank: RankDrained, screen: OnStatus, over: "nothing is drained any more",
			monitored: "drained", join: joinItems, isOfRepair: true},
		Unfinished: {word: "change", level: NeedsYou, rank: RankChange, screen: OnStatus, telling: ByRun, monitored: "change",
			join: joinItems, isOfRepair: true},

		BackupFailed: {word: "backup", level: NeedsYou, rank: RankBackup, screen: OnBackups, telling: ByRun, monitored: "export",
			join: joinFailed},
		BackupOverdue: {word: "overdue", level: NeedsYou, rank: RankBackup, screen: OnBackups, event: config.OnOverdue,
			over: "no backup is overdue any more", monitored: "backup", join: joinOverdue},
		CopyMissing: {word: "copies", level: NeedsYou, rank: RankLoss, screen: OnBackups, over: "the backups have their copies",
			monitored: "copies"},
		BackupSize: {word: "size", level: NeedsYou, rank: RankRest, screen: OnBackups, over: "the size of the backups is normal",
			monitored: "size"},
		BackupDuration: {word: "duration", level: NeedsYou, rank: RankRest, screen: OnBackups, over: "backups take their usual time",
			monitored: "duration"},
		Unrestorable:    {word: "rehearsals", level: NeedsYou, rank: RankRest, screen: OnBackups, over: rehearsed, monitored: "rehearsal"},
		RehearsalFailed: {word: "rehearsal", level: NeedsYou, rank: RankLoss, screen: OnBackups, telling: ByRun, join: joinRehearsals},
		BackupDamaged: {word: "files", level: NeedsYou, rank: RankLoss, screen: OnBackups, telling: ByRun, monitored: "archives",
			join: joinTexts},
		DataGone: {word: "gone", level: NeedsYou, rank: RankBackup, screen: OnBackups, over: "no data is missing any more",
			join: joinTexts},
		NoBackup: {word: "no-backup", level: NeedsYou, rank: RankLoss, screen: OnBackups, over: "the config covers %s now",
			join: joinFinds},
		Unsearched:    {word: "search", level: NeedsYou, rank: RankRest, screen: OnBackups, over: "%s can be searched again", join: joinTexts},
		CopiesExposed: {word: "exposed", level: NeedsYou, rank: RankLoss, screen: OnBackups, over: "the backups are in a safe place"},

		Updates:     {word: "updates", level: NeedsYou, rank: RankUpdates, screen: OnUpdates, monitored: "patches"},
		UpdatesHeld: {word: "held", level: NeedsYou, rank: RankRest, screen: OnUpdates, monitored: "patches"},
		Unrated:     {word: "unrated", level: NeedsYou, rank: RankRest, screen: OnUpdates, join: joinTexts},
		Reboot:      {word: "reboot", level: NeedsYou, rank: RankRest, screen: OnUpdates, monitored: "patches", join: joinItems},
		OldCode:     {word: "old-code", level: NeedsYou, rank: RankRest, screen: OnUpdates, monitored: "old-code", join: joinItems},
		Unsupported: {word: "release", level: NeedsYou, rank: RankUpdates, screen: OnUpdates, monitored: "patches", join: joinUnsupported},
		SupportEnds: {word: "support", level: Noted, rank: RankRest, screen: OnUpdates, join: joinTexts},

		Doubt: {word: "unknown", level: Unknown, rank: RankRest, telling: Never},
		Snapshots: {word: "snapshots", level: NeedsYou, rank: RankLoss, event: config.OnOverdue,
			over: "alsbot's store has a snapshot again"},
		MailRefused:  {word: "mail", level: NeedsYou, rank: RankRest, telling: ByRun},
		TokenRefused: {word: "token", level: NeedsYou, rank: RankUnreachable, over: "Slack accepts alsbot's token again"},

		Unencrypted:    {word: "encryption", level: NeedsYou, rank: RankLoss, over: "the config has chosen about encryption"},
		KeysUnsaved:    {word: "keys", level: NeedsYou, rank: RankLoss, over: "alsbot's keys are saved elsewhere"},
		BrokenSchedule: {word: "schedule", level: NeedsYou, rank: RankBackup, over: "no schedule has a mistake any more", join: joinTexts},
	}
}

const rehearsed = "no rehearsal has failed or is overdue any more"

// Monitored returns the kind under which the released checks know this kind, or "".
func (k Kind) Monitored() string { return kinds[k].monitored }

// Screen returns the screen that shows the kind, or 0.
func (k Kind) Screen() Screen { return kinds[k].screen }

// Telling returns how people learn of the kind.
func (k Kind) Telling() Telling { return kinds[k].telling }

// CanBeMuted is false for a kind that keeps changes waiting until a person has acted, and for keys whose loss would cost all copies.
func (k Kind) CanBeMuted() bool {
	return !kinds[k].blocks && k != Frozen && k != Doubt && k != KeysUnsaved
}

// IsReminded reports whether the channel hears of the kind once a day where there is no daily report. What is down gets no reminder,
// and the scheduled reads speak for the updates.
func (k Kind) IsReminded() bool {
	r := kinds[k]
	return k == SilentNode || r.level == NeedsYou && !r.blocks && k != MailRefused && (r.screen != OnUpdates || k == OldCode)
}

// Event returns the event of notify that announces the kind.
func (k Kind) Event() string {
	if event := kinds[k].event; event != "" {
		return event
	}
	return EventProblem
}

// Group returns the first of the kinds whose problems share a line with those of this kind.
func (k Kind) Group() Kind {
	if group := kinds[k].group; group != "" {
		return group
	}
	return k
}

// KindMonitoredAs returns the kind that stands for one of the released checks, or "".
func KindMonitoredAs(monitored string) Kind {
	if monitored == kinds[Updates].monitored {
		return Updates
	}
	for kind, r := range kinds {
		if r.monitored == monitored && monitored != "" {
			return kind.Group()
		}
	}
	return ""
}

// Rank returns the usual rank of the kind.
func (k Kind) Rank() Rank {
	if r, isKnown := kinds[k]; isKnown {
		return r.rank
	}
	return RankRest
}
