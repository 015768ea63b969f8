package als

import (
	"slices"
	"time"

	"alsbot/als/kato"
	"alsbot/backups"
	"alsbot/internal/apt"
	"alsbot/internal/grammar"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/ops/backup"
	"alsbot/internal/ops/katopatch"
	"alsbot/internal/ops/restore"
	"alsbot/internal/planning/archives"
	"alsbot/internal/planning/impact"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/planning/probe"
	"alsbot/internal/planning/procedure"
	"alsbot/internal/planning/roll"
	"alsbot/internal/text/prose"
)

// alsbot itself calls none of these functions. Add none.

// Duration writes a duration as people say it: 40 s, 4 min, 1 h 30 min.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Duration(d time.Duration) string { return prose.Duration(d) }

// Invisible reports whether a character is invisible, or changes how other text looks.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Invisible(r rune) bool { return prose.Invisible(r) }

// Visible replaces invisible characters, and bytes that are not text, with their codes.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Visible(s string) string { return prose.Visible(s) }

// Advise formats an advice. Arguments of the type Typed become its commands.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Advise(format string, args ...any) Advice { return model.Advise(format, args...) }

// Mild reports whether a patch of this severity can wait.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Mild(severity string) bool { return model.Mild(severity) }

// CoreOf returns the address of the core among the nodes, as kato names it.
//
// Deprecated: It remains for programs that were built on an earlier release.
func CoreOf(nodes []kato.Node, host string) string { return model.CoreOf(nodes, host) }

// Differences lists the changes from the shown plan to the present one that need a new approval.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Differences(shown Plan, now Plan) []string { return model.Differences(shown, now) }

// InSentences joins the clauses of Differences into one text, which begins and ends as a clause does.
//
// Deprecated: It remains for programs that were built on an earlier release.
func InSentences(clauses []string) string { return model.InSentences(clauses) }

// SameCommands reports whether two plans run the same on the same nodes.
//
// Deprecated: It remains for programs that were built on an earlier release.
func SameCommands(a Plan, b Plan) bool { return model.SameCommands(a, b) }

// Command returns a request in normalised words.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Command(r Request) string { return model.Command(r) }

// Code returns a word that a person typed as code, for a sentence.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Code(word string) string { return model.Code(word) }

// CompleteWord suggests the next word of a command, as a shell completes it.
//
// Deprecated: It remains for programs that were built on an earlier release.
func CompleteWord(typed []string, last string, c Catalogue, values func(Kind, Named) []Suggestion) []Suggestion {
	return grammar.CompleteWord(typed, last, c, values)
}

// Crontab splits a crontab line that runs kato into its times and its kato command.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Crontab(text string) (times string, command string) { return grammar.Crontab(text) }

// Usage returns the usage line of an operation: its words, arguments and flags.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Usage(op Operation) string { return grammar.Usage(op) }

// Help returns the help for a command, for a family, or for all commands if the topic is "".
//
// Deprecated: It remains for programs that were built on an earlier release.
func Help(c Catalogue, topic string) (string, error) { return grammar.Help(c, topic) }

// Markdown returns the text of docs/reference/commands.md: every command of the catalogue.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Markdown(c Catalogue) string { return grammar.Markdown(c) }

// Overview returns the commands of a catalogue in groups.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Overview(c Catalogue) (groups []HelpGroup) { return grammar.Overview(c) }

// DidYouMean returns a sentence with the names that s may have meant, or "" if none is near.
//
// Deprecated: It remains for programs that were built on an earlier release.
func DidYouMean(s string, names []string) string { return grammar.DidYouMean(s, names) }

// Parse reads one command. An error is a *Refusal that says what to type instead.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Parse(text string, c Catalogue) (Request, error) { return grammar.Parse(text, c) }

// ReasonNote returns a sentence about how a command is read if arguments follow a reason without quotation marks.
//
// Deprecated: It remains for programs that were built on an earlier release.
func ReasonNote(text string, c Catalogue) string { return grammar.ReasonNote(text, c) }

// Join returns the words that a shell has made of a command as one text.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Join(words []string) string { return grammar.Join(words) }

// ProbeClock returns the probe that ReadClock reads.
//
// Deprecated: It remains for programs that were built on an earlier release.
func ProbeClock(node string) Step { return probe.Clock(node) }

// ReadClock returns what a node's clock showed, or any node's if node is ""; the zero time if it could not be read.
//
// Deprecated: It remains for programs that were built on an earlier release.
func ReadClock(rs Results, node string) time.Time { return probe.ReadClock(rs, node) }

// SetsMaintenance reports whether a step sets maintenance mode, and to which value.
//
// Deprecated: It remains for programs that were built on an earlier release.
func SetsMaintenance(s Step) (on bool, ok bool) { return probe.SetsMaintenance(s) }

// RoleProbes returns the probes that Fallen and Operation.Holds read.
//
// Deprecated: It remains for programs that were built on an earlier release.
func RoleProbes(c Cluster) []Step { return probe.RoleProbes(c) }

// Fallen names the roles that a plan has started or restarted and that are down again.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Fallen(c Cluster, p Plan, rs Results) (string, error) { return probe.Fallen(c, p, rs) }

