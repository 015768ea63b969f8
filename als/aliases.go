package als

import (
	"time"

	"alsbot/als/internal/archives"
	"alsbot/als/internal/grammar"
	"alsbot/als/internal/impact"
	"alsbot/als/internal/kernel"
	"alsbot/als/internal/oldcode"
	"alsbot/als/internal/ops/backup"
	"alsbot/als/internal/ops/monitor"
	"alsbot/als/internal/ops/patch"
	"alsbot/als/internal/ops/restore"
	"alsbot/als/internal/precheck"
	"alsbot/als/internal/probe"
	"alsbot/als/internal/procedure"
	"alsbot/als/internal/prose"
	"alsbot/als/internal/roll"
	"alsbot/als/internal/turn"
	"alsbot/als/kato"
	"alsbot/backups"
)

// This file has the names that other packages use. Their definitions and full documentation are in the packages below internal.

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

// Duration writes a duration as people say it: 40 s, 4 min, 1 h 30 min.
func Duration(d time.Duration) string { return prose.Duration(d) }

// Invisible reports whether a character is invisible, or changes how other text looks.
func Invisible(r rune) bool { return prose.Invisible(r) }

// Visible replaces invisible characters, and bytes that are not text, with their codes.
func Visible(s string) string { return prose.Visible(s) }

// Advise formats an advice. Arguments of the type Typed become its commands.
func Advise(format string, args ...any) Advice { return kernel.Advise(format, args...) }

// Mild reports whether a patch of this severity can wait.
func Mild(severity string) bool { return kernel.Mild(severity) }

// CoreOf returns the address of the core among the nodes, as kato names it.
func CoreOf(nodes []kato.Node, host string) string { return kernel.CoreOf(nodes, host) }

// Differences lists the changes from the shown plan to the present one that need a new approval.
func Differences(shown Plan, now Plan) []string { return kernel.Differences(shown, now) }

// InSentences joins the clauses of Differences into one text, which begins and ends as a clause does.
func InSentences(clauses []string) string { return kernel.InSentences(clauses) }

// SameCommands reports whether two plans run the same on the same nodes.
func SameCommands(a Plan, b Plan) bool { return kernel.SameCommands(a, b) }

// Command returns a request in normalised words.
func Command(r Request) string { return kernel.Command(r) }

// Code returns a word that a person typed as code, for a sentence.
func Code(word string) string { return kernel.Code(word) }

// CompleteWord suggests the next word of a command, as a shell completes it.
func CompleteWord(typed []string, last string, c Catalogue, values func(Kind, Named) []Suggestion) []Suggestion {
	return grammar.CompleteWord(typed, last, c, values)
}

// Crontab splits a crontab line that runs kato into its times and its kato command.
func Crontab(text string) (times string, command string) { return grammar.Crontab(text) }

// Usage returns the usage line of an operation: its words, arguments and flags.
func Usage(op Operation) string { return grammar.Usage(op) }

// Help returns the help for a command, for a family, or for all commands if the topic is "".
func Help(c Catalogue, topic string) (string, error) { return grammar.Help(c, topic) }

// Markdown returns the text of docs/commands.md: every command of the catalogue.
func Markdown(c Catalogue) string { return grammar.Markdown(c) }

// Overview returns the commands of a catalogue in groups.
func Overview(c Catalogue) (groups []HelpGroup) { return grammar.Overview(c) }

// DidYouMean returns a sentence with the names that s may have meant, or "" if none is near.
func DidYouMean(s string, names []string) string { return grammar.DidYouMean(s, names) }

// Parse reads one command. An error is a *Refusal that says what to type instead.
func Parse(text string, c Catalogue) (Request, error) { return grammar.Parse(text, c) }

// ReasonNote returns a sentence about how a command is read if arguments follow a reason without quotation marks.
func ReasonNote(text string, c Catalogue) string { return grammar.ReasonNote(text, c) }

