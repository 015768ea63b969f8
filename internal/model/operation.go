// Package model defines what is requested, planned, run and stored: Request, Operation, Cluster, Step, Plan, Result, Verdict
// and Advice.
//
// What differs between operations is a field of Operation. Only the table in actions.go knows some of them by name.
//
// A plan is data. Its digest covers keys and commands but no labels, so texts can be reworded. A stored plan records which formula its
// digest has, so that approvals survive an upgrade. A person has seen only the warnings of a request's first plan: see IsSeen.
//
// Operation.Kinds says on which kinds of cluster a command exists, and Node.Name returns a plain host's name or an ALS node's address.
// Each kind has its own form of an operation. A form is a whole value, and inherits nothing. policy.Rules.OperationOf chooses the form,
// so no operation begins by asking for the kind.
package model

import (
	"alsbot/internal/machine/changelog"
)

// Effect says how much an operation disturbs a cluster. Policy, approval and
// schedules depend on it.
type Effect string

// Effects, the weakest first.
const (
	Read    Effect = "read"    // changes nothing
	Change  Effect = "change"  // changes something, no role restarts
	Restart Effect = "restart" // roles restart or stop
	Destroy Effect = "destroy" // data is overwritten or lost
)

// Effects lists the effects, the weakest first.
var Effects = []Effect{Read, Change, Restart, Destroy}

// Subject is a part of a cluster's state that monitoring reads and that operations change.
type Subject string

// Subjects: the patches that are installed, and which roles run.
const (
	SubjectPatches Subject = "patches"
	SubjectRoles   Subject = "roles"
)

// ValueKind is the type of an argument or flag value. It decides which values are
// accepted.
type ValueKind string

// Kinds of values. None of them accepts a leading dash, or a character outside
// ASCII.
const (
	KindName    ValueKind = "name"    // [A-Za-z0-9][A-Za-z0-9._-]{0,63}: patches, schedules, runs
	KindRole    ValueKind = "role"    // a role or role group
	KindIP      ValueKind = "ip"      // a node, as kato names it
	KindPath    ValueKind = "path"    // a clean absolute path
	KindArchive ValueKind = "archive" // a clean absolute path that ends in .tgz
	KindFile    ValueKind = "file"    // a clean absolute path whose last part doesn't begin with a dot
	KindSource  ValueKind = "source"  // an archive, the ID of a backup, or the host name of an old core
	KindVersion ValueKind = "version" // digits and dots
	KindPackage ValueKind = "package" // a Debian package, with its architecture if that is a foreign one
	KindRun     ValueKind = "run"     // the ID of a run, which is checked as a name
	KindSeconds ValueKind = "seconds" // a whole number, at most six digits
	KindPerson  ValueKind = "person"  // a name or a mention
	KindTime    ValueKind = "time"    // a time in a form that package when parses
	KindWords   ValueKind = "words"   // the rest of the line: a command

	KindSubject      ValueKind = "subject"        // the subject of a problem, or a part of it
	KindCluster      ValueKind = "cluster"        // the name of a cluster, with or without its @
	KindDuration     ValueKind = "duration"       // such as 2d or 36h
	KindPackageOrCVE ValueKind = "package or CVE" // as KindPackage, or an ID such as CVE-2026-1234
)

// Named says what kind of thing an argument names, so that a form can offer the existing ones.
type Named string

// The things that arguments name. Nodes and roles need no entry, because their ValueKind identifies them.
const (
	NamesPatch       Named = "patch" // a patch that is not installed
	NamesBackup      Named = "backup"
	NamesRun         Named = "run"
	NamesOpenRun     Named = "open run"     // a run that hasn't ended
	NamesUpdate      Named = "update"       // a run of `os patch` that installed packages
	NamesImageUpdate Named = "image update" // a run of `stacks update`
	NamesSchedule    Named = "schedule"
	NamesCluster     Named = "cluster"
)

// Param is one positional argument of an operation.
type Param struct {
	Name     string // in capitals, as the usage shows it
	Kind     ValueKind
	Names    Named // "" for anything else
	Optional bool
	Many     bool // takes all remaining words; only the last parameter may
	Help     string
	// OneOf lists the values that are accepted. If it is empty, every value of the kind is accepted.
	OneOf []string
	// Pattern is a regular expression that the whole value has to match; "" is none.
	Pattern string
	// Files makes a procedure's parameter the ID of a produced file whose name matches this pattern of
	// path.Match. In the steps, the parameter then stands for the file's path. An empty value
	// is left out of the JSON, so that it doesn't change a procedure's Definition.
	Files string `json:",omitempty"`
}

// Flag is one --flag of an operation.
type Flag struct {
	Name   string    // without the dashes
	Kind   ValueKind // "" for a flag without a value
	Repeat bool
	// Required is true if the operation can't do without it.
	Required bool
	// Group names flags that belong together. The usage shows the group instead
	// of the flags.
	Group string
	Help  string
	// Label is what a form calls the flag; "" if the flag's name, or the help of a switch, is enough.
	Label string
	// Common is true for a flag that every change takes. Such a flag says how the run starts, not what it does.
	Common bool
	// IsDefault is true for a switch that only states the default. Forms leave it out.
	IsDefault bool
	// Since is the first version of Stackato whose kato supports the flag; "" if all versions do.
	Since string
}

