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
	"alsbot/als/kato"
	"alsbot/backups"
)

// This file has the names that other packages use. Their definitions are in the packages below internal.

// Duration writes a duration as people say it: 40 s, 4 min, 1 h 30 min.
func Duration(d time.Duration) string { return prose.Duration(d) }

// Invisible reports whether people can't see a character, or see something
// else because of it: controls, zero widths, fillers that look like a blank,
// marks that change the direction of writing, separators, tags, private
// characters. Blanks, tabs and newlines are controls or blanks of their own;
// the caller decides about them.
func Invisible(r rune) bool { return prose.Invisible(r) }

// Visible replaces every invisible character, and every byte that is no text,
// with its code, so that what people read is all that there is. It does so with
// marks that cover other lines, too. Newlines and tabs stay, and so do other kinds
// of blanks.
func Visible(s string) string { return prose.Visible(s) }

// Advice is what a person can do next: a text for people, and beside it, as
// data, all that alsbot has to know of the text. Nothing reads the text again.
type Advice = kernel.Advice

// MaxOffers limits the commands that an advice offers. If there are more, Text
// names them all.
const MaxOffers = kernel.MaxOffers

// Typed is a command as a person types it. In a text it stands in back-ticks.
type Typed = kernel.Typed

// Advise returns an advice. Of the arguments, a Typed, each Typed of a list
// and the commands of another Advice become commands of this one. All others
// are text and nothing more, also if they contain back-ticks.
func Advise(format string, args ...any) Advice { return kernel.Advise(format, args...) }

// ReadOutput is the advice if there is no better one. This package does not
// know the run's ID, so the engine replaces it with a command.
var ReadOutput = kernel.ReadOutput

// Answer is what alsbot has made of one of its sources on a cluster's core.
type Answer = kernel.Answer

// FamilyBuiltin is the family of alsbot's own commands. They are answered from
// the store and run nothing on a node. The two that the parser itself knows are
// here; package jobs has the others, with their answers.
const FamilyBuiltin = kernel.FamilyBuiltin

// Catalogue is a list of operations.
type Catalogue = kernel.Catalogue

// Generation names a group of kato versions that behave alike.
type Generation = kernel.Generation

// Generations that alsbot knows.
const (
	ALS10 = kernel.ALS10
	ALS11 = kernel.ALS11
	ALS13 = kernel.ALS13
)

// Core names the cluster's core where its IP does not matter, or is not known.
const Core = kernel.Core

// Here is the Node of a step that alsbot does itself: see Step.Copy.
const Here = kernel.Here

// Cluster is what alsbot knows of a cluster when it plans an operation.
type Cluster = kernel.Cluster

// History is what the store knows of an operation on a cluster.
type History = kernel.History

// Host is a place for copies: a directory on the alsbot host, or
// s3://bucket/prefix.
type Host = kernel.Host

// Data is what monitoring, and the watch over maintenance mode, use of a
// verdict. A field is set only if the run could read it.
type Data = kernel.Data

// RoleCount is how many roles do not run.
type RoleCount = kernel.RoleCount

// PatchCount is how many patches are not installed.
type PatchCount = kernel.PatchCount

// UnknownSeverity is the severity of a patch for which kato tells none, or
// none that is a plain word. ALS 1.1 never tells one.
const UnknownSeverity = kernel.UnknownSeverity

// Mild reports whether people may choose when, or whether, they install a
// patch of this severity. All else is urgent: what is unknown may be required.
func Mild(severity string) bool { return kernel.Mild(severity) }

// Flags that every change takes.
const (
	FlagAt         = kernel.FlagAt
	FlagBreakGlass = kernel.FlagBreakGlass
)

// Hook adds tasks to an operation.
type Hook = kernel.Hook

// Impact is what an approver has to know first: what stops, for whom, on which
// nodes, and how long it took last time. It repeats in words what the plan has,
// and binds nothing.
type Impact = kernel.Impact

// Outage is a role that stops, and what that means for people.
type Outage = kernel.Outage

// CoreOf returns which of the nodes is the core, as kato names it: the one with
// the host name or address under which the core is configured, else the first
// with the role primary, else the one that is a loopback address or alone, or
// Core if none is known. A configured host that is a loopback address is the
// end of a tunnel, and tells nothing.
func CoreOf(nodes []kato.Node, host string) string { return kernel.CoreOf(nodes, host) }

