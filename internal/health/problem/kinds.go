package problem

import (
	"alsbot/internal/config"
	"alsbot/internal/runs"
)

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
	LeakingPin     Kind = "leaking-pin"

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
	CopiesVanish    Kind = "copies-vanish"
	Unchecked       Kind = "repository-unchecked"

	Updates     Kind = "updates"
	UpdatesHeld Kind = "updates-held"
	Unrated     Kind = "unrated"
	Reboot      Kind = "reboot"
	OldCode     Kind = "old-code"
	Unsupported Kind = "unsupported"
	SupportEnds Kind = "support-ends"

	ImageWaits    Kind = "image"
	ImagesUnknown Kind = "images-unknown"

	UnknownState Kind = "unknown"
	Snapshots    Kind = "snapshots"
	MailRefused  Kind = "mail-refused"
	HookRefused  Kind = "webhook-refused"
	TokenRefused Kind = "token-refused"
	IdleMute     Kind = "mute"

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

// Part is a part of a cluster's health. Its value is a label of the metrics. The problems of alsbot itself have none.
type Part string

// The parts. `status` shows OfRoles, `backups` shows OfBackup, and the reads of patches and updates show OfPatches.
const (
	OfContact     Part = "contact"
	OfRoles       Part = "roles"
	OfBackup      Part = "backup"
	OfPatches     Part = "patches"
	OfQueue       Part = "queue"
	OfFreeze      Part = "freeze"
	OfMaintenance Part = "maintenance"
)

// EventProblem is the event for the config's notify section that announces the kinds without an event of their own.
const EventProblem = "problem"

// Delivery says how people learn of a kind of problem.
type Delivery int

// The deliveries.
const (
	ByAlert Delivery = iota // The problem gets an alert, unless a run reported it.
	ByCheck                 // The problem gets an alert when two periodic checks in a row found it, and no run explains it.
	ByRun                   // The message of a run, or of the notifier, states the problem.
	Never                   // Only screens show the problem.
)

// kindRules contains all that depends on a problem's kind.
type kindRules struct {
	// word stands for the kind in a problem's subject.
	word     string
	level    Level
	rank     Rank
	part     Part
	delivery Delivery
	// event is the event for the config's notify section. The default is EventProblem.
	event string
	// over is a clause that says what is true when the problem has ended. %s stands for the hosts and names.
	// If over is "", no message announces the end.
	over string
	// join describes several problems in one line. If join is nil, each problem has its own line.
	// Kinds with the same group share a line.
	join  func(List, []Problem) Words
	group Kind
	// isOfRepair is true if the repair after a bad update is the next step.
	// blocks is true if changes wait because of the problem, so that a mute wouldn't help.
	isOfRepair, blocks bool
	// namesData is true if the problem's name is that of somebody's data, so that each character of the name matters in the subject.
	namesData bool
}

const cameBack = "%s came back"

// kinds is filled by init, because the functions that join problems read it too.
var kinds map[Kind]kindRules

