package runs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// Lose ends a run in the state Lost, because the outcome of step i is unknown. why is a clause that gives the reason. The outcome of
// every other step in flight becomes unknown too, since alsbot no longer follows those steps. The run blocks its queue until a
// person acknowledges it.
func (r *Run) Lose(i int, why string) {
	now := time.Now().UTC().Round(0)
	var otherNodes []string
	for k := range r.Steps {
		step := &r.Steps[k]
		switch {
		case k == i:
			step.Trouble = why
		case step.InFlight():
			step.Trouble = "the run has ended meanwhile"
			otherNodes = append(otherNodes, step.Step.Node)
		default:
			continue
		}

		step.Ended = now
		step.Unknown = true
	}

	r.becomeLost()
	r.Trouble = fmt.Sprintf("alsbot can't tell whether %q on %s finished: %s. Its output until then is kept. ",
		r.Steps[i].Step.Name, r.Steps[i].Step.Node, why)
	if len(otherNodes) > 0 {
		r.Trouble += "The outcome on " + prose.Series(otherNodes) + " is unknown too. "
	}

	r.Trouble += "The later steps didn't run, and alsbot won't rerun anything" + r.describeSkippedCleanUp(i)
}

// becomeLost gives a run the state Lost, which means that its outcome is unknown. It advises people to check the cluster and then to
// acknowledge the run, and adds the plan's own advice for this case.
func (r *Run) becomeLost() {
	r.State = Lost
	// Troubled lists the steps that hold up the next hosts, which matters only while the run is open.
	r.Troubled = nil
	r.Next = model.Advise("check %s and the output (type %s). Once you know the outcome, type %s: other runs can then start",
		r.ShownBy(), model.Typed("output "+r.ID), model.Typed("acknowledge "+r.ID))
	if r.Plan != nil && !r.Plan.IfLost.Empty() {
		r.Next = r.Next.Ended().And(r.Plan.IfLost)
	}
}

// LostStep returns the index of a lost run's first step with an unknown outcome, or -1 if there is none.
func (r *Run) LostStep() int {
	if r.State != Lost {
		return -1
	}

	hasUnknownOutcome := func(s StepRecord) bool { return s.Unknown && s.OnNode() && s.Exit == nil }
	if i := slices.IndexFunc(r.Steps, hasUnknownOutcome); i >= 0 {
		return i
	}

	// Earlier releases didn't set Unknown. They sent one step at a time, so the lost step is the last one that was sent.
	last := r.lastChange()
	if last < 0 || r.Steps[last].Exit != nil {
		return -1
	}
	return last
}

// ShownBy returns a phrase that names the commands which show what a run changed, such as "the cluster (type `status @prod`)".
// Callers put it after "Check".
func (r *Run) ShownBy() model.Advice {
	names := []string{"status"}
	if op := r.Operation(); op.Shows != nil {
		names = op.Shows(r.Request)
	}

	commands := make([]model.Typed, len(names))
	for i, name := range names {
		commands[i] = model.Typed(name + " @" + r.Request.Cluster)
	}
	return model.Advise("the cluster (type %s)", commands)
}

// maxListedCleanUpSteps is how many clean-up steps a message lists. A run may have one for each of its nodes.
const maxListedCleanUpSteps = 20

// describeSkippedCleanUp returns a sentence that lists the clean-up steps after step i that didn't run, so that people can run them.
// The text begins with ". ", to be appended to a message, and is "" if there are no such steps. In a host-by-host change, it leaves
// out the steps for other hosts than that of step i, whose turn didn't come.
func (r *Run) describeSkippedCleanUp(i int) string {
	var skipped []string
	for _, s := range r.Steps[i+1:] {
		hadTurn := s.Step.Turn.Node == "" || s.Step.Turn.Node == r.Steps[i].Step.Turn.Node
		isCleanUp := s.Step.Always
		if isCleanUp && s.Ended.IsZero() && hadTurn {
			skipped = append(skipped, fmt.Sprintf("%q on %s (`%s`)", s.Step.Name, s.Step.Node, s.Step.Line()))
		}
	}

	if len(skipped) == 0 {
		return ""
	}
	if more := len(skipped) - maxListedCleanUpSteps; more > 0 {
		skipped = append(skipped[:maxListedCleanUpSteps], fmt.Sprintf("and %d more", more))
	}

	return ". These clean-up steps didn't run: " + strings.Join(skipped, ", ")
}