// Agent is the monitoring agent that the config describes.
type Agent = kernel.Agent

// OldCode has the roles that a run of kato patch has changed and not restarted, because of
// --no-restart or because something ended the run too early.
type OldCode = kernel.OldCode

// Effect says how much an operation disturbs a cluster. Policy, approval and
// schedules depend on it.
type Effect = kernel.Effect

// Effects, the weakest first.
const (
	Read    = kernel.Read
	Change  = kernel.Change
	Restart = kernel.Restart
	Destroy = kernel.Destroy
)

// Effects lists the effects, the weakest first.
var Effects = kernel.Effects

// Subject is something of a cluster that is watched, and that operations
// change.
type Subject = kernel.Subject

// Subjects: the patches that are installed, and which roles run.
const (
	SubjectPatches = kernel.SubjectPatches
	SubjectRoles   = kernel.SubjectRoles
)

// Kind is the type of an argument or flag value. It decides which values are
// accepted.
type Kind = kernel.Kind

// Kinds of values. None of them accepts a leading dash, or a character outside
// ASCII.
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

// Named says what an argument names, so that a form can offer what there is.
type Named = kernel.Named

// What arguments name besides nodes and roles, which their kinds say.
const (
	NamesPatch    = kernel.NamesPatch
	NamesBackup   = kernel.NamesBackup
	NamesRun      = kernel.NamesRun
	NamesOpenRun  = kernel.NamesOpenRun
	NamesSchedule = kernel.NamesSchedule
	NamesCluster  = kernel.NamesCluster
)

// Param is one positional argument of an operation.
type Param = kernel.Param

// Flag is one --flag of an operation.
type Flag = kernel.Flag

// Operation is one thing that people can request. Parsing, help, suggestions,
// policy, planning, schedules, metrics and the table in the docs all read this
// value. A new operation is written in its family's file and listed in the
// catalogue.
//
// Every operation is one literal of this type, and three functions do its work: Checks reads the cluster, Plan turns the
// readings into steps, and Judge says how the run went. Write each by hand, or take a ready-made one and combine them freely:
//
//	one kato command that reads   Plan: PlanKatoRead, Judge: JudgeAnswer
//	one read on every node        Plan: PlanOnEveryNode, Judge: JudgeEveryNode
//	a change to a wanted state    Judge: judged, with a Plan that calls Plan.want
//	a list of commands            Checks: procedure.Checks, Plan: procedure.Plan, Judge: procedure.Judge
type Operation = kernel.Operation

// Level says what a finding does to a request.
type Level = kernel.Level

// Levels of findings.
const (
	Stop = kernel.Stop
	Warn = kernel.Warn
)

// Finding is something that a check found and that people should know.
type Finding = kernel.Finding

// Findings are what the checks of a plan have found.
type Findings = kernel.Findings

// Fact is something about the cluster that decides what a plan does. Approvers
// see the facts, and the digest covers them: if one changed, the approval no
// longer holds.
type Fact = kernel.Fact

// Plan is what a request would do, as data.
type Plan = kernel.Plan

// Target is how alsbot reaches a node and what it runs there, as the config
// says. The names are those of its keys.
type Target = kernel.Target

// Refusal is a request that cannot be carried out as it stands. alsbot tells
// the person who made it, and nothing runs.
type Refusal = kernel.Refusal

// Differences says in words, each a clause, what an approver of the shown plan
// would have to know of the present one: what it does otherwise, where and as
// whom, and which findings are new or worse. Better findings, and volatile ones
// that don't stop, are no difference, nor is the time in an archive's name. Without
// any, the approval holds for the present plan.
//
// A newer version of alsbot may find and say more, which is no difference either:
// what counts is what runs where, and the facts that both know.
func Differences(shown Plan, now Plan) []string { return kernel.Differences(shown, now) }

// InSentences joins the clauses of Differences into one text, which begins and ends as a clause does.
func InSentences(clauses []string) string { return kernel.InSentences(clauses) }

// SameCommands reports whether two plans run the same on the same nodes.
func SameCommands(a Plan, b Plan) bool { return kernel.SameCommands(a, b) }

