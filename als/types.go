package als

import (
	"alsbot/internal/grammar"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/ops/backup"
	"alsbot/internal/planning/impact"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/procedure"
	"alsbot/internal/planning/roll"
)

// This file names the types that the released packages use in their signatures, and the constants of those types, for programs
// outside this module. alsbot itself imports the packages below internal, which have the full documentation. Add no name here.

type (
	// Advice is what a person can do next: a text, and its commands as data.
	Advice = model.Advice
	// Typed is a command as a person types it.
	Typed = model.Typed
	// Answer says whether alsbot can read the output of one command or file on a cluster's core.
	Answer = model.Answer
	// Catalogue is a list of operations.
	Catalogue = model.Catalogue
	// Generation names a group of kato versions that behave alike.
	Generation = model.Generation
	// Cluster is what alsbot knows of a cluster when it plans an operation.
	Cluster = model.Cluster
	// History is what the store knows of an operation on a cluster.
	History = model.History
	// Host is a location for copies: a directory on the alsbot host, or s3://bucket/prefix.
	Host = model.Host
	// Data holds the values of a verdict that monitoring uses.
	Data = model.Data
	// RoleCount is how many roles do not run.
	RoleCount = model.RoleCount
	// PatchCount is how many patches are not installed.
	PatchCount = model.PatchCount
	// OSReading is what a run has read of the operating system's updates.
	OSReading = model.OSReading
	// OSNode is the state of one node's operating system.
	OSNode = model.OSNode
	// Hook adds tasks to an operation.
	Hook = model.Hook
	// Impact is what an approver has to know first: what stops, for whom, on which nodes, and how long it took last time.
	Impact = model.Impact
	// Outage is a role that stops, and what that means for people.
	Outage = model.Outage
	// Agent is the monitoring agent that the config describes.
	Agent = model.Agent
	// OldCode has the roles that a patch run has changed and not restarted.
	OldCode = model.OldCode
	// Effect says how much an operation disturbs a cluster.
	Effect = model.Effect
	// Subject is a part of a cluster's state that monitoring reads and that operations change.
	Subject = model.Subject
	// Kind is the type of an argument or flag value.
	Kind = model.Kind
	// Named says what an argument names, so that a form can offer what there is.
	Named = model.Named
	// Param is one positional argument of an operation.
	Param = model.Param
	// Flag is one --flag of an operation.
	Flag = model.Flag
	// Operation is one thing that people can request.
	Operation = model.Operation
	// Level says what a finding does to a request.
	Level = model.Level
	// Finding is something that a check found and that people should know.
	Finding = model.Finding
	// Findings are what the checks of a plan have found.
	Findings = model.Findings
	// Fact is something about the cluster that decides what a plan does.
	Fact = model.Fact
	// Plan is what a request would do, as data.
	Plan = model.Plan
	// Target is how alsbot reaches a node and what it runs there, as the config says.
	Target = model.Target
	// Refusal is a request that cannot be carried out as it stands.
	Refusal = model.Refusal //nolint:errname // Releases have offered this name.
	// Platform holds the catalogue and the functions that the methods of Plan, Cluster and Operation call.
	Platform = model.Platform
	// Request is a parsed command.
	Request = model.Request
	// Step is one command on one node, as data: it can be shown to an approver, digested, stored, resumed after a crash and compared.
	Step = model.Step
	// Save describes the file to which a step's output is copied.
	Save = model.Save
	// Load is an archive that a step writes to its node.
	Load = model.Load
	// Result is how one step ended.
	Result = model.Result
	// Results are the results of several steps, in the order in which they ended.
	Results = model.Results
	// Task is one command of a procedure or a hook, on one node or several.
	Task = model.Task
	// Expect says how a command has to end.
	Expect = model.Expect
	// Topic is a heading in the overview of help.
	Topic = model.Topic
	// Listing is an operation's line in the overview of help.
	Listing = model.Listing
	// RoleAction is what an operation does to the roles that its request names.
	RoleAction = model.RoleAction
	// PatchAction is what an operation does to patches.
	PatchAction = model.PatchAction
	// Outcome is the result that a verdict states.
	Outcome = model.Outcome
	// Verdict is the result of a run, judged by effect.
	Verdict = model.Verdict
	// Line is a line of a message.
	Line = model.Line
	// Chart has a value for each label.
	Chart = model.Chart
	// File is a file on a node.
	File = model.File
	// Suggestion is one way to continue a command.
	Suggestion = grammar.Suggestion
	// HelpGroup is the commands for one kind of work.
	HelpGroup = grammar.HelpGroup
	// HelpLine is a command, and what it does in a few words.
	HelpLine = grammar.HelpLine
	// Disruption is what the owners of apps notice of a run.
	Disruption = impact.Disruption
	// Check says what a precondition is and how to read it.
	Check = precheck.Check
	// Need is a precondition on one node.
	Need = precheck.Need
	// Procedure is an operation as lists of commands.
	Procedure = procedure.Procedure
)

