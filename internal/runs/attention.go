package runs

import (
	"alsbot/internal/model"
	"alsbot/store"
)

// Attention says how urgently people need to see the warning of a successful run.
type Attention struct {
	// OnPlan is true if the run warns only of updates that a schedule will take care of.
	OnPlan bool `json:"on_plan,omitempty"`
	// Announced is true if people were already notified of everything that the run warns of.
	Announced bool `json:"announced,omitempty"`
	// Text is a sentence that says when the updates will be installed, or why they won't.
	Text string `json:"text,omitempty"`
}

// SetAttention sets Run.Attention and Run.Next of a run that already ended. The audit log covers neither field.
func SetAttention(tx store.Tx, id string, a Attention, next model.Advice) error {
	return amend(tx, id, func(r *Run) {
		r.Attention = a
		r.Next = next
	})
}
