package runs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// Lose ends a run because the outcome of step i is unknown. So is that of every other step in flight, since nothing follows those
// any more. The run blocks its queue until a person acknowledges it.
func (r *Run) Lose(i int, why string) {
	now := time.Now().UTC().Round(0)
	var others []string
	for k := range r.Steps {
		s := &r.Steps[k]
		switch {
		case k == i:
			s.Trouble = why
		case s.InFlight():
			s.Trouble = "the run has ended meanwhile"
			others = append(others, s.Step.Node)
		default:
			continue
		}

		s.Ended = now
		s.Unknown = true
	}

	r.becomeLost()
	r.Trouble = fmt.Sprintf("alsbot can't tell whether %q on %s finished: %s. Its output until then is kept. ",
		r.Steps[i].Step.Name, r.Steps[i].Step.Node, why)
	if len(others) > 0 {
		r.Trouble += "The outcome on " + prose.Series(others) + " is unknown too. "
	}

	r.Trouble += "The later steps didn't run, and alsbot won't rerun anything" + r.notCleaned(i)
}

// becomeLost gives a run the state Lost, and the advice that goes with it.
func (r *Run) becomeLost() {
	r.State = Lost
	r.Troubled = nil
	r.Next = model.Advise("check %s and the output (type %s). Once you know the outcome, type %s: other runs can then start",
		r.ShownBy(), model.Typed("output "+r.ID), model.Typed("acknowledge "+r.ID))
	if r.Plan != nil && !r.Plan.IfLost.Empty() {
		r.Next = r.Next.Ended().And(r.Plan.IfLost)
	}
}

// LostStep returns the index of the first step with an unknown outcome; -1 if there is none.
func (r *Run) LostStep() int {
	if r.State != Lost {
		return -1
	}
	if i := slices.IndexFunc(r.Steps, func(s StepRecord) bool { return s.Unknown && s.OnNode() && s.Exit == nil }); i >= 0 {
		return i
	}

	// Earlier releases didn't mark the step. They sent one step at a time, so it is the last one.
	last := r.lastChange()
	if last < 0 || r.Steps[last].Exit != nil {
		return -1
	}
	return last
}

// ShownBy returns a phrase with the commands that show what a run has changed.
func (r *Run) ShownBy() model.Advice {
	words := []string{"status"}
	if op := r.Operation(); op.Shows != nil {
		words = op.Shows(r.Request)
	}
	commands := make([]model.Typed, len(words))
	for i, w := range words {
		commands[i] = model.Typed(w + " @" + r.Request.Cluster)
	}
	return model.Advise("the cluster (type %s)", commands)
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