const (
	// MaxOffers limits the commands that an advice offers.
	MaxOffers = model.MaxOffers
	// FamilyBuiltin is the family of alsbot's own commands.
	FamilyBuiltin = model.FamilyBuiltin
	// Core names the cluster's core where its IP does not matter, or is not known.
	Core = model.Core
	// Here is the Node of a step that alsbot does itself: see Step.Copy.
	Here = model.Here
	// UnknownSeverity is the severity of a patch for which kato reports none.
	UnknownSeverity = model.UnknownSeverity
	// RolesDown is the key of the finding that roles aren't running.
	RolesDown = precheck.RolesDown
	// SpareRoom is the disk space, in bytes, that a copy leaves free on the alsbot host.
	SpareRoom = backup.SpareRoom
)

var (
	// ReadOutput is the advice if there is no better one.
	ReadOutput = model.ReadOutput
	// Effects lists the effects, the weakest first.
	Effects = model.Effects
	// NoneNeedsMaintenance checks that kato runs no job on the core that may need maintenance mode.
	NoneNeedsMaintenance = precheck.NoneNeedsMaintenance
)

// Generations that alsbot knows.
const (
	ALS10 = model.ALS10
	ALS11 = model.ALS11
	ALS13 = model.ALS13
)

// Flags that every change takes.
const (
	FlagAt         = model.FlagAt
	FlagBreakGlass = model.FlagBreakGlass
)

// Effects, the weakest first.
const (
	Read    = model.Read
	Change  = model.Change
	Restart = model.Restart
	Destroy = model.Destroy
)

// Subjects: the patches that are installed, and which roles run.
const (
	SubjectPatches = model.SubjectPatches
	SubjectRoles   = model.SubjectRoles
)

// Kinds of values.
const (
	KindName    = model.KindName
	KindRole    = model.KindRole
	KindIP      = model.KindIP
	KindPath    = model.KindPath
	KindArchive = model.KindArchive
	KindSource  = model.KindSource
	KindVersion = model.KindVersion
	KindSeconds = model.KindSeconds
	KindPerson  = model.KindPerson
	KindTime    = model.KindTime
	KindWords   = model.KindWords
)

// What arguments name besides nodes and roles, which their kinds say.
const (
	NamesPatch    = model.NamesPatch
	NamesBackup   = model.NamesBackup
	NamesRun      = model.NamesRun
	NamesOpenRun  = model.NamesOpenRun
	NamesSchedule = model.NamesSchedule
	NamesCluster  = model.NamesCluster
)

// Levels of findings.
const (
	Stop = model.Stop
	Warn = model.Warn
)

