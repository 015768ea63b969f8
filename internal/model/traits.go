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

// Listing is an operation's line in the overview of help.
type Listing struct {
	Topic Topic
	// Rank orders the lines of a topic, the lowest first. Ranks go in steps of ten, so that a new line fits between two others.
	Rank int
	// Text says in a few words what the operation does. Name and text must fit on one line of a phone: 45 characters.
	Text string
}

// WithListing returns the operation with its line in the overview of help.
func (op Operation) WithListing(topic Topic, rank int, text string) Operation {
	op.Listing = Listing{Topic: topic, Rank: rank, Text: text}
	return op
}

// RoleAction is what an operation does to the roles that its request names.
type RoleAction string

// The actions on roles. An operation that restarts roles only as a side effect, as a patch does, has none.
const (
	StartsRoles   RoleAction = "start"
	StopsRoles    RoleAction = "stop"
	RestartsRoles RoleAction = "restart"
	AddsRoles     RoleAction = "add"
	RemovesRoles  RoleAction = "remove"
)

// OnlyStarts reports whether the action starts roles and stops none.
func (a RoleAction) OnlyStarts() bool { return a == StartsRoles || a == AddsRoles }

// OnlyStops reports whether the action leaves its roles stopped.
func (a RoleAction) OnlyStops() bool { return a == StopsRoles || a == RemovesRoles }

// PatchAction is what an operation does to patches.
type PatchAction string

// The actions on patches.
const (
	InstallsPatches PatchAction = "install"
	RevertsPatches  PatchAction = "revert"
	ForgetsPatches  PatchAction = "forget" // The patches stay on the nodes, and only their record is erased.
)

// Purpose is what an operation does with backups.
type Purpose string

// The purposes. A rehearsal restores a backup on ALS, where it wipes a scratch cluster. On plain hosts, it has none of these.
const (
	TakesBackup    Purpose = "take"
	KeepsBackups   Purpose = "keep" // The operation lists, checks, copies or removes backups.
	RestoresBackup Purpose = "restore"
)

// OnlyHandlesBackups reports whether the purpose is to take or to keep backups.
func OnlyHandlesBackups(p Purpose) bool { return p == TakesBackup || p == KeepsBackups }

// UndoneBy returns the Undo of an operation that another one takes back with the same arguments.
func UndoneBy(operation string) func(Request, Cluster, Plan) []string {
	return func(r Request, _ Cluster, _ Plan) []string { return append([]string{operation}, r.Args...) }
}

// NoStep is the LeavesPartialChange of an operation that only handles backups.
func NoStep(Step) bool { return false }

// ChangesPatches is the Changes of patch operations, and of upgrades: a new version includes some patches and lacks others.
var ChangesPatches = []Subject{SubjectPatches}
