package state

import (
	"slices"
	"strconv"
	"strings"
)

// Verdict is what became of a run, as data. Slack, the command line, the daily report and monitoring all
// render this value.
type Verdict struct {
	Misses  []Miss   `json:"misses,omitempty"`  // the desired states that aren't met, the proven misses first
	Besides []Change `json:"besides,omitempty"` // what else changed
}

// Judge decides whether a run achieved its desired states, such as a running role, from the values that were read before and after it.
// The verdict lists the states that were missed, and the side effects. A state that couldn't be read is normally only unconfirmed.
// If a step of the run failed, it counts as a proven failure, unless it has MissIsUnconfirmed. A state that is met always counts as met.
func Judge(before, after State, desired []Desired, stepFailed bool) Verdict {
	v := Verdict{Misses: after.Misses(desired), Besides: before.Changes(after, desired)}
	for i, miss := range v.Misses {
		if stepFailed && !miss.Desired.MissIsUnconfirmed {
			v.Misses[i].Proven = true
		}
	}

	// The proven misses come first.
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
	Succeeded   Outcome = "succeeded"   // All desired states are met.
	Failed      Outcome = "failed"      // A desired state is known not to be met.
	Unconfirmed Outcome = "unconfirmed" // A desired state couldn't be checked.
)

// Outcome returns the outcome of the run. Misses lists what the run was to achieve and isn't confirmed, the worst first, so its first
// entry decides. A Proven miss is a known failure, and any other leaves the run unconfirmed.
func (v Verdict) Outcome() Outcome {
	switch {
	case len(v.Misses) == 0:
		return Succeeded
	case v.Misses[0].Proven:
		return Failed
	}
	return Unconfirmed
}

// Moving reports whether another reading may find more of the desired states. That is worth the wait even if something else
// already failed, because people need to know how the rest ended.
func (v Verdict) Moving() bool {
	return slices.ContainsFunc(v.Misses, func(m Miss) bool { return m.Found.Moving })
}

// Beyond returns a sentence about the changes that nobody asked for, with a blank before it. It returns "" if there are none.
func (v Verdict) Beyond() string {
	if len(v.Besides) == 0 {
		return ""
	}
	return " Changed, though nobody asked for it: " + shortList(v.Besides) + "."
}

// Missing describes the desired states that aren't met, the worst first.
func (v Verdict) Missing() string { return shortList(mergeNodes(v.Misses)) }

// mergeNodes shortens the list of what a run failed to achieve. Misses that differ only in the node, such as one role that is stopped
// on several nodes, become one miss, whose Node lists those nodes.
func mergeNodes(misses []Miss) (merged []Miss) {
	const maxNodes = 4

	nodes := map[Miss][]string{}
	for _, miss := range misses {
		shared := miss
		shared.Desired.Subject.Node = ""
		if nodes[shared] == nil {
			merged = append(merged, shared)
		}
		nodes[shared] = append(nodes[shared], miss.Desired.Subject.Node)
	}

	for i, shared := range merged {
		merged[i].Desired.Subject.Node = joinFirst(nodes[shared], ", ", maxNodes)
	}

	return merged
}

// shortList joins the first two items and counts the rest, to keep a message short.
func shortList[T interface{ String() string }](items []T) string {
	const maxItems = 2

	var texts []string
	for _, item := range items {
		texts = append(texts, item.String())
	}
	return joinFirst(texts, "; ", maxItems)
}

// joinFirst joins at most limit words with a separator, and counts the rest, as in "a, b, and 3 more".
func joinFirst(words []string, separator string, limit int) string {
	if more := len(words) - limit; more > 0 {
		words = append(words[:limit:limit], "and "+strconv.Itoa(more)+" more")
	}
	return strings.Join(words, separator)
}