// The headings of the overview.
const (
	TopicCheck     = model.TopicCheck
	TopicPatch     = model.TopicPatch
	TopicBackup    = model.TopicBackup
	TopicStartStop = model.TopicStartStop
	TopicRuns      = model.TopicRuns
	TopicSchedules = model.TopicSchedules
	TopicSetup     = model.TopicSetup
	TopicHelp      = model.TopicHelp
)

// The actions on roles.
const (
	StartsRoles   = model.StartsRoles
	StopsRoles    = model.StopsRoles
	RestartsRoles = model.RestartsRoles
	AddsRoles     = model.AddsRoles
	RemovesRoles  = model.RemovesRoles
)

// The actions on patches.
const (
	InstallsPatches = model.InstallsPatches
	RevertsPatches  = model.RevertsPatches
	ForgetsPatches  = model.ForgetsPatches
)

// The outcomes of a run.
const (
	Succeeded   = model.Succeeded
	Failed      = model.Failed
	Waiting     = model.Waiting
	Unconfirmed = model.Unconfirmed
)

// The limits of a command: its bytes, its words, and the bytes of its reason.
const (
	MaxText   = model.MaxText
	MaxWords  = grammar.MaxWords
	MaxReason = grammar.MaxReason
)

// The values of OSNode.Reboot.
const (
	RebootNeeded    = model.RebootNeeded
	RebootNotNeeded = model.RebootNotNeeded
	RebootUnknown   = model.RebootUnknown
)

// These types describe the kinds of cluster, and what the config says about rolls and the operating system.
type (
	// ClusterKind says what a cluster consists of.
	ClusterKind = model.ClusterKind
	// Kinds says which kinds of cluster have an operation.
	Kinds = model.Kinds
	// Roll has the config's tasks around the work on each node of a roll.
	Roll = model.Roll
	// OS has the config's limits on changes to the operating system.
	OS = model.OS
)

// The kinds of cluster, and the values of Operation.Kinds.
const (
	ALSCluster   = model.ALSCluster
	HostsCluster = model.HostsCluster
	OnALS        = model.OnALS
	OnHosts      = model.OnHosts
	OnBoth       = model.OnBoth
)

// Kinds of values that only commands for plain hosts take.
const (
	KindHost     = model.KindHost
	KindHostRole = model.KindHostRole
)

// CheckPassed is the state of a check that has passed, in the table of `status` on plain hosts.
const CheckPassed = model.CheckPassed

// These types describe a roll, which works on one node after the other.
type (
	// Reboot is the record of a step that reboots its node.
	Reboot = turn.Reboot
	// RebootState says how far a reboot has come.
	RebootState = turn.RebootState
	// NodeProgress is what a roll has done to one node.
	NodeProgress = turn.Progress
	// RollsLeft is what earlier rolls have left on a cluster.
	RollsLeft = turn.Left
)

// The phases of a node's turn, in their order.
const (
	PhaseOthers  = turn.Others
	PhaseDrain   = turn.Drain
	PhaseWork    = turn.Work
	PhaseHealthy = turn.Healthy
	PhaseUndrain = turn.Undrain
	PhasePause   = turn.Pause
)

// The states of a node's turn.
const (
	TurnUntouched = turn.Untouched
	TurnBegun     = turn.Begun
	TurnDone      = turn.Done
)

// The states of a reboot.
const (
	RebootOrdered  = turn.Ordered
	RebootRefused  = turn.Refused
	RebootProved   = turn.Rebooted
	RebootNeedless = turn.Needless
	RebootSpared   = turn.Spared
)

// FindingUnwell is the key of the finding that stops a roll because a node isn't healthy.
const FindingUnwell = roll.FindingUnwell

// These types say which patches and package versions a run is about.
type (
	// Software is one of kato's patches, or one version of a package.
	Software = model.Software
	// Proof is what a successful run has installed and verified.
	Proof = model.Proof
	// Inventory is what a reading has seen of the patches or the packages of a cluster.
	Inventory = model.Inventory
)

// FlagLike names the run whose patches or package versions a request takes.
const FlagLike = model.FlagLike
