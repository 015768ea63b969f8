package runs

import (
	"alsbot/internal/model"
	"alsbot/store"
)

// Attention says how much the warning of a successful run needs people.
type Attention struct {
	// OnPlan is true if the run warns only of updates that a schedule will take care of.
	OnPlan bool `json:"on_plan,omitempty"`
	// Announced is true if people have heard of all that it warns of.
	Announced bool `json:"announced,omitempty"`
	// Text says in a sentence when the updates go out, or why they won't.
	Text string `json:"text,omitempty"`
}

// SetAttention stores that for a run that has ended, with its next step. The audit log covers neither.
func SetAttention(tx store.Tx, id string, a Attention, next model.Advice) error {
	return amend(tx, id, func(r *Run) { r.Attention, r.Next = a, next })
}