// Platform is what the kernel's types need from the packages above them: the catalogue, and the code that reads and judges
// a kind of cluster. Plans and steps are stored as JSON, so they can't carry functions, yet callers know these abilities as
// their methods. Each function implements the method of the same name in this file, and takes the receiver first.
type Platform = kernel.Platform

// Request is a parsed command.
type Request = kernel.Request

// Command returns a request in normalised words. Parse reads them back to the
// same request.
func Command(r Request) string { return kernel.Command(r) }

// Step is one command on one node, as data: it can be shown to an approver,
// digested, stored, resumed after a crash and compared.
type Step = kernel.Step

// Save is a copy that a step's output becomes. The copy
// counts only if the output has this size and this SHA-256. The step runs with one
// more argument: the number of the first byte that is still missing, counted
// from 1.
type Save = kernel.Save

// Load is an archive that a step writes to its node. What arrives must have this
// size and SHA-256. The step runs several times, each time with one or two more
// arguments: see node/backups_put.sh.
type Load = kernel.Load

// Result is how one step ended.
type Result = kernel.Result

// Results are the results of several steps, in the order in which they ended.
type Results = kernel.Results

// Task is one command of a procedure or a hook, on one node or several. {PARAM}
// in On and Run stands for an argument, {RUN} for the run's ID and {CLUSTER} for
// the cluster's name.
//
// The names and the order of the fields are hashed into Operation.Definition. Changing them voids open requests.
type Task = kernel.Task

// Expect says how a command has to end.
type Expect = kernel.Expect

// Topic is a heading in the overview of help.
type Topic = kernel.Topic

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

// Listing is an operation's line in the overview of help.
type Listing = kernel.Listing

// RoleAction is what an operation does to the roles that its request names.
type RoleAction = kernel.RoleAction

// The actions on roles. An operation that restarts roles only as a side effect, as a patch does, has none.
const (
	StartsRoles   = kernel.StartsRoles
	StopsRoles    = kernel.StopsRoles
	RestartsRoles = kernel.RestartsRoles
	AddsRoles     = kernel.AddsRoles
	RemovesRoles  = kernel.RemovesRoles
)

// PatchAction is what an operation does to patches.
type PatchAction = kernel.PatchAction

// The actions on patches.
const (
	InstallsPatches = kernel.InstallsPatches
	RevertsPatches  = kernel.RevertsPatches
	ForgetsPatches  = kernel.ForgetsPatches
)

// Outcome is the result that a verdict states.
type Outcome = kernel.Outcome

// Outcomes.
const (
	Succeeded = kernel.Succeeded
	Failed    = kernel.Failed
	Waiting   = kernel.Waiting
	// Unconfirmed is the outcome of steps that ended, and whose effect could not
	// be seen. A read is never unconfirmed: it has failed.
	Unconfirmed = kernel.Unconfirmed
)

// Verdict is the result of a run, judged by effect.
type Verdict = kernel.Verdict

// Line is a line of a message. A place that knows its reader's time zone shows At in it.
type Line = kernel.Line

// Chart has a value for each label.
type Chart = kernel.Chart

// File is a file on a node.
type File = kernel.File

// Limits of one command. A longer one is refused, not cut.
const (
	MaxText = kernel.MaxText
)

// Code returns a word that a person typed as code, for a sentence. In quotation marks it could read
// as alsbot's own words, since many characters look like one that ends them.
func Code(word string) string { return kernel.Code(word) }

// CompleteWord suggests the next word of a command, as a shell completes it.
// typed has the words before it, last its beginning. values returns what there
// is of a kind; it may return more than fits.
func CompleteWord(typed []string, last string, c Catalogue, values func(Kind, Named) []Suggestion) []Suggestion {
	return grammar.CompleteWord(typed, last, c, values)
}

// Suggestion is one way to continue a command.
type Suggestion = grammar.Suggestion

// Crontab returns the times of a line of a crontab, and its command of kato. The times are "" for what
// only su runs, and both for any other text. The command has no redirections. It keeps everything else, such as
// a second command after &&, so that Parse refuses what alsbot can't do.
func Crontab(text string) (times string, command string) { return grammar.Crontab(text) }

// Usage returns the usage line of an operation: its words, arguments and
// flags.
func Usage(op Operation) string { return grammar.Usage(op) }