// Join returns the words that a shell has made of a command as one text.
func Join(words []string) string { return grammar.Join(words) }

// ProbeClock returns the probe that ReadClock reads.
func ProbeClock(node string) Step { return probe.Clock(node) }

// ReadClock returns what a node's clock showed, or any node's if node is ""; the zero time if it could not be read.
func ReadClock(rs Results, node string) time.Time { return probe.ReadClock(rs, node) }

// SetsMaintenance reports whether a step sets maintenance mode, and to which value.
func SetsMaintenance(s Step) (on bool, ok bool) { return probe.SetsMaintenance(s) }

// RoleProbes returns the probes that Fallen and Operation.Holds read.
func RoleProbes(c Cluster) []Step { return probe.RoleProbes(c) }

// Fallen names the roles that a plan has started or restarted and that are down again.
func Fallen(c Cluster, p Plan, rs Results) (string, error) { return probe.Fallen(c, p, rs) }

// SurveySteps returns the probes that find a cluster's generation and nodes.
func SurveySteps(kato string) []Step { return probe.SurveySteps(kato) }

// ReadSurvey reads the results of the survey.
func ReadSurvey(rs Results, configured Generation) (Generation, string, []kato.Node, []Finding) {
	return probe.ReadSurvey(rs, configured)
}

// OldCodeWords says, as a clause, which roles run the old code, and names the last run that has left some; "" if none do.
func OldCodeWords(all []OldCode) (text string, run string) { return oldcode.Summary(all) }

// StillOld returns the roles on record that, according to kato's history, nobody has restarted since.
func StillOld(c Cluster, known []OldCode, rs Results) (left []OldCode) {
	return oldcode.Remaining(c, known, rs)
}

// UndatedHistory returns the probe of kato's history among some checks, if it is evidence only when it is read after the others.
func UndatedHistory(checks []Step, rs Results) (history Step, undated bool) {
	return probe.UndatedHistory(checks, rs)
}

// ProbesOldCode adds the probe that StillOld reads to a plan's checks.
func ProbesOldCode(c Cluster, checks []Step) []Step { return oldcode.WithProbe(c, checks) }

// DisruptionOf returns what the owners of apps notice of a plan.
func DisruptionOf(p Plan) Disruption { return impact.DisruptionOf(p) }

// NothingYet explains a request for later whose plan has nothing to do at present, such as a start behind a planned stop.
func NothingYet(r Request, p Plan) string { return impact.NothingYet(r, p) }

// Question says in one line what a request does: "Install dea-fix on @prod".
func Question(r Request, c Cluster, p Plan) string { return impact.Question(r, c, p) }

// Risk says which services a plan interrupts.
func Risk(p Plan) string { return impact.Risk(p) }

// Extent says which roles a plan stops, and how long that takes.
func Extent(p Plan) string { return impact.Extent(p) }

// ArchiveProbes returns the probes that check whether the archives on record are on their nodes.
func ArchiveProbes(c Cluster) []Step { return archives.ProbeAll(c) }

// BackupProbes returns the probes that check whether the verified backups are still on their nodes.
func BackupProbes(c Cluster) []Step { return archives.BackupProbes(c) }

// FindBackup returns the cluster with the last verified backup that still exists, and updates for the records.
func FindBackup(c Cluster, rs Results, look func(backups.Copy) backups.Copy) (Cluster, []backups.Archive) {
	return archives.FindBackup(c, rs, look)
}

// Contents lists the flags of an export that choose its contents, in the form that Archive stores.
func Contents(r Request) string { return archives.Contents(r) }

// HooksSurvey reports whether hooks need the cluster's list of nodes.
func HooksSurvey(hooks []Hook) bool { return procedure.HooksSurvey(hooks) }

// OldCodeAfter returns which roles run the old code once another run has ended.
func OldCodeAfter(c Cluster, before []OldCode, run string, started time.Time, p Plan, v Verdict) (left []OldCode) {
	return patch.OldCodeAfter(c, before, run, started, p, v)
}

