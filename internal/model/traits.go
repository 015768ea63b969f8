package model

// Topic is a heading in the overview of help.
type Topic string

// The headings of the overview.
const (
	TopicCheck     Topic = "Check a cluster"
	TopicPatch     Topic = "Patch and upgrade"
	TopicBackup    Topic = "Back up and restore"
	TopicStartStop Topic = "Start and stop"
	TopicRuns      Topic = "Runs and approvals"
	TopicSchedules Topic = "Schedules"
	TopicSetup     Topic = "Set up nodes"
	TopicHelp      Topic = "Help"
)

// HelpListing is an operation's line in the overview of help.
type HelpListing struct {
	Topic Topic
	// Rank orders the lines of a topic, the lowest first. Ranks go in steps of ten, so that a new line fits between two others.
	Rank int
	// Text says in a few words what the operation does. Name and text must fit on one line of a phone: 45 characters.
	Text string
}

// WithListing returns the operation with its line in the overview of help.
func (op Operation) WithListing(topic Topic, rank int, text string) Operation {
	op.Listing = HelpListing{Topic: topic, Rank: rank, Text: text}
	return op
}

// Purpose is what an operation does with backups.
type Purpose string

// The purposes. A rehearsal on ALS has RestoresBackup, because it wipes a scratch cluster. A rehearsal on plain hosts has no purpose.
const (
	TakesBackup    Purpose = "take"
	KeepsBackups   Purpose = "keep" // The operation lists, checks, copies or removes backups.
	RestoresBackup Purpose = "restore"
)

// OnlyHandlesBackups reports whether the purpose is to take or to keep backups.
func (p Purpose) OnlyHandlesBackups() bool { return p == TakesBackup || p == KeepsBackups }

// NoStep returns false for every step. It is the Operation.LeavesPartialChange of an operation that only handles backups.
func NoStep(Step) bool { return false }

// ChangesPatches is the Operation.Changes of patch operations, and of upgrades: a new version includes some patches and lacks others.
var ChangesPatches = []Subject{SubjectPatches}
