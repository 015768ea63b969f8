package state

import (
	"slices"
	"strconv"
	"strings"
)

// Verdict is what became of a run, as data. Slack, the command line, the daily report and monitoring all
// render this value.
type Verdict struct {
	Misses  []Miss   `json:"misses,omitempty"`  // wants that aren't met, the proven ones first
	Besides []Change `json:"besides,omitempty"` // what else has changed
}

// Judge compares the states before and after a run with its wants. The argument "broken" is true if a step failed. A want that is
// met stays met then, but a want that couldn't be read counts as failed.
func Judge(before, after State, desired []Desired, broken bool) Verdict {
	v := Verdict{Misses: after.Misses(desired), Besides: before.Changes(after, desired)}
	for i, m := range v.Misses {
		v.Misses[i].Proven = m.Proven || broken && !m.Desired.MissIsUnconfirmed
	}

	slices.SortStableFunc(v.Misses, func(a, b Miss) int {
		switch {
		case a.Proven == b.Proven:
			return 0
		case a.Proven:
			return -1
		}
		return 1
	})

	return v
}

// Outcome is the result of a run in one word.
type Outcome string

// Outcomes.
const (
	Succeeded   Outcome = "succeeded"   // All wants are met.
	Failed      Outcome = "failed"      // A want is known not to be met.
	Unconfirmed Outcome = "unconfirmed" // A want couldn't be checked.
)

// Outcome returns the outcome, which is that of the worst miss.
func (v Verdict) Outcome() Outcome {
	switch {
	case len(v.Misses) == 0:
		return Succeeded
	case v.Misses[0].Proven:
		return Failed
	}
	return Unconfirmed
}

// Moving reports whether another reading may find more of what is wanted. It is worth the wait even if
// something else has failed already: people want to know what has become of the rest.
func (v Verdict) Moving() bool {
	return slices.ContainsFunc(v.Misses, func(m Miss) bool { return m.Found.Moving })
}

// Beyond returns a sentence about the changes that nobody asked for, or "" if there are none.
func (v Verdict) Beyond() string {
	if len(v.Besides) == 0 {
		return ""
	}
	return " Changed, though nobody asked for it: " + list(v.Besides) + "."
}

// Missing names what isn't as wanted, the worst first.
func (v Verdict) Missing() string { return list(merged(v.Misses)) }

// merged makes one miss of those that differ only in the node.
func merged(misses []Miss) (out []Miss) {
	nodes := map[Miss][]string{}
	for _, m := range misses {
		like := m
		like.Desired.Subject.Node = ""
		if nodes[like] == nil {
			out = append(out, like)
		}
		nodes[like] = append(nodes[like], m.Desired.Subject.Node)
	}

	for i, m := range out {
		out[i].Desired.Subject.Node = join(nodes[m], ", ", 4)
	}

	return out
}

// list joins the first two items and counts the rest, to keep a message short.
func list[T interface{ String() string }](items []T) string {
	var words []string
	for _, it := range items {
		words = append(words, it.String())
	}
	return join(words, "; ", 2)
}

// join joins at most so many words with a separator, and counts the rest.
func join(words []string, by string, most int) string {
	if more := len(words) - most; more > 0 {
		words = append(words[:most:most], "and "+strconv.Itoa(more)+" more")
	}
	return strings.Join(words, by)
}
