package runs

import (
	"fmt"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/internal/kernel"
)

// Lose ends a run because the outcome of step i is unknown. The run blocks its queue until a person acknowledges it.
func (r *Run) Lose(i int, why string) {
	s := &r.Steps[i]
	s.Ended = time.Now().UTC().Round(0)
	s.Trouble = why
	r.State = Lost
	r.Trouble = fmt.Sprintf("alsbot can't tell whether %q on %s finished: %s. Its output until then is kept. The later steps didn't run, and alsbot won't rerun anything%s", s.Step.Name, s.Step.Node, why, r.notCleaned(i))
	r.Next = kernel.Advise("check %s and the output (type %s). Once you know the outcome, type %s: other runs can then start",
		r.ShownBy(), kernel.Typed("output "+r.ID), kernel.Typed("acknowledge "+r.ID))
}

// LostStep returns the index of the step with the unknown outcome, which is
// the last that was sent; -1 if there is none.
func (r *Run) LostStep() int {
	last := r.lastChange()
	if r.State != Lost || last < 0 || r.Steps[last].Exit != nil {
		return -1
	}
	return last
}

// ShownBy returns a phrase with the commands that show what a run has changed.
func (r *Run) ShownBy() kernel.Advice {
	words := []string{"status"}
	if op, ok := als.Operations.Find(r.Request.Operation); ok && op.Shows != nil {
		words = op.Shows(r.Request)
	}
	commands := make([]kernel.Typed, len(words))
	for i, w := range words {
		commands[i] = kernel.Typed(w + " @" + r.Request.Cluster)
	}
	return kernel.Advise("the cluster (type %s)", commands)
}

// maxNotCleaned is how many clean-up steps a message lists. A run may have one for each of its nodes.
const maxNotCleaned = 20

// notCleaned returns a sentence that lists the clean-up steps after step i, which people have to run. It leaves out those of the
// nodes whose turn in a roll hasn't come.
func (r *Run) notCleaned(i int) string {
	var left []string
	for _, s := range r.Steps[i+1:] {
		hadTurn := s.Step.Turn.Node == "" || s.Step.Turn.Node == r.Steps[i].Step.Turn.Node
		isCleanUp := s.Step.Always
		if isCleanUp && s.Ended.IsZero() && hadTurn {
			left = append(left, fmt.Sprintf("%q on %s (`%s`)", s.Step.Name, s.Step.Node, s.Step.Line()))
		}
	}
	if len(left) == 0 {
		return ""
	}
	if more := len(left) - maxNotCleaned; more > 0 {
		left = append(left[:maxNotCleaned], fmt.Sprintf("and %d more", more))
	}
	return ". These clean-up steps didn't run: " + strings.Join(left, ", ")
}
