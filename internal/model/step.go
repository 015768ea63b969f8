package model

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/model/backups"
	"alsbot/internal/model/turn"
)

// Step is one command on one node, as data: it can be shown to an approver,
// digested, stored, resumed after a crash and compared.
type Step struct {
	// Key finds the step's result and is part of the plan's digest. It never
	// changes, and is unique within a node and a part of the plan. It is "" in
	// plans stored before steps had keys: see ResultKey.
	Key  string   `json:"key,omitempty"`
	Name string   `json:"name"` // the label: what it does, for people, e.g. "install patches"
	Node string   `json:"node"` // a host's name, an ALS node's address, or Core
	Argv []string `json:"argv"`
	// Figures are appended to Argv when the step runs. The digest does not cover them, because they change by themselves, as the usual
	// size of an archive does. That is safe, because numbers can't turn the step into another command.
	Figures []int64 `json:"figures,omitempty"`
	// Exempt contains the units that the step must not restart, because its Guard found that they wouldn't start again. They are
	// appended to Argv too. The digest doesn't cover them, since the step can only do less.
	Exempt []string `json:"exempt,omitempty"`
	// Weigh marks a step whose Figures come from the results of earlier steps. Weighed computes them once, when the step begins.
	Weigh bool `json:"weigh,omitempty"`
	// Secret is the path of a secret in the config. The command reads its value
	// as the one line of its stdin. The value is in no plan, record or output.
	Secret string `json:"secret,omitempty"`
	// Always marks a clean-up step. It runs even if a step before it failed.
	Always bool `json:"always,omitempty"`
	// Tolerate lets the plan continue if the step's exit status is not 0.
	Tolerate bool `json:"tolerate,omitempty"`
	// Harmless marks a command that changes no live data. If its outcome is unknown, it counts as failed, and the run needs no person.
	Harmless bool `json:"harmless,omitempty"`
	// Produces is set on the step that alsbot adds after a task with Task.Produces. It is the path of that task's file, whose
	// size and checksum this step reads to record a backup.
	Produces string `json:"produces,omitempty"`
	// Repeatable marks a read that may run again at no cost. It may use a plain
	// exec instead of the durable protocol.
	Repeatable bool `json:"repeatable,omitempty"`
	// Parallel lets a step run together with the same step on other nodes: a procedure's read (see RunsWith), a download
	// or a backup. The steps of one host keep their order.
	Parallel bool `json:"parallel,omitempty"`
	// Last marks a check that runs after all other checks of its list, which may take hours, so that its answer is as new as possible.
	// If no check can take long, the planner runs it together with the others, unless it is VeryLast.
	Last bool `json:"last,omitempty"`
	// VeryLast makes a probe that is Last also wait for the other Last probes. The best evidence has to be the newest: otherwise, what
	// somebody does by hand while kato lists its history would count as the work of the step.
	VeryLast bool `json:"very_last,omitempty"`
	// Save stores what the step prints as a file on the alsbot host. The step's
	// recorded output is then what became of the file, as key=value lines.
	Save *Save `json:"save,omitempty"`
	// Copy makes alsbot itself read this copy of an archive in full, to compute its SHA-256. No command runs on a node: Node is
	// the constant [Here], and Argv only names the copy for people and the digest. The output is key=value lines, as when a
	// node checks an archive.
	Copy *backups.Copy `json:"copy,omitempty"`
	// Load gives the step an archive as its stdin. Such a step is Repeatable, and
	// continues where an earlier try was interrupted.
	Load *Load `json:"load,omitempty"`
	// Expect says how a procedure's command has to end; nil means with status 0.
	Expect *Expect `json:"expect,omitempty"`
	// Limit ends a step that takes longer. 0 is the default: 2 minutes for a
	// check, 12 hours for a step.
	Limit time.Duration `json:"limit,omitempty"`
	// Turn places the step in a roll. It is zero for all other steps.
	Turn turn.Part `json:"turn,omitzero"`
	Conduct
}

// Conduct says how alsbot treats a step beyond running it once. The digest covers it unless it is zero.
type Conduct struct {
	// Finishes marks a command that must not be interrupted, such as dpkg. A cancel or a time limit waits for its end.
	Finishes bool `json:"finishes,omitempty"`
	// Enforced makes the step fail as soon as it doesn't meet its Expect. Otherwise only the verdict checks Expect.
	Enforced bool `json:"enforced,omitempty"`
	// Reboots marks a command that reboots its node. The step ends when the node has a new boot ID.
	Reboots bool `json:"reboots,omitempty"`
	// If is the key of an earlier probe on the same node. The node reboots only if that probe printed reboot=yes.
	If string `json:"if,omitempty"`
	// Guard says what happens to the step if an inspection of its host, just before, shows that the step would lose a service.
	Guard turn.Guard `json:"guard,omitempty"`
	// Patience is how long alsbot waits: for a node to return or to be healthy, in a pause, or for a probe to meet its Expect.
	Patience time.Duration `json:"patience,omitempty"`
}

