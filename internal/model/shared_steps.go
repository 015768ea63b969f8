package model

import (
	"cmp"
	"slices"
	"strings"
)

// SharedSteps returns the steps of a plan as people read them. A roll repeats the same steps host by host, so the steps that differ
// only in their host are merged into one. Its Node lists those hosts, as in "web1, web2". The steps of each host keep their order.
func (p Plan) SharedSteps() []Step {
	if p.Roll == nil {
		return p.Steps
	}

	var shared []*Step
	counter := stepCounter{kindNumbers: map[stepKind]int{}, counts: map[kindOnHost]int{}}
	byOccurrence := map[stepOccurrence]*Step{}
	lastOfHost := map[string]*Step{}
	for _, step := range p.Steps {
		host := cmp.Or(step.Turn.Node, step.Node) // A step for this host may run on another one, as a drain on a load balancer does.
		// The nth occurrence of a command for this host is merged with its nth occurrence for the other hosts.
		occurrence := counter.count(step, host)

		sharedStep, isKnown := byOccurrence[occurrence]
		if !isKnown {
			sharedStep = &step
			byOccurrence[occurrence] = sharedStep
			shared = slices.Insert(shared, insertionIndex(shared, sharedStep, lastOfHost[host]), sharedStep)
		} else if host == step.Node {
			sharedStep.Node += ", " + step.Node
		}
		lastOfHost[host] = sharedStep
	}

	steps := make([]Step, len(shared))
	for i, step := range shared {
		steps[i] = *step
	}

	return steps
}

// insertionIndex returns where a new step belongs in shared, a list that shows the equal steps of all hosts only once. previous is the
// entry for the same host's preceding step, or nil. If both steps belong to the host-by-host work of a roll, the new step directly
// follows previous. Otherwise it comes last.
func insertionIndex(shared []*Step, step, previous *Step) int {
	i := slices.Index(shared, previous)
	if i < 0 {
		return len(shared)
	}

	areBothInTurns := step.Turn.Node != "" && previous.Turn.Node != ""
	if !areBothInTurns {
		return len(shared)
	}
	return i + 1
}

// stepKind is what the steps of different hosts must have in common to be merged. delegate is set if another host runs the step.
type stepKind struct{ name, script, argv, terms, delegate string }

// stepOccurrence identifies the steps that are merged: the nth step of one kind on each host.
type stepOccurrence struct{ kind, nth int }

// stepCounter counts how many steps of each kind each host has.
type stepCounter struct {
	// The arguments can be a whole script. So each kind gets a number, and its text is kept only once for all hosts.
	kindNumbers map[stepKind]int
	counts      map[kindOnHost]int
}

// kindOnHost is the number of a kind of step, on one host.
type kindOnHost struct {
	host string
	kind int
}

// count records one more step for a host, and returns the key by which it is merged with the equal steps of other hosts. Steps are of
// one kind if their names, commands and conditions are equal. The key says, for example, "the host's second step of kind 3".
func (c *stepCounter) count(step Step, host string) stepOccurrence {
	kind := stepKind{name: step.Name, terms: strings.Join(step.TermLines(), "\x00")}
	argv := step.Argv
	if step.IsScript() { // Joining the script too would copy it for each host.
		kind.script = argv[2]
		argv = slices.Concat(argv[:2], []string{""}, argv[3:])
	}
	kind.argv = strings.Join(argv, "\x00")

	// Another host, such as a load balancer, runs the step for this host.
	if host != step.Node {
		kind.delegate = "on " + step.Node
	}

	number, isKnown := c.kindNumbers[kind]
	if !isKnown {
		number = len(c.kindNumbers) + 1
		c.kindNumbers[kind] = number
	}

	key := kindOnHost{host, number}
	c.counts[key]++
	return stepOccurrence{kind: number, nth: c.counts[key]}
}
