package als

import (
	"alsbot/internal/grammar"
	"alsbot/internal/impact"
	"alsbot/internal/kernel"
	"alsbot/internal/ops/backup"
	"alsbot/internal/ops/monitor"
	"alsbot/internal/precheck"
	"alsbot/internal/procedure"
	"alsbot/internal/roll"
	"alsbot/internal/turn"
)

// This file names the types that the released packages use in their signatures, and the constants of those types, for programs
// outside this module. alsbot itself imports the packages below internal, which have the full documentation. Add no name here.

type (
	// Advice is what a person can do next: a text, and its commands as data.
	Advice = kernel.Advice
	// Typed is a command as a person types it.
	Typed = kernel.Typed
	// Answer says whether alsbot can read the output of one command or file on a cluster's core.
	Answer = kernel.Answer
	// Catalogue is a list of operations.
	Catalogue = kernel.Catalogue
	// Generation names a group of kato versions that behave alike.
	Generation = kernel.Generation
	// Cluster is what alsbot knows of a cluster when it plans an operation.
	Cluster = kernel.Cluster
	// History is what the store knows of an operation on a cluster.
	History = kernel.History
	// Host is a location for copies: a directory on the alsbot host, or s3://bucket/prefix.
	Host = kernel.Host
	// Data holds the values of a verdict that monitoring uses.
	Data = kernel.Data
	// RoleCount is how many roles do not run.
	RoleCount = kernel.RoleCount
	// PatchCount is how many patches are not installed.
	PatchCount = kernel.PatchCount
	// OSReading is what a run has read of the operating system's updates.
	OSReading = kernel.OSReading
	// OSNode is the state of one node's operating system.
	OSNode = kernel.OSNode
	// Hook adds tasks to an operation.
	Hook = kernel.Hook
	// Impact is what an approver has to know first: what stops, for whom, on which nodes, and how long it took last time.
	Impact = kernel.Impact
	// Outage is a role that stops, and what that means for people.
	Outage = kernel.Outage
	// Agent is the monitoring agent that the config describes.
	Agent = kernel.Agent
	// OldCode has the roles that a patch run has changed and not restarted.
	OldCode = kernel.OldCode
	// Effect says how much an operation disturbs a cluster.
	Effect = kernel.Effect
	// Subject is a part of a cluster's state that monitoring reads and that operations change.
	Subject = kernel.Subject
	// Kind is the type of an argument or flag value.
	Kind = kernel.Kind
	// Named says what an argument names, so that a form can offer what there is.
	Named = kernel.Named
	// Param is one positional argument of an operation.
	Param = kernel.Param
	// Flag is one --flag of an operation.
	Flag = kernel.Flag
	// Operation is one thing that people can request.
	Operation = kernel.Operation
	// Level says what a finding does to a request.
	Level = kernel.Level
	// Finding is something that a check found and that people should know.
	Finding = kernel.Finding
	// Findings are what the checks of a plan have found.
	Findings = kernel.Findings
	// Fact is something about the cluster that decides what a plan does.
	Fact = kernel.Fact
	// Plan is what a request would do, as data.
	Plan = kernel.Plan
	// Target is how alsbot reaches a node and what it runs there, as the config says.
	Target = kernel.Target
	// Refusal is a request that cannot be carried out as it stands.
	Refusal = kernel.Refusal //nolint:errname // Releases have offered this name.
	// Platform holds the catalogue and the functions that the methods of Plan, Cluster and Operation call.
	Platform = kernel.Platform
	// Request is a parsed command.
	Request = kernel.Request
	// Step is one command on one node, as data: it can be shown to an approver, digested, stored, resumed after a crash and compared.
	Step = kernel.Step
	// Save describes the file to which a step's output is copied.
	Save = kernel.Save
	// Load is an archive that a step writes to its node.
	Load = kernel.Load
	// Result is how one step ended.
	Result = kernel.Result
	// Results are the results of several steps, in the order in which they ended.
	Results = kernel.Results
	// Task is one command of a procedure or a hook, on one node or several.
	Task = kernel.Task
	// Expect says how a command has to end.
	Expect = kernel.Expect
	// Topic is a heading in the overview of help.
	Topic = kernel.Topic
	// Listing is an operation's line in the overview of help.
	Listing = kernel.Listing
	// RoleAction is what an operation does to the roles that its request names.
	RoleAction = kernel.RoleAction
	// PatchAction is what an operation does to patches.
	PatchAction = kernel.PatchAction
	// Outcome is the result that a verdict states.
	Outcome = kernel.Outcome
	// Verdict is the result of a run, judged by effect.
	Verdict = kernel.Verdict
	// Line is a line of a message.
	Line = kernel.Line
	// Chart has a value for each label.
	Chart = kernel.Chart
	// File is a file on a node.
	File = kernel.File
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
	MaxOffers = kernel.MaxOffers
	// FamilyBuiltin is the family of alsbot's own commands.
	FamilyBuiltin = kernel.FamilyBuiltin
	// Core names the cluster's core where its IP does not matter, or is not known.
	Core = kernel.Core
	// Here is the Node of a step that alsbot does itself: see Step.Copy.
	Here = kernel.Here
	// UnknownSeverity is the severity of a patch for which kato reports none.
	UnknownSeverity = kernel.UnknownSeverity
	// RolesDown is the key of the finding that roles aren't running.
	RolesDown = precheck.RolesDown
	// SpareRoom is the disk space, in bytes, that a copy leaves free on the alsbot host.
	SpareRoom = backup.SpareRoom
)