// init fills the table that says how each kind of problem is named, ranked and announced. kindRules explains the columns.
func init() {
	down := kindRules{word: "role", level: Urgent, rank: RankDown, part: OfRoles, delivery: ByCheck, event: config.OnRolesDown,
		over: cameBack, join: joinOutages, group: RoleDown, isOfRepair: true}
	failing := down
	failing.over = "%s passed again"

	kinds = map[Kind]kindRules{
		Unreachable: {word: "contact", level: Urgent, rank: RankUnreachable, part: OfContact, delivery: ByCheck,
			event: config.OnUnreachable,
			over:  "it is reachable again"},
		LostRun: {word: "lost", level: Urgent, rank: RankLost, part: OfQueue, delivery: ByRun, blocks: true},
		SilentNode: {word: "node", level: Urgent, rank: RankLost, part: OfQueue, over: "no run waits for a silent node any more",
			blocks: true},
		HostDown: down, RoleDown: down, CheckFails: failing,
		Unreadable: {word: "status", level: Unknown, rank: RankRest, part: OfRoles, delivery: ByCheck, event: config.OnRolesDown,
			over: "its status can be read again"},
		ServiceDown: {word: "service", level: Urgent, rank: RankDrained, part: OfRoles, delivery: ByCheck, event: config.OnRolesDown,
			over: cameBack, join: joinItems, isOfRepair: true},
		ServiceMissing: {word: "missing", level: Urgent, rank: RankDrained, part: OfRoles, over: cameBack, join: joinTexts},
		FailedUnit:     {word: "unit", level: Noted, rank: RankRest, part: OfRoles, delivery: Never, join: joinTexts},
		DiskFull: {word: "disk", level: NeedsYou, rank: RankDrained, part: OfRoles, over: "there is room again in %s",
			join: joinTexts, namesData: true},
		Unreviewed:  {word: "review", level: NeedsYou, rank: RankRest, part: OfQueue, delivery: ByRun, blocks: true},
		Frozen:      {word: "freeze", level: Chosen, rank: RankRest, part: OfFreeze, delivery: Never},
		Maintenance: {word: "maintenance", level: NeedsYou, rank: RankRest, part: OfMaintenance, over: "maintenance is off"},
		Drained: {word: "drained", level: NeedsYou, rank: RankDrained, part: OfRoles, over: "nothing is drained any more",
			join: joinItems, isOfRepair: true},
		Unfinished: {word: "change", level: NeedsYou, rank: RankChange, part: OfRoles, delivery: ByRun,
			join: joinItems, isOfRepair: true},
		LeakingPin: {word: "pin", level: NeedsYou, rank: RankChange, part: OfRoles, over: "alsbot's pins hold again", join: joinItems},

		BackupFailed: {word: "backup", level: NeedsYou, rank: RankBackup, part: OfBackup, delivery: ByRun,
			join: joinFailed},
		BackupOverdue: {word: "overdue", level: NeedsYou, rank: RankBackup, part: OfBackup, event: config.OnOverdue,
			over: "no backup is overdue any more", join: joinOverdue},
		CopyMissing:     {word: "copies", level: NeedsYou, rank: RankLoss, part: OfBackup, over: "the backups have their copies"},
		BackupSize:      {word: "size", level: NeedsYou, rank: RankRest, part: OfBackup, over: "the size of the backups is normal"},
		BackupDuration:  {word: "duration", level: NeedsYou, rank: RankRest, part: OfBackup, over: "backups take their usual time"},
		Unrestorable:    {word: "rehearsals", level: NeedsYou, rank: RankRest, part: OfBackup, over: rehearsed},
		RehearsalFailed: {word: "rehearsal", level: NeedsYou, rank: RankLoss, part: OfBackup, delivery: ByRun, join: joinRehearsals},
		BackupDamaged: {word: "files", level: NeedsYou, rank: RankLoss, part: OfBackup, delivery: ByRun,
			join: joinTexts},
		DataGone: {word: "gone", level: NeedsYou, rank: RankBackup, part: OfBackup, over: "no data is missing any more",
			join: joinTexts, namesData: true},
		NoBackup: {word: "no-backup", level: NeedsYou, rank: RankLoss, part: OfBackup, over: "the config covers %s now",
			join: joinFinds, namesData: true},
		Unsearched:    {word: "search", level: NeedsYou, rank: RankRest, part: OfBackup, over: "%s can be searched again", join: joinTexts},
		CopiesExposed: {word: "exposed", level: NeedsYou, rank: RankLoss, part: OfBackup, over: "the backups are in a safe place"},
		CopiesVanish:  {word: "vanished", level: NeedsYou, rank: RankLoss, part: OfBackup, event: config.OnOverdue, join: joinTexts},
		Unchecked: {word: "repository", level: NeedsYou, rank: RankRest, part: OfBackup, over: "the repository of %s was checked again",
			join: joinTexts},

		Updates:     {word: "updates", level: NeedsYou, rank: RankUpdates, part: OfPatches},
		UpdatesHeld: {word: "held", level: NeedsYou, rank: RankRest, part: OfPatches},
		Unrated:     {word: "unrated", level: NeedsYou, rank: RankRest, part: OfPatches, join: joinTexts},
		Reboot:      {word: "reboot", level: NeedsYou, rank: RankRest, part: OfPatches, join: joinItems},
		OldCode:     {word: "old-code", level: NeedsYou, rank: RankRest, part: OfPatches, join: joinItems},
		Unsupported: {word: "release", level: NeedsYou, rank: RankUpdates, part: OfPatches, join: joinUnsupported},
		SupportEnds: {word: "support", level: Noted, rank: RankRest, part: OfPatches, join: joinTexts},

		ImageWaits: {word: "image", level: NeedsYou, rank: RankRest, part: OfPatches, join: joinImages},
		ImagesUnknown: {word: "images", level: NeedsYou, rank: RankRest, part: OfPatches, over: "the images can be checked again",
			join: joinTexts},

		UnknownState: {word: "unknown", level: Unknown, rank: RankRest, delivery: Never},
		Snapshots: {word: "snapshots", level: NeedsYou, rank: RankLoss, event: config.OnOverdue,
			over: "alsbot's store has a snapshot again"},
		MailRefused:  {word: "mail", level: NeedsYou, rank: RankRest, delivery: ByRun},
		HookRefused:  {word: "webhook", level: NeedsYou, rank: RankRest, delivery: ByRun},
		IdleMute:     {level: Noted, rank: RankRest, delivery: Never},
		TokenRefused: {word: "token", level: NeedsYou, rank: RankUnreachable, over: "Slack accepts alsbot's token again"},

		Unencrypted: {word: "encryption", level: NeedsYou, rank: RankLoss, over: "the config has chosen about encryption"},
		KeysUnsaved: {word: "keys", level: NeedsYou, rank: RankLoss, over: "alsbot's keys are saved elsewhere"},
		BrokenSchedule: {word: "schedule", level: NeedsYou, rank: RankBackup, part: OfQueue, over: "no schedule has a mistake any more",
			join: joinTexts},
	}
}