// Help returns the help for a topic as plain text: for "" all commands, for a
// command its details, for the first word of several commands all of them. An
// unknown topic is a *Refusal.
func Help(c Catalogue, topic string) (string, error) { return grammar.Help(c, topic) }

// Markdown returns the text of docs/commands.md: every command of the
// catalogue.
func Markdown(c Catalogue) string { return grammar.Markdown(c) }

// HelpGroup is the commands for one kind of work.
type HelpGroup = grammar.HelpGroup

// HelpLine is a command, and what it does in a few words.
type HelpLine = grammar.HelpLine

// Overview returns the commands of a catalogue in groups. Procedures come last, with their summaries.
func Overview(c Catalogue) (groups []HelpGroup) { return grammar.Overview(c) }

// DidYouMean returns a sentence with the names that s may have meant, or "" if
// none is near.
func DidYouMean(s string, names []string) string { return grammar.DidYouMean(s, names) }

// Parse reads one command. The grammar is the same in Slack, in a schedule and
// on the command line:
//
//	[verb …] [argument …] [--flag[=value] …] [--reason "…"] [@cluster]
//
// An error is a *Refusal that says what to type instead. If only an argument is
// missing, the request has all others. Parse checks only the
// form of the cluster's name; "" means that the command names none.
func Parse(text string, c Catalogue) (Request, error) { return grammar.Parse(text, c) }

// ReasonNote returns a sentence about how a command is read if arguments follow a reason without quotation marks.
// For any other command it returns "".
func ReasonNote(text string, c Catalogue) string { return grammar.ReasonNote(text, c) }

// The limits of a command: its number of words, and the length of its reason.
const (
	MaxWords  = grammar.MaxWords
	MaxReason = grammar.MaxReason
)

// Join returns the words that a shell has made of a command as one text. A word
// with blanks is a part of the command, as in `do "patch install"`, unless it is
// the value of a flag.
func Join(words []string) string { return grammar.Join(words) }

// ProbeClock returns the probe that ReadClock reads.
func ProbeClock(node string) Step { return probe.Clock(node) }

// ReadClock returns what a node's clock showed, or any node's if node is ""; the zero time
// if it could not be read.
func ReadClock(rs Results, node string) time.Time { return probe.ReadClock(rs, node) }

// SetsMaintenance reports whether a step sets maintenance mode, and to which
// value.
func SetsMaintenance(s Step) (on bool, ok bool) { return probe.SetsMaintenance(s) }

// RoleProbes returns the probes that Fallen and Holds read.
func RoleProbes(c Cluster) []Step { return probe.RoleProbes(c) }

// Fallen names, as a clause, the roles that a plan has started or restarted and
// that have fallen since. It returns "" if all of them run or are starting, and
// if the plan stops roles; an error if the probes could not be read.
func Fallen(c Cluster, p Plan, rs Results) (string, error) { return probe.Fallen(c, p, rs) }

// SurveySteps returns the probes that find a cluster's generation and nodes.
// kato is its path on the nodes.
func SurveySteps(kato string) []Step { return probe.SurveySteps(kato) }

// ReadSurvey reads the results of the survey. A configured generation takes
// precedence over the version. If the nodes cannot be listed, the cluster
// counts as its core alone, with a warning. A finding of level Stop means that
// nothing can be planned.
func ReadSurvey(rs Results, configured Generation) (Generation, string, []kato.Node, []Finding) {
	return probe.ReadSurvey(rs, configured)
}

// OldCodeWords says, as a clause, which roles run the old code, and names the last run that has left some;
// "" if none do.
func OldCodeWords(all []OldCode) (text string, run string) { return oldcode.Summary(all) }

// StillOld returns which of these roles run the old code also by kato's history, which has the
// restarts of others, and which of them its status lacks.
func StillOld(c Cluster, known []OldCode, rs Results) (left []OldCode) {
	return oldcode.Remaining(c, known, rs)
}

// ProbesOldCode adds to a plan's checks what tells whether others have restarted the roles on record.
func ProbesOldCode(c Cluster, checks []Step) []Step { return oldcode.WithProbe(c, checks) }

// Disruption is what the owners of apps notice of a run.
type Disruption = impact.Disruption

// DisruptionOf returns what the owners of apps notice of a plan. Roles that others stand in for are none of their business.
func DisruptionOf(p Plan) Disruption { return impact.DisruptionOf(p) }