// SurveySteps returns the probes that find a cluster's generation and nodes.
//
// Deprecated: It remains for programs that were built on an earlier release.
func SurveySteps(kato string) []Step { return probe.SurveySteps(kato) }

// ReadSurvey reads the results of the survey.
//
// Deprecated: It remains for programs that were built on an earlier release.
func ReadSurvey(rs Results, configured Generation) (Generation, string, []kato.Node, []Finding) {
	return probe.ReadSurvey(rs, configured)
}

// OldCodeWords says, as a clause, which roles run the old code, and names the last run that has left some; "" if none do.
//
// Deprecated: It remains for programs that were built on an earlier release.
func OldCodeWords(all []OldCode) (text string, run string) { return oldcode.Summary(all) }

// StillOld returns the roles on record that, according to kato's history, nobody has restarted since.
//
// Deprecated: It remains for programs that were built on an earlier release.
func StillOld(c Cluster, known []OldCode, rs Results) (left []OldCode) {
	return oldcode.Remaining(c, known, rs)
}

// UndatedHistory returns the probe of kato's history among some checks, if it is evidence only when it is read after the others.
//
// Deprecated: It remains for programs that were built on an earlier release.
func UndatedHistory(checks []Step, rs Results) (history Step, undated bool) {
	return probe.UndatedHistory(checks, rs)
}

// ProbesOldCode adds the probe that StillOld reads to a plan's checks.
//
// Deprecated: It remains for programs that were built on an earlier release.
func ProbesOldCode(c Cluster, checks []Step) []Step { return oldcode.WithProbe(c, checks) }

// DisruptionOf returns what the owners of apps notice of a plan.
//
// Deprecated: It remains for programs that were built on an earlier release.
func DisruptionOf(p Plan) Disruption { return impact.DisruptionOf(p) }

// NothingYet explains a request for later whose plan has nothing to do at present, such as a start behind a planned stop.
//
// Deprecated: It remains for programs that were built on an earlier release.
func NothingYet(r Request, p Plan) string { return impact.NothingYet(r, p) }

// Question says in one line what a request does: "Install dea-fix on @prod".
//
// Deprecated: It remains for programs that were built on an earlier release.
func Question(r Request, c Cluster, p Plan) string { return impact.Question(r, c, p) }

// Risk says which services a plan interrupts.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Risk(p Plan) string { return impact.Risk(p) }

// Extent says which roles a plan stops, and how long that takes.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Extent(p Plan) string { return impact.Extent(p) }

// ArchiveProbes returns the probes that check whether the archives on record are on their nodes.
//
// Deprecated: It remains for programs that were built on an earlier release.
func ArchiveProbes(c Cluster) []Step { return archives.ProbeAll(c) }

// BackupProbes returns the probes that check whether the verified backups are still on their nodes.
//
// Deprecated: It remains for programs that were built on an earlier release.
func BackupProbes(c Cluster) []Step { return archives.BackupProbes(c) }

// FindBackup returns the cluster with the last verified backup that still exists, and updates for the records.
//
// Deprecated: It remains for programs that were built on an earlier release.
func FindBackup(c Cluster, rs Results, look func(backups.Copy) backups.Copy) (Cluster, []backups.Archive) {
	return archives.FindBackup(c, rs, look)
}

// Contents lists the flags of an export that choose its contents, in the form that Archive stores.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Contents(r Request) string { return archives.Contents(r) }

// HooksSurvey reports whether hooks need the cluster's list of nodes.
//
// Deprecated: It remains for programs that were built on an earlier release.
func HooksSurvey(hooks []Hook) bool { return procedure.HooksSurvey(hooks) }

// OldCodeAfter returns which roles run the old code once another run has ended.
//
// Deprecated: It remains for programs that were built on an earlier release.
func OldCodeAfter(c Cluster, before []OldCode, run string, started time.Time, p Plan, v Verdict) (left []OldCode) {
	return katopatch.OldCodeAfter(c, before, run, started, p, v)
}

// WithReadings returns the cluster with what the checks have read of its archives, and updates for the records.
//
// Deprecated: It remains for programs that were built on an earlier release.
func WithReadings(r Request, c Cluster, rs Results) (Cluster, []backups.Archive) {
	return backup.WithReadings(r, c, rs)
}

// AsideName returns the name that the file at an export's target gets.
//
// Deprecated: It remains for programs that were built on an earlier release.
func AsideName(target string, run string) string { return backup.AsideName(target, run) }

// ReadAtPath returns the SHA-256 of the archive at the path that an import names, or "".
//
// Deprecated: It remains for programs that were built on an earlier release.
func ReadAtPath(r Request, rs Results) string { return restore.ReadAtPath(r, rs) }

// Offer returns an advice to continue with certain commands, which get buttons.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Offer(words string, commands ...Typed) Advice { return model.Offer(words, commands...) }

// TableText lays out rows as Verdict.Report has them.
//
// Deprecated: It remains for programs that were built on an earlier release.
func TableText(rows [][]string) string { return prose.Table(rows) }