const rehearsed = "no rehearsal has failed or is overdue any more"

// Part returns the part of a cluster's health to which the kind belongs, or "".
func (k Kind) Part() Part { return kinds[k].part }

// Delivery returns how people learn of the kind.
func (k Kind) Delivery() Delivery { return kinds[k].delivery }

// CanBeMuted reports whether people may mute problems of the kind. They can't mute a kind that keeps changes waiting until a person
// acts, a freeze, an unknown state, or unsaved keys, whose loss would cost all copies.
func (k Kind) CanBeMuted() bool {
	switch k {
	case Frozen, UnknownState, KeysUnsaved:
		return false
	default:
		return !kinds[k].blocks
	}
}

// IsReminded reports whether a channel without a daily report gets a daily reminder of problems of the kind. What is down gets none,
// apart from a node that keeps a run waiting. Neither do the updates, because the schedules that check for updates report those.
func (k Kind) IsReminded() bool {
	if k == SilentNode {
		return true
	}

	rules := kinds[k]
	isOfUpdates := rules.part == OfPatches && k != OldCode
	isOfNotifier := k == MailRefused || k == HookRefused
	// A kind that blocks, such as a run that awaits its review, keeps changes waiting until a person acts.
	if rules.blocks || isOfUpdates || isOfNotifier {
		return false
	}
	return rules.level == NeedsYou
}

// ReportedAs returns the event of the config's notify section, such as "failed", that announced the run which caused such a problem.
// Mail recipients and webhooks with that event already know of the problem. It is "" if only the Slack channel was notified.
func (k Kind) ReportedAs() string {
	switch k {
	case LostRun:
		return string(runs.Lost)
	case Unreviewed, MailRefused, HookRefused:
		return ""
	default:
		return string(runs.Failed)
	}
}

// Event returns the event for the config's notify section that announces the kind.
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