// NothingYet explains a request for later whose plan has nothing to do at present, such as a start behind a planned stop.
func NothingYet(r Request, p Plan) string { return impact.NothingYet(r, p) }

// Question says in one line what a request does: "Install dea-fix on @prod". In Operation.Asks, {@} is the cluster, {target} that
// or one of its nodes, {PATH} and {backup} the argument, and {KEY} a fact of the plan.
func Question(r Request, c Cluster, p Plan) string { return impact.Question(r, c, p) }

// Risk says what a plan takes away from people.
func Risk(p Plan) string { return impact.Risk(p) }

// Extent says which roles a plan stops, and how long that takes.
func Extent(p Plan) string { return impact.Extent(p) }

// NoneNeedsMaintenance holds that kato does nothing on the core for which somebody may have
// turned maintenance mode on. It only warns: kato may hang.
var NoneNeedsMaintenance = precheck.NoneNeedsMaintenance

// Check says what a precondition is and how to read it. A Need applies it to one node.
type Check = precheck.Check

// Need is a precondition on one node.
type Need = precheck.Need

// RolesDown is the key of the finding that roles aren't running.
const RolesDown = precheck.RolesDown

// ArchiveProbes look whether the archives on record are on their nodes, for Found.
func ArchiveProbes(c Cluster) []Step { return archives.ProbeAll(c) }

// BackupProbes look whether the verified backups are still on their nodes.
func BackupProbes(c Cluster) []Step { return archives.BackupProbes(c) }

// FindBackup returns the cluster with the last verified backup that is somewhere: on its
// node, as BackupProbes have found, or where look finds a copy. It returns the news for the
// record, too.
func FindBackup(c Cluster, rs Results, look func(backups.Copy) backups.Copy) (Cluster, []backups.Archive) {
	return archives.FindBackup(c, rs, look)
}

// Contents lists the flags of an export that choose its contents, in the form
// that Archive stores.
func Contents(r Request) string { return archives.Contents(r) }

// HooksSurvey reports whether hooks need the cluster's list of nodes.
func HooksSurvey(hooks []Hook) bool { return procedure.HooksSurvey(hooks) }

// Procedure is an operation as lists of commands. Most come from the config, which has checked their values.
//
// The names and the order of the fields are hashed into Operation.Definition. Changing them voids open requests.
type Procedure = procedure.Procedure

// OldCodeAfter returns which roles run the old code once another run has ended.
func OldCodeAfter(c Cluster, before []OldCode, run string, started time.Time, p Plan, v Verdict) (left []OldCode) {
	return patch.OldCodeAfter(c, before, run, started, p, v)
}

// WithReadings returns the cluster with what the checks of a request have found of archives on
// record, and the news for the record.
func WithReadings(r Request, c Cluster, rs Results) (Cluster, []backups.Archive) {
	return backup.WithReadings(r, c, rs)
}

const (
	// SpareRoom is the disk space, in bytes, that a copy leaves free on the
	// alsbot host. The store may be on the same disk.
	SpareRoom = backup.SpareRoom
)

// AsideName returns the name that the file at an export's target gets.
func AsideName(target string, run string) string { return backup.AsideName(target, run) }

// ReadAtPath returns the SHA-256 of the archive that the checks of an import have read at the
// path that it names; "" if there is none.
func ReadAtPath(r Request, rs Results) string { return restore.ReadAtPath(r, rs) }

// NagiosChecks lists the checks of `alsbot nagios CHECK` that the Nagios
// configuration calls.
var NagiosChecks = monitor.NagiosChecks

// Offer returns an advice to continue with certain commands, which get buttons. words says what to do; its %s becomes the commands.
func Offer(words string, commands ...Typed) Advice {
	return kernel.Offer(words, commands...)
}

// TableText lays out rows as Verdict.Report has them.
func TableText(rows [][]string) string { return prose.Table(rows) }

// Count writes a number with its noun: "2 patches".
func Count(n int, noun string) string { return prose.Count(n, noun) }

// Size writes a number of bytes: 64 MiB.
func Size(n int64) string { return prose.Size(n) }

// Age says how long before now a time was.
func Age(now, t time.Time) string { return prose.Age(now, t) }