// Count writes a number with its noun: "2 patches".
//
// Deprecated: It remains for programs that were built on an earlier release.
func Count(n int, noun string) string { return prose.Count(n, noun) }

// Size writes a number of bytes: 64 MiB.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Size(n int64) string { return prose.Size(n) }

// Age says how long before now a time was.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Age(now, t time.Time) string { return prose.Age(now, t) }

// NamedCluster returns the cluster that a command names, or "".
//
// Deprecated: It remains for programs that were built on an earlier release.
func NamedCluster(text string) string { return grammar.NamedCluster(text) }

// ParseForAnyKind is Parse for callers that don't know the kind of the command's cluster.
//
// Deprecated: It remains for programs that were built on an earlier release.
func ParseForAnyKind(text string, c Catalogue) (Request, error) {
	return grammar.ParseForAnyKind(text, c)
}

// Meant returns the operation of a catalogue that a name stands for, such as `os patch` for `patch install` on plain hosts.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Meant(c Catalogue, name string) (Operation, bool) { return grammar.Meant(c, name) }

// ContactProbe returns the probe that shows whether alsbot can run commands on a plain host.
//
// Deprecated: It remains for programs that were built on an earlier release.
func ContactProbe(host string) Step { return probe.Contact(host) }

// RollProgress says what a roll has done to each of its nodes, in their order. It returns nil for a plan that is no roll.
//
// Deprecated: It remains for programs that were built on an earlier release.
func RollProgress(p Plan, rs Results) []NodeProgress { return roll.Progress(p, rs) }

// HealthProbes returns the probes for a step of the phase PhaseOthers or PhaseHealthy.
//
// Deprecated: It remains for programs that were built on an earlier release.
func HealthProbes(c Cluster, p Plan, s Step) []Step {
	var probes []Step
	list := roll.ChecklistOf(c, p.Health)
	for _, node := range checkedBy(c, s) {
		probes = append(probes, list.Of(node)...)
	}
	return model.UniqueSteps(probes)
}

// checkedBy returns the nodes that have to be healthy in a roll with a budget of 1: the others before a turn, and the node itself after it.
func checkedBy(c Cluster, s Step) []string {
	if s.Turn.Phase != PhaseOthers {
		return []string{s.Turn.Node}
	}
	return slices.DeleteFunc(c.NodeNames(), func(node string) bool { return node == s.Turn.Node })
}

// Unhealthy says, as a clause, why the results of HealthProbes don't let a step end. It returns "" if they do.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Unhealthy(c Cluster, p Plan, s Step, rs Results) string {
	checklist := roll.ChecklistOf(c, p.Health)
	for _, node := range checkedBy(c, s) {
		if why := checklist.Unhealthy(rs, node); why != "" {
			return why
		}
	}
	return ""
}

// BootProbe returns the probe whose output BootID reads.
//
// Deprecated: It remains for programs that were built on an earlier release.
func BootProbe(node string) Step { return roll.BootProbe(node) }

// BootID returns the boot ID in the output of BootProbe, or "" if there is no well-formed one.
//
// Deprecated: It remains for programs that were built on an earlier release.
func BootID(output []byte) string { return turn.BootID(output) }

// RebootOrder returns the command of a step that reboots, in a form that a node obeys only while it has a certain boot ID.
//
// Deprecated: It remains for programs that were built on an earlier release.
func RebootOrder(s Step, bootID string) []string { return roll.RebootOrder(s, bootID) }

// RebootWanted reports whether a step has to reboot its node, given the results of the steps before it.
//
// Deprecated: It remains for programs that were built on an earlier release.
func RebootWanted(s Step, rs Results) bool { return roll.RebootWanted(s, rs) }

// MayReboot reports whether alsbot may reboot a node that has a certain boot ID.
//
// Deprecated: It remains for programs that were built on an earlier release.
func MayReboot(c Cluster, node, bootID string) bool { return roll.MayReboot(c, node, bootID) }

// GoodExit returns the exit status with which a step succeeds.
//
// Deprecated: It remains for programs that were built on an earlier release.
func GoodExit(s Step) int { return roll.GoodExit(s) }

// Unmet says, as a clause, why a result doesn't meet the Expect of its step. It returns "" if it does.
//
// Deprecated: It remains for programs that were built on an earlier release.
func Unmet(s Step, r Result) string { return roll.Unmet(s, r) }

// NodeName returns how a sentence names a node: by its name or IP, or as "the core".
//
// Deprecated: It remains for programs that were built on an earlier release.
func NodeName(node string) string { return model.NodeName(node) }

// CompareVersions orders two versions of a package by dpkg's rules.
//
// Deprecated: It remains for programs that were built on an earlier release.
func CompareVersions(a, b string) int { return apt.CompareVersions(a, b) }

// UpToThree names up to three things, and counts the others.
//
// Deprecated: It remains for programs that were built on an earlier release.
func UpToThree(names []string) string { return prose.UpToThree(names) }

// DurationOf says in a sentence how long a plan took last time.
//
// Deprecated: It remains for programs that were built on an earlier release.
func DurationOf(p Plan) string { return model.DurationNoteOf(p) }