// ResultKey returns the key under which the step's result is found. Early versions stored steps without keys, so for those it looks up
// the key by the step's label.
func (s Step) ResultKey() string {
	if s.Key != "" {
		return s.Key
	}
	return stepLabels0.key(s.Name)
}

// RunsWith reports whether a step of a read-only command may run at the same time as an earlier step. alsbot's own checks don't depend
// on each other. The commands of a procedure from the config may, so they run together only if they are marked Parallel, and only
// with the same command on other nodes.
func (s Step) RunsWith(earlier Step) bool {
	if s.Parallel && earlier.Parallel {
		return s.Key == earlier.Key
	}
	return s.isIndependent() && earlier.isIndependent()
}

// isIndependent reports whether a step is one of alsbot's own read-only checks, and may run at the same time as others in any order.
func (s Step) isIndependent() bool {
	// Only a step that just reads is Repeatable.
	if !s.Repeatable {
		return false
	}

	isInTaskList := s.Expect != nil || s.Produces != "" // The step comes from a list of tasks, such as a procedure, which is ordered.
	transfersArchive := s.Copy != nil || s.Load != nil || s.Save != nil
	// A clean-up (Always), a check that must be the newest (Last), and a step with arguments from earlier results (Weigh) have to wait.
	waitsForOthers := s.Always || s.Last || s.Weigh
	return !isInTaskList && !transfersArchive && !waitsForOthers
}

// Result returns the result of a step that ended with status 0 and printed
// nothing. The caller sets the other fields.
func (s Step) Result() Result { return Result{Key: s.ResultKey(), Step: s.Name, Node: s.Node} }

// Command returns what the step runs: its Argv, followed by its Figures and its Exempt units. An approval covers only Argv.
// Figures are numbers that change by themselves, such as the usual size of an archive.
func (s Step) Command() []string {
	argv := slices.Clone(s.Argv)
	for _, figure := range s.Figures {
		argv = append(argv, strconv.FormatInt(figure, 10))
	}
	return append(argv, s.Exempt...)
}

// WithFigures returns a step that is about to begin, with its Figures: numbers that are appended to its command, such as a size.
// If the step is marked with Weigh, its operation computes them from the results of the earlier steps.
func (s Step) WithFigures(op Operation, r Request, c Cluster, p Plan, rs Results) Step {
	if s.Weigh && op.ComputeFigures != nil {
		s.Figures = op.ComputeFigures(r, c, p, s, rs)
	}
	return s
}

// MayLeavePartialChange reports whether the step, if it is interrupted, may leave the cluster half changed. Reads, hooks and steps that
// only handle temporary files never do.
func (s Step) MayLeavePartialChange(op Operation, effect Effect) bool {
	onlyReads := effect == Read || s.Repeatable
	handlesTemporaryFiles := s.Key == StepPrepare.Key || s.Key == StepClean.Key
	if onlyReads || s.Harmless || s.OfHook() || handlesTemporaryFiles {
		return false
	}
	// An operation can declare further steps safe. Without such a function, any other step may leave a partial change.
	return op.LeavesPartialChange == nil || op.LeavesPartialChange(s)
}

// RemovesTemporary reports whether the step only removes temporary files that its run made. Such a step may still run after a run
// ended with an unknown outcome, once a person acknowledged that outcome.
func (s Step) RemovesTemporary() bool {
	key, _, _ := strings.Cut(s.ResultKey(), ":") // StepID.For adds a part to the key.
	return s.Always && key == StepClean.Key
}

// Line returns the step's command for people. A script is shown by its name
// instead of its text.
func (s Step) Line() string {
	// alsbot performs such a step itself, as when it waits until a host is healthy. It has no command, and its name says what is checked.
	if s.Turn.Waits() && s.Turn.Phase != turn.Pause {
		return "(alsbot's own check)"
	}

	argv := s.Command()
	if s.IsScript() {
		argv = argv[3:] // This skips `sh -c TEXT`.
	}

	// Only alsbot's own scripts print lines for it to parse. For those scripts, an empty last argument is the same as none.
	if printsMarkers := s.MarkerTest() != nil; printsMarkers {
		for len(argv) > 1 && argv[len(argv)-1] == "" {
			argv = argv[:len(argv)-1]
		}
	}

	words := make([]string, len(argv))
	for i, arg := range argv {
		words[i] = arg
		if arg == "" || strings.ContainsAny(arg, " \t\n\"'$`\\&|;<>(){}*?") {
			words[i] = strconv.Quote(arg)
		}
	}

	return strings.Join(words, " ")
}