// Operation is one thing that people can request. Parsing, help, suggestions,
// policy, planning, schedules, metrics and the table in the docs all read this
// value. A new operation is written in its family's package and listed in the
// catalogue.
//
// Every operation is one literal of this type, and three functions do its work: Checks reads the cluster, Plan turns the
// readings into steps, and Judge says how the run went. Write each by hand, or take a ready-made one and combine them freely:
//
//	one kato command that reads   Plan: probe.PlanKatoRead, Judge: probe.JudgeAnswer
//	one read on every node        Plan: probe.PlanOnEveryNode, Judge: probe.JudgeEveryNode
//	a change to a desired state   Judge: judge.ByDesiredState, with a Plan that calls judge.SetDesiredState
//	a list of commands            Checks: procedure.Checks, Plan: procedure.Plan, Judge: procedure.Judge
type Operation struct {
	Name string // the words to type, e.g. "patch install"
	Also string // other words that people type for it, separated by blanks
	// Alias is one word that stands for Name; "" if there is none.
	Alias string
	// Shell contains the command lines on a node that do the same, where more than "kato" is in front of Name.
	Shell   []string
	Family  string // its heading in help
	Summary string // one sentence, lower case, no full stop
	Detail  string // what people should know before using it; may be empty
	Asks    string // what approvers are asked, with the placeholders of Question; "" is the command
	Loses   string // what approvers have to know first, if that is not which roles stop
	Proof   string // what has to be true after a successful run, in one or more sentences; "" for reads
	Example string // one whole command
	Params  []Param
	Flags   []Flag

	// Cautions contains the paragraphs of Detail that the reference repeats. Most of them warn of a loss of data or service.
	Cautions []string

	// Kinds says which kinds of cluster have the operation. The zero value is ALS only.
	Kinds Kinds
	// AdaptToHosts turns a copy of the operation into its form for plain hosts. The function Both sets it.
	// It is nil if the two kinds of cluster share one form.
	AdaptToHosts func(*Operation)
	// HostsCommand names the operation that this operation's name stands for on plain hosts; "" if there is none.
	HostsCommand string
	// NeedsSources is true if plain hosts have the operation only with backup.sources.
	NeedsSources bool
	// Clusters lists the only clusters on which the operation is available. If it is empty, the operation is available on all.
	Clusters []string
	// Who contains the Slack IDs of the people and user groups who may request the operation, if their access allows it at all.
	// If it is empty, everyone may.
	Who []string
	// Definition identifies what the config says of a procedure; "" for alsbot's own
	// operations.
	Definition string
	// Effect returns the effect of a request. Flags may change it.
	Effect func(Request) Effect
	// Changes lists what a run of the operation may change, besides the roles that its effect implies. What monitoring knew about
	// those subjects is then out of date. Changes doesn't apply to a run whose effect is Read.
	Changes []Subject
	// Listing is the operation's line in the overview of help. Procedures have none.
	Listing HelpListing
	// Overridable lets a procedure of the same name replace the operation. Every new operation sets it, because an
	// existing config may already use the name.
	Overridable bool
	// Automatic is true if alsbot also starts the operation by itself, without approval.
	Automatic bool
	// PostsOnlyChanges is true if a schedule posts the operation's answer only when the answer has changed.
	PostsOnlyChanges bool
	// Purpose is what the operation does with backups; "" if it isn't about any.
	Purpose Purpose
	// Restores names the export whose archives contain all that this import needs, although they don't cover the cluster.
	Restores string

	// Builtin is true for the commands of alsbot itself (help, runs, cancel, …).
	// The engine answers them from the store. They run nothing on a node, and
	// have only grammar and effect here.
	Builtin bool
	// Reasoned is true if the operation needs a --reason.
	Reasoned bool
	// Guarded is true if the operation needs approval whatever the config says.
	Guarded bool
	// GuardedWith names a flag that makes the operation need approval whatever the config says; "" if none.
	GuardedWith string
	// Private is true if the file that the operation makes is for the person who
	// asks. It then needs an operator even if it only reads, and cannot be
	// scheduled.
	Private bool
	// Confidential is true for a read whose answer may contain secrets that can't be masked. It needs an operator or an approver.
	Confidential bool
	// ListsFiles is true for a Confidential read whose answer contains the names of files in backups. Like a restore, it needs an
	// operator. Only its requester sees the answer, so it can't be scheduled.
	ListsFiles bool
	// Leaves reports whether the checks of a request connect to a machine outside the cluster, which the request names; nil stands
	// for no. Such a request needs an operator even if it only runs the checks.
	Leaves func(Request) bool
	// Survey is true if Checks and Plan need the cluster's generation and nodes.
	// Without it, Cluster contains only what the config says.
	Survey bool
	// Archives is true if Checks and Plan need the cluster's archives and last
	// good backup in History.
	Archives bool
	// Relies is true if only the last verified backup can undo the operation, or if the operation reports that backup.
	// alsbot then checks that History.Backup still exists.
	Relies bool
	// AnyCluster is true if the archive that a request names may belong to another cluster. History.Archives then contains the
	// archive, if the person is an operator there too.
	AnyCluster bool
	// Holds says why a run must not continue after a step that ended with status 0. It gets the results of the steps and
	// of probe.RoleProbes. waits is true if the blocker may soon go away. A nil Holds never stops a run.
	Holds func(c Cluster, p Plan, after Step, rs Results) (why string, waits bool)
	// Scratch is true for an operation that runs only on a scratch cluster. What it destroys there is worth nothing, so it needs no
	// approval and can be scheduled. History.Archives then also contains the last good backup of every other cluster of which the
	// person is an operator.
	Scratch bool
	// Wide is true for an operation that affects the whole cluster unless the request names a role or a node.
	Wide bool
	// Resumes is true for an operation that brings service back. It may start late, and after another run failed.
	Resumes bool
	// Aside is true for an operation that changes something, but leaves the cluster as it is. Its runs and the runs that change the
	// cluster don't wait for each other.
	Aside bool
	// Earlier is true if the operation needs the cluster's earlier archives in
	// History, to compare a new one with.
	Earlier bool
	// Images is true if the operation is about the images of Compose stacks, and needs the cluster's Images and Sources.
	Images bool
	// Agent is true if the operation needs the cluster's Agent.
	Agent bool

	// Shows returns the commands, without the cluster, that show people what a request changed; nil stands for `status`.
	// alsbot suggests them when a run's outcome is unknown.
	Shows func(Request) []string

	// LeavesPartialChange reports whether an interrupted step may leave the cluster half changed; nil stands for yes.
	LeavesPartialChange func(Step) bool
	// ComputeFigures returns the Figures of a step that has Weigh set, from the results of the steps before it.
	ComputeFigures func(Request, Cluster, Plan, Step, Results) []int64
	// ChooseLatest replaces `latest` in a request by the ID of a backup; nil stands for the cluster's last verified backup.
	ChooseLatest func(Request, Cluster) (Request, error)
	// AlignPlan returns the plan that approvers saw, with those details of a later plan that may differ without a new
	// approval; nil if there are none.
	AlignPlan func(shown, later Plan) Plan
	// NotRestarted returns Unturned and Untouched for the verdict on a run; nil if the operation leaves no role with old code.
	NotRestarted func(Request, Cluster, Plan, Results, Outcome) (unturned, untouched RolePairs)

	// Checks returns the read-only probes that Plan needs; nil stands for none.
	Checks func(Request, Cluster) ([]Step, error)
	// FurtherChecks returns the probes that follow from the results so far; nil stands for none. It is called until all of them have run.
	FurtherChecks func(Request, Cluster, Results) []Step
	// Changelogs says which changelogs Plan and Judge need in History, after some results; nil stands for none.
	Changelogs func(Request, Cluster, Results) changelog.Needs
	// Rechecks returns the checks that have to run again once History contains those changelogs; nil stands for none.
	Rechecks func(Request, Cluster, Results) []Step
	// Plan turns the request and the results of Checks into steps, facts and
	// findings. For the same state of the cluster it returns the same digest. An
	// error is a refusal in words (see Refusal).
	Plan func(Request, Cluster, Results) (Plan, error)
	// Judge decides from the results of the steps and of the verification
	// whether the run worked. It is called after the last step, even if a step
	// failed.
	Judge func(Request, Cluster, Plan, Results) Verdict
}