// WithReadings returns the cluster with what the checks have read of its archives, and updates for the records.
func WithReadings(r Request, c Cluster, rs Results) (Cluster, []backups.Archive) {
	return backup.WithReadings(r, c, rs)
}

// AsideName returns the name that the file at an export's target gets.
func AsideName(target string, run string) string { return backup.AsideName(target, run) }

// ReadAtPath returns the SHA-256 of the archive at the path that an import names, or "".
func ReadAtPath(r Request, rs Results) string { return restore.ReadAtPath(r, rs) }

// Offer returns an advice to continue with certain commands, which get buttons.
func Offer(words string, commands ...Typed) Advice { return kernel.Offer(words, commands...) }

// TableText lays out rows as Verdict.Report has them.
func TableText(rows [][]string) string { return prose.Table(rows) }

// Count writes a number with its noun: "2 patches".
func Count(n int, noun string) string { return prose.Count(n, noun) }

// Size writes a number of bytes: 64 MiB.
func Size(n int64) string { return prose.Size(n) }

// Age says how long before now a time was.
func Age(now, t time.Time) string { return prose.Age(now, t) }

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

// NamedCluster returns the cluster that a command names, or "".
func NamedCluster(text string) string { return grammar.NamedCluster(text) }

// ParseForAnyKind is Parse for callers that don't know the kind of the command's cluster.
func ParseForAnyKind(text string, c Catalogue) (Request, error) {
	return grammar.ParseForAnyKind(text, c)
}

// Meant returns the operation of a catalogue that a name stands for, such as `os patch` for `patch install` on plain hosts.
func Meant(c Catalogue, name string) (Operation, bool) { return grammar.Meant(c, name) }

// ContactProbe returns the probe that shows whether alsbot can run commands on a plain host.
func ContactProbe(host string) Step { return probe.Contact(host) }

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

// RollProgress says what a roll has done to each of its nodes, in their order. It returns nil for a plan that is no roll.
func RollProgress(p Plan, rs Results) []NodeProgress { return roll.Progress(p, rs) }

// HealthProbes returns the probes for a step of the phase PhaseOthers or PhaseHealthy.
func HealthProbes(c Cluster, p Plan, s Step) []Step { return roll.HealthProbes(c, p, s) }

// Unhealthy says, as a clause, why the results of HealthProbes don't let a step end. It returns "" if they do.
func Unhealthy(c Cluster, p Plan, s Step, rs Results) string { return roll.Unhealthy(c, p, s, rs) }

// BootProbe returns the probe whose output BootID reads.
func BootProbe(node string) Step { return roll.BootProbe(node) }

// BootID returns the boot ID in the output of BootProbe, or "" if there is no well-formed one.
func BootID(output []byte) string { return turn.BootID(output) }

// RebootOrder returns the command of a step that reboots, in a form that a node obeys only while it has a certain boot ID.
func RebootOrder(s Step, bootID string) []string { return roll.RebootOrder(s, bootID) }

// RebootWanted reports whether a step has to reboot its node, given the results of the steps before it.
func RebootWanted(s Step, rs Results) bool { return roll.RebootWanted(s, rs) }

// MayReboot reports whether alsbot may reboot a node that has a certain boot ID.
func MayReboot(c Cluster, node, bootID string) bool { return roll.MayReboot(c, node, bootID) }

// GoodExit returns the exit status with which a step succeeds.
func GoodExit(s Step) int { return roll.GoodExit(s) }

// Unmet says, as a clause, why a result doesn't meet the Expect of its step. It returns "" if it does.
func Unmet(s Step, r Result) string { return roll.Unmet(s, r) }

// NodeName returns how a sentence names a node: by its name or IP, or as "the core".
func NodeName(node string) string { return kernel.NodeName(node) }