var (
	// ReadOutput is the advice if there is no better one.
	ReadOutput = kernel.ReadOutput
	// Effects lists the effects, the weakest first.
	Effects = kernel.Effects
	// NoneNeedsMaintenance checks that kato runs no job on the core that may need maintenance mode.
	NoneNeedsMaintenance = precheck.NoneNeedsMaintenance
	// NagiosChecks lists the checks of `alsbot nagios CHECK` that the Nagios configuration calls.
	NagiosChecks = monitor.NagiosChecks
)

// Generations that alsbot knows.
const (
	ALS10 = kernel.ALS10
	ALS11 = kernel.ALS11
	ALS13 = kernel.ALS13
)

// Flags that every change takes.
const (
	FlagAt         = kernel.FlagAt
	FlagBreakGlass = kernel.FlagBreakGlass
)

// Effects, the weakest first.
const (
	Read    = kernel.Read
	Change  = kernel.Change
	Restart = kernel.Restart
	Destroy = kernel.Destroy
)

// Subjects: the patches that are installed, and which roles run.
const (
	SubjectPatches = kernel.SubjectPatches
	SubjectRoles   = kernel.SubjectRoles
)

// Kinds of values.
const (
	KindName    = kernel.KindName
	KindRole    = kernel.KindRole
	KindIP      = kernel.KindIP
	KindPath    = kernel.KindPath
	KindArchive = kernel.KindArchive
	KindSource  = kernel.KindSource
	KindVersion = kernel.KindVersion
	KindSeconds = kernel.KindSeconds
	KindPerson  = kernel.KindPerson
	KindTime    = kernel.KindTime
	KindWords   = kernel.KindWords
)

// What arguments name besides nodes and roles, which their kinds say.
const (
	NamesPatch    = kernel.NamesPatch
	NamesBackup   = kernel.NamesBackup
	NamesRun      = kernel.NamesRun
	NamesOpenRun  = kernel.NamesOpenRun
	NamesSchedule = kernel.NamesSchedule
	NamesCluster  = kernel.NamesCluster
)

// Levels of findings.
const (
	Stop = kernel.Stop
	Warn = kernel.Warn
)

// The headings of the overview.
const (
	TopicCheck     = kernel.TopicCheck
	TopicPatch     = kernel.TopicPatch
	TopicBackup    = kernel.TopicBackup
	TopicStartStop = kernel.TopicStartStop
	TopicRuns      = kernel.TopicRuns
	TopicSchedules = kernel.TopicSchedules
	TopicSetup     = kernel.TopicSetup
	TopicHelp      = kernel.TopicHelp
)

// The actions on roles.
const (
	StartsRoles   = kernel.StartsRoles
	StopsRoles    = kernel.StopsRoles
	RestartsRoles = kernel.RestartsRoles
	AddsRoles     = kernel.AddsRoles
	RemovesRoles  = kernel.RemovesRoles
)

// The actions on patches.
const (
	InstallsPatches = kernel.InstallsPatches
	RevertsPatches  = kernel.RevertsPatches
	ForgetsPatches  = kernel.ForgetsPatches
)

// The outcomes of a run.
const (
	Succeeded   = kernel.Succeeded
	Failed      = kernel.Failed
	Waiting     = kernel.Waiting
	Unconfirmed = kernel.Unconfirmed
)

// The limits of a command: its bytes, its words, and the bytes of its reason.
const (
	MaxText   = kernel.MaxText
	MaxWords  = grammar.MaxWords
	MaxReason = grammar.MaxReason
)

// The values of OSNode.Reboot.
const (
	RebootNeeded    = kernel.RebootNeeded
	RebootNotNeeded = kernel.RebootNotNeeded
	RebootUnknown   = kernel.RebootUnknown
)

// These types describe the kinds of cluster, and what the config says about rolls and the operating system.
type (
	// ClusterKind says what a cluster consists of.
	ClusterKind = kernel.ClusterKind
	// Kinds says which kinds of cluster have an operation.
	Kinds = kernel.Kinds
	// Roll has the config's tasks around the work on each node of a roll.
	Roll = kernel.Roll
	// OS has the config's limits on changes to the operating system.
	OS = kernel.OS
)

// The kinds of cluster, and the values of Operation.Kinds.
const (
	ALSCluster   = kernel.ALSCluster
	HostsCluster = kernel.HostsCluster
	OnALS        = kernel.OnALS
	OnHosts      = kernel.OnHosts
	OnBoth       = kernel.OnBoth
)

// Kinds of values that only commands for plain hosts take.
const (
	KindHost     = kernel.KindHost
	KindHostRole = kernel.KindHostRole
)

// CheckPassed is the state of a check that has passed, in the table of `status` on plain hosts.
const CheckPassed = kernel.CheckPassed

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
	Software = kernel.Software
	// Proof is what a successful run has installed and verified.
	Proof = kernel.Proof
	// Inventory is what a reading has seen of the patches or the packages of a cluster.
	Inventory = kernel.Inventory
)

// FlagLike names the run whose patches or package versions a request takes.
const FlagLike = kernel.FlagLike