// FamilyBuiltin is the family of alsbot's own commands. They are answered from the store and run nothing on a node. Package grammar
// defines the two that the parser itself knows; package jobs defines the others, with their answers.
const FamilyBuiltin = "alsbot"

// FamilyProcedures is the family of the operations that the config defines.
const FamilyProcedures = "procedures"

// FixedShows returns an Operation.Shows that gives the same commands for every request.
func FixedShows(commands ...string) func(Request) []string {
	return func(Request) []string { return commands }
}

// FixedEffect returns the Effect of an operation whose flags don't change its effect.
func FixedEffect(e Effect) func(Request) Effect { return func(Request) Effect { return e } }

// WithAlias returns the operation with one word that stands for its name.
func (op Operation) WithAlias(alias string) Operation {
	op.Alias = alias
	return op
}

// NeedsName reports whether whoever approves a request should type the cluster's name, because the request destroys data or affects
// the whole cluster.
func (op Operation) NeedsName(r Request) bool {
	// A Scratch operation runs only on a cluster that holds nothing of value.
	destroysData := op.Effect(r) == Destroy && !op.Scratch
	// A Wide operation works on everything unless the request names a role or a node.
	takesWholeCluster := op.Wide && len(r.Args) == 0 && !r.Has(FlagNode)
	return destroysData || takesWholeCluster
}

// Catalogue is a list of operations.
type Catalogue []Operation

// Find returns the operation with this name.
func (c Catalogue) Find(name string) (Operation, bool) {
	for _, op := range c {
		if op.Name == name {
			return op, true
		}
	}
	return Operation{}, false
}