// LineInLists returns the step's command for a short list of steps. Unlike Line, it leaves out all empty arguments of a script, which
// only keep a position. The plan's complete text, Plan.Whole, still shows them.
func (s Step) LineInLists() string {
	if !s.IsScript() {
		return s.Line()
	}

	const firstArg = 4 // The arguments follow `sh -c TEXT NAME`.
	argv := slices.Clone(s.Argv[:firstArg])
	for _, arg := range s.Argv[firstArg:] {
		if arg != "" {
			argv = append(argv, arg)
		}
	}
	s.Argv = argv
	return s.Line()
}

// IsScript reports whether the step is `sh -c TEXT NAME ARG…`.
func (s Step) IsScript() bool { return len(s.Argv) > 3 && s.Argv[0] == "sh" && s.Argv[1] == "-c" }

// Save describes the file to which a step's output is copied. The copy counts only if the output has this size and this SHA-256.
// The step runs with one more argument: the number of the first byte that is still missing, counted from 1.
type Save struct {
	Dir    string `json:"dir"`  // on the alsbot host, or s3://bucket/prefix
	Name   string `json:"name"` // without a slash
	Size   int64  `json:"size"` // bytes
	SHA256 string `json:"sha256"`
	Run    string `json:"run,omitempty"` // the run that made the file
	// Recipients are the age recipients to which the copy is encrypted before it
	// is written. Size and SHA256 are those of the file, not of the copy.
	Recipients []string `json:"recipients,omitempty"`
	// Replaces is true if the file of that name is alsbot's own copy of this backup, and is damaged.
	Replaces bool `json:"replaces,omitempty"`
}

// Place returns where the copy is: a path, or an object as s3://bucket/key.
func (s Save) Place() string { return strings.TrimSuffix(s.Dir, "/") + "/" + s.Name }

// Load is an archive that a step writes to its node. What arrives must have this
// size and SHA-256. The step runs several times, each time with one or two more
// arguments: see backups_put.sh.
type Load struct {
	Archive string         `json:"archive"`          // the ID of the run that made the archive
	Cluster string         `json:"cluster"`          // the cluster that exported the archive
	Copies  []backups.Copy `json:"copies,omitempty"` // the copies to try, in this order
	// Node is the node that still has the archive itself, or "" if no node has it. That archive is read if no copy can be read.
	// Send is the argv that prints the archive there, with one more argument as in Save.
	Node   string   `json:"node,omitempty"`
	Send   []string `json:"send,omitempty"`
	Size   int64    `json:"size"` // bytes
	SHA256 string   `json:"sha256"`
}

// StepID names a step twice. The key is for code: results are found by it, the
// digest covers it, and it never changes. The label is for people and may be
// reworded.
type StepID struct{ Key, Label string }

// For returns the ID of a step about one part of the work. part is appended to the key after a colon, and labelSuffix to the label.
func (id StepID) For(part, labelSuffix string) StepID {
	return StepID{id.Key + ":" + part, id.Label + labelSuffix}
}

// Step returns a step with this ID.
func (id StepID) Step(node string, argv []string) Step {
	return Step{Key: id.Key, Name: id.Label, Node: node, Argv: argv}
}

// Probe returns a step with this ID that only reads and may run again.
func (id StepID) Probe(node string, argv []string) Step {
	s := id.Step(node, argv)
	s.Repeatable = true
	return s
}

// Tolerated returns the step with Tolerate set: the plan continues if the step fails.
func (s Step) Tolerated() Step {
	s.Tolerate = true
	return s
}

// AsCleanup returns the step with Always set: it runs even after a failure.
func (s Step) AsCleanup() Step {
	s.Always = true
	return s
}

// WithLimit returns the step with a time limit.
func (s Step) WithLimit(limit time.Duration) Step {
	s.Limit = limit
	return s
}

var stepArchiveSize = StepID{"written", "measure the archive"}

// SizeProbe returns a read-only step that prints the size, in bytes, of the archive that an ALS export step is writing. It returns false
// for any other step. The new step ends with a nonzero status until kato has created the file.
func (s Step) SizeProbe() (Step, bool) {
	if s.ResultKey() != StepExport.Key || len(s.Argv) == 0 {
		return Step{}, false
	}

	const limit = 10 * time.Second
	archivePath := s.Argv[len(s.Argv)-1]
	probe := stepArchiveSize.Probe(s.Node, []string{"stat", "-c", "%s", "--", archivePath})
	return probe.WithLimit(limit), true
}

// The steps of an export that the methods of Step have to recognize.
var (
	StepPrepare = StepID{"prepare", "make a private directory"}
	StepExport  = StepID{"export", "export"}
	StepClean   = StepID{"clean", "remove the temporary archive"}
)

// UniqueSteps keeps only the first of the steps that have the same key and node.
func UniqueSteps(steps []Step) (unique []Step) {
	type keyAndNode struct{ key, node string }
	seen := map[keyAndNode]bool{}
	for _, s := range steps {
		id := keyAndNode{s.Key, s.Node}
		if !seen[id] {
			seen[id] = true
			unique = append(unique, s)
		}
	}
	return unique
}
