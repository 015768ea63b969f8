package model

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
)

// SharedSteps returns the steps of a plan as people read them. In a roll, the steps that differ only in their host are one, whose Node
// lists those hosts. The steps of each host keep their order.
func SharedSteps(p Plan) []Step {
	if p.Roll == nil {
		return p.Steps
	}
	var shared []*Step
	byText := map[string]*Step{}
	repeats := map[[2]string]int{}
	last := map[string]*Step{} // last has the step that each host has reached.
	for _, s := range p.Steps {
		host := cmp.Or(s.Turn.Node, s.Node)
		text := fmt.Sprintf("%q %q %q %t", s.Name, s.Argv, TermsOf(s), host == s.Node)
		if host != s.Node {
			text += s.Node
		}
		repeats[[2]string{host, text}]++
		text += strconv.Itoa(repeats[[2]string{host, text}])
		switch known := byText[text]; {
		case known != nil && host == s.Node:
			known.Node += ", " + s.Node
		case known == nil:
			at := len(shared)
			if i := slices.Index(shared, last[host]); i >= 0 && s.Turn.Node != "" && last[host].Turn.Node != "" {
				at = i + 1
			}
			byText[text] = &s
			shared = slices.Insert(shared, at, &s)
		}
		last[host] = byText[text]
	}
	steps := make([]Step, len(shared))
	for i, s := range shared {
		steps[i] = *s
	}
	return steps
}
