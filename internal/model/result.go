package model

import (
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
)

// Result is how one step ended.
type Result struct {
	Key    string `json:"key"`
	Step   string `json:"step"` // the label
	Node   string `json:"node"`
	Exit   int    `json:"exit"`             // the true exit status; 128+n for signal n
	Output []byte `json:"output,omitempty"` // stdout and stderr; at most the last 1 MiB
	// Cut is true if the step printed more than Output holds. Output is then its
	// end, and what a reader needs may be in the rest.
	Cut bool `json:"cut,omitempty"`
	// Trouble says in words why there is no exit status: unreachable, timed out,
	// cancelled. It is "" if the step ended by itself.
	Trouble string `json:"trouble,omitempty"`
	// Cause is the code of Trouble. Read it with CauseOf.
	Cause cause.Code `json:"cause,omitempty"`
	// Fix is what to do about Trouble, as a clause. It is "" if there is nothing
	// to do, as after a cancel, or if alsbot does not know.
	Fix Advice `json:"mend,omitzero"`
	// Unreachable is true if Trouble is that the node can't be reached. Only the results of probes have it.
	Unreachable bool `json:"unreachable,omitempty"`
	// NotBegun is true if the node never began the command.
	NotBegun bool `json:"not_begun,omitempty"`
	// Began is when alsbot sent the step.
	Began time.Time `json:"began,omitzero"`
	// Reboot says what has become of a step that reboots its node.
	Reboot turn.Reboot `json:"reboot,omitzero"`
	// LeftOut is true for the first step of a turn that a roll has passed over, because its host didn't answer.
	LeftOut bool `json:"left_out,omitempty"`
	// Services is what alsbot has found out about a plain host's services in a step of a roll.
	Services baseline.Check `json:"services,omitzero"`
}

// OK reports whether the step ended by itself with status 0.
func (r Result) OK() bool { return r.Trouble == "" && r.Exit == 0 }

// Results are the results of several steps, in the order in which they ended.
type Results []Result

// AnyNode takes the place of a node in Find and Of, to accept a result from any node.
const AnyNode = ""

// Find returns the last result of the step with this key, on any node if node
// is "".
func (rs Results) Find(key, node string) (Result, bool) {
	for i := len(rs) - 1; i >= 0; i-- {
		if rs[i].Key == key && (node == AnyNode || rs[i].Node == node) {
			return rs[i], true
		}
	}
	return Result{}, false
}

// Of returns the last result of a step, on any node if node is "".
func (rs Results) Of(id StepID, node string) (Result, bool) { return rs.Find(id.Key, node) }

// ByNode returns the results of each node, in their order. Searching those is quick, however many nodes a cluster has.
func (rs Results) ByNode() map[string]Results {
	byNode := map[string]Results{}
	for _, r := range rs {
		byNode[r.Node] = append(byNode[r.Node], r)
	}
	return byNode
}

// Unreached returns the nodes that some probe couldn't reach.
func (rs Results) Unreached() (nodes []string) {
	for _, r := range rs {
		if r.Unreachable && !slices.Contains(nodes, r.Node) {
			nodes = append(nodes, r.Node)
		}
	}
	return nodes
}
