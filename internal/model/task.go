package model

import (
	"strings"
	"time"
)

// Hook adds tasks to an operation.
type Hook struct {
	Before []Task
	After  []Task // These tasks run even if the operation fails.
	// Stops is true if a failed task fails the run. If that task comes before the operation, the operation doesn't run.
	Stops bool
}

// HookPrefix begins the key of every step that belongs to a hook.
const HookPrefix = "hook-"

// IsHookKey reports whether a step or result with this key belongs to a hook.
func IsHookKey(key string) bool { return strings.HasPrefix(key, HookPrefix) }

// OfHook reports whether a step belongs to a hook, and not to the command itself.
func (s Step) OfHook() bool { return IsHookKey(s.Key) }

// FollowsHooks reports whether the step with this index belongs to the operation itself, and directly follows a step of a hook.
func (p Plan) FollowsHooks(step int) bool {
	if step <= 0 {
		return false
	}
	return p.Steps[step-1].OfHook() && !p.Steps[step].OfHook()
}

// Task is one command of a procedure or a hook, on one node or several. {PARAM}
// in On and Run stands for an argument, {RUN} for the run's ID and {CLUSTER} for
// the cluster's name.
//
// The names and the order of the fields are hashed into Operation.Definition. Changing them voids open requests.
type Task struct {
	Name string // Name must be unique within its list of tasks.
	// Key is the key of the task's steps. If it is empty, the key is made from Name. Checks with the same key run only once.
	Key string `json:",omitempty"`
	// On is core, all, role:NAME, an IP or a host's name. In the tasks of a cluster's Roll, it is empty or names one host.
	On     string
	Run    []string
	Expect Expect
	Limit  time.Duration // 0 means the default of Step.Limit.

	// Level, Why and Fix apply only to a check. They go into the finding if the check fails.
	Level    Level
	Why, Fix string

	// Always, Tolerate and Secret apply only to a step, and mean the same as in Step.
	Always, Tolerate bool
	Secret           string
	// Patience says how long alsbot waits for a verification or a step to end as expected.
	Patience time.Duration
	// Produces is the path of a file that the step makes, and that alsbot records as a backup. It may be empty.
	Produces string
	// Reboots applies only to a step, whose command reboots its node. If false, it is left out of the Definition.
	Reboots bool `json:",omitempty"`
	// For limits a task of a cluster's Roll to the turns of some nodes. It contains names of nodes and role:NAME.
	For []string `json:",omitempty"`
}

// Expect says how a command has to end.
type Expect struct {
	Exit int `json:"exit,omitempty"`
	// Match is a regular expression that a part of the output must match. ^ and $ match at each line. "" accepts any output.
	Match string `json:"match,omitempty"`
	// Private is true if not everyone may see the output.
	Private bool `json:"private,omitempty"`
	// Else says what is wrong if the expectation isn't met, and Fix says what to do then. In Else, {HERE} stands for the node,
	// and {key} for what the command printed as key=value. Without Else, alsbot reports the status or the pattern.
	Else string `json:"else,omitempty"`
	Fix  string `json:"fix,omitempty"`
	// Also contains further expectations. alsbot reports only the first one that isn't met.
	Also []Expect `json:"also,omitempty"`
	// Then is the command that people should type after a successful verification.
	Then string `json:"then,omitempty"`
	// Counts makes the failure of a tolerated step a failure of the run. The steps after it still run.
	Counts bool `json:"counts,omitempty"`
}

// Placeholders maps each placeholder of a task, such as {NAME}, to the words that it stands for.
type Placeholders map[string][]string

// Expand fills in the placeholders of a word. A word that is exactly one placeholder becomes all the words of that placeholder.
func (p Placeholders) Expand(word string) []string {
	if words, isPlaceholder := p[word]; isPlaceholder {
		return words
	}
	return []string{p.Fill(word)}
}

// Fill returns a text with its placeholders filled in. Several words are joined by blanks.
func (p Placeholders) Fill(text string) string {
	var pairs []string
	for placeholder, words := range p {
		pairs = append(pairs, placeholder, strings.Join(words, " "))
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
