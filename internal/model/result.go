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
	// Cut is true if the step printed more than Output holds. Output is then only the end, and may lack what a reader needs.
	Cut bool `json:"cut,omitempty"`
	// Trouble says in words why there is no exit status: unreachable, timed out,
	// cancelled. It is "" if the step ended by itself.
	Trouble string `json:"trouble,omitempty"`
	// Cause is the code of Trouble. Read it with CauseCode.
	Cause cause.Code `json:"cause,omitempty"`
	// Fix is what to do about Trouble, as a clause. It is "" if there is nothing
	// to do, as after a cancel, or if alsbot does not know.
	Fix Advice `json:"mend,omitzero"`
	// Unreachable is true if Trouble says that the node can't be reached. It is set only in the results of probes.
	Unreachable bool `json:"unreachable,omitempty"`
	// NotBegun is true if the node never began the command.
	NotBegun bool `json:"not_begun,omitempty"`
	// Began is when alsbot sent the step.
	Began time.Time `json:"began,omitzero"`
	// Reboot says how the reboot went, for a step that reboots its node.
	Reboot turn.Reboot `json:"reboot,omitzero"`
	// LeftOut is true for the first step of a turn that a roll skipped, because its host didn't answer.
	LeftOut bool `json:"left_out,omitempty"`
	// Services is what alsbot found out about a plain host's services in a step of a roll.
	Services baseline.Check `json:"services,omitzero"`
}

// OK reports whether the step ended by itself with status 0.
func (r Result) OK() bool { return r.Trouble == "" && r.Exit == 0 }

// Results are the results of several steps, in the order in which they ended.
type Results []Result

// AnyNode takes the place of a node in Find and Of, to accept a result from any node.
const AnyNode = ""

// Find returns the last result of the step with this key on a node. node may be AnyNode.
func (rs Results) Find(key, node string) (Result, bool) {
	for i := len(rs) - 1; i >= 0; i-- {
		isOnNode := node == AnyNode || rs[i].Node == node
		if isOnNode && rs[i].Key == key {
			return rs[i], true
		}
	}
	return Result{}, false
}

// Of returns the last result of a step on a node. node may be AnyNode.
func (rs Results) Of(id StepID, node string) (Result, bool) { return rs.Find(id.Key, node) }

// ByNode groups the results by node, and keeps their order. Searching one node's results is quick, however many nodes a cluster has.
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
