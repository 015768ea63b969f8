package model

import (
	"cmp"
	"slices"
	"strings"
)

// SharedSteps returns the steps of a plan as people read them. In a roll, the steps that differ only in their host are one, whose Node
// lists those hosts. The steps of each host keep their order.
func (p Plan) SharedSteps() []Step {
	if p.Roll == nil {
		return p.Steps
	}

	var shared []*Step
	// The arguments can be a whole script. So each kind of step gets a number, and its text is kept only once for all hosts.
	type kind struct{ name, argv, terms, delegate string }
	type ofHost struct {
		host string
		kind int
	}
	kinds := map[kind]int{}
	repeats := map[ofHost]int{}
	byKey := map[[2]int]*Step{} // A key is the number of a kind, and how often the host has had that kind.
	last := map[string]*Step{}  // last has the step that each host has reached.

	for _, s := range p.Steps {
		host := cmp.Or(s.Turn.Node, s.Node)
		k := kind{name: s.Name, argv: strings.Join(s.Argv, "\x00"), terms: strings.Join(s.TermLines(), "\x00")}
		if host != s.Node {
			k.delegate = "on " + s.Node
		}
		if kinds[k] == 0 {
			kinds[k] = len(kinds) + 1
		}

		done := ofHost{host, kinds[k]}
		repeats[done]++
		key := [2]int{done.kind, repeats[done]}
		switch known := byKey[key]; {
		case known != nil && host == s.Node:
			known.Node += ", " + s.Node
		case known == nil:
			at := len(shared)
			if i := slices.Index(shared, last[host]); i >= 0 && s.Turn.Node != "" && last[host].Turn.Node != "" {
				at = i + 1
			}
			byKey[key] = &s
			shared = slices.Insert(shared, at, &s)
		}

		last[host] = byKey[key]
	}

	steps := make([]Step, len(shared))
	for i, s := range shared {
		steps[i] = *s
	}

	return steps
}
