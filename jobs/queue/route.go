package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/patch/suspect"
	"alsbot/internal/planning/probe"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/policy"
	"alsbot/store"
)

// Route decides where a run with a new plan goes: to its end, to the approvers, into the queue or, for a read, to its steps.
func (q *Manager) Route(tx store.Tx, r *runs.Run) error {
	r.Unstall()
	if f, stop := r.Plan.Stopped(); stop {
		r.State = runs.Failed
		r.Cause = probe.CauseOf(f)
		r.Trouble = f.Text
		r.Next = f.Fix
		return nil
	}

	if policy.ReadOnly(*r) {
		q.routeRead(r)
		return nil
	}

	// Work that turns up later waits for the schedule's next time, because nobody is there to approve it at night.
	if r.Plan.Nothing != "" && gate.IsAskedAhead(*r) && !q.Rules.GatePolicy(*r).Resumes {
		EndWithNothingToDo(r)
		return nil
	}

	a, _, err := runs.GetApproval(tx, r.ID)
	if err != nil {
		return err
	}

	asks := q.Rules.NeedsApproval(*r) && a.State != runs.ApprovalGiven
	if r.Plan.Nothing != "" {
		night, err := q.nightOf(tx, *r)
		if err != nil {
			return err
		}

		workLater, err := mayHaveWorkLater(tx, *r)
		if err != nil || !workLater && !night.HasOpenEarlier() && (!gate.IsEarly(*r) || night.WaitsFor() == "") {
			EndWithNothingToDo(r)
			return err
		}

		// Approvers can't judge a plan without steps, unless the command only brings service back.
		// For any other command they are asked when it is due and has something to do.
		asks = asks && q.Rules.GatePolicy(*r).Resumes
	}

	switch {
	case asks:
		return q.Rules.RequestApproval(tx, r)
	// Shown is the digest of the plan that a form or a terminal has shown to the requester.
	case r.Shown != "" && r.Shown != r.Digest && r.Plan.Nothing == "":
		return runs.Invalidate(tx, r, "the cluster has changed since you saw the plan")
	}

	return q.Enqueue(tx, r)
}

// routeRead starts a read, and ends a dry run with its plan.
func (q *Manager) routeRead(r *runs.Run) {
	switch {
	case r.Plan.Nothing != "":
		EndWithNothingToDo(r)
	case r.Request.Dry:
		r.State = runs.Succeeded
		r.Verdict = &model.Verdict{Outcome: model.Succeeded,
			Summary: "This is what would happen. Nothing ran. " + q.Rules.DescribeNeeds(*r),
			Report:  DescribePlan(*r.Plan), Whole: true}
	default:
		MarkRunning(r)
	}
}

// mayHaveWorkLater reports whether a run that has nothing to do now may have something to do at its turn, as `maintenance off` has
// behind `maintenance on`. It is false behind a lost run, which may block the queue for days.
func mayHaveWorkLater(tx store.Tx, r runs.Run) (bool, error) {
	if time.Now().Before(gate.TimeOf(r)) {
		return true, nil
	}
	q, err := queueFacts(tx, r)
	lost, unread := runs.LostRuns(tx, runs.QueueOf(r.Request))
	// Another run may still change the cluster, or has changed it since this plan was made.
	return q.Joined && len(lost) == 0 && (!q.Free || q.LastChange != r.Cluster.Changed), errors.Join(err, unread)
}

// EndWithNothingToDo lets a run succeed whose plan has no work.
func EndWithNothingToDo(r *runs.Run) {
	v := WithWorstFinding(model.Verdict{Outcome: model.Succeeded, Summary: "Nothing to do: " + r.Plan.Nothing, Whole: true,
		Next: r.Plan.Next}, *r.Plan)
	r.Next = r.Plan.Next
	if skipped.Waits(*r.Plan) {
		v = installedNothing(*r.Plan)
		r.Next = v.Next
	}
	v.Data.Maintenance = r.Request.Action().Maintenance // The checks found this mode.
	r.State = runs.Succeeded
	r.Verdict = &v
}

// installedNothing returns the verdict of a plan that has no work although updates wait. It has the reason and the command for each.
func installedNothing(p model.Plan) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Concern: true}
	sentences := []string{"Nothing was installed, although updates are waiting.", prose.Sentence(p.Nothing)}
	for i, f := range p.WorstFirst() {
		onlyWaits := skipped.IsKey(f.Key) && skipped.Of(p).OnlyAwaitsTests() || f.Key == suspect.FindingHeldBack
		if f.Level == model.Warn && !onlyWaits {
			v.Warnings = append(v.Warnings, f.Text)
		}
		if i == 0 || skipped.IsKey(f.Key) || f.Key == osupdates.FindingOldCode {
			sentences = append(sentences, prose.Sentence(f.Text))
			v.Said = append(v.Said, f.Text)
			v.Next = v.Next.And(f.Fix)
		}
	}

	v.Summary = strings.Join(sentences, " ")
	v.Next = v.Next.Or(p.Next)
	return v
}

// WithWorstFinding adds the worst finding of the plan to a successful verdict, for example that the list of nodes was unreadable.
func WithWorstFinding(v model.Verdict, p model.Plan) model.Verdict {
	if found := p.WorstFirst(); v.Outcome == model.Succeeded && len(found) > 0 {
		return v.WithFinding(found[0])
	}
	return v
}

// MarkRunning puts a run into the state Running, with a record for each step of its plan.
func MarkRunning(r *runs.Run) {
	r.State = runs.Running
	r.Started = time.Now().UTC().Round(0)
	r.Unstall()
	r.Steps = make([]runs.StepRecord, len(r.Plan.Steps))
	for i, s := range r.Plan.Steps {
		id := fmt.Sprintf("%s-%d", r.ID, i+1)
		r.Steps[i] = runs.StepRecord{Step: s, ID: id, Blob: id}
	}
}

// DescribePlan shows the findings and the plan as text.
func DescribePlan(p model.Plan) string {
	var b strings.Builder
	for _, f := range p.Findings {
		fmt.Fprintf(&b, "%s: %s\n", f.Level, strings.TrimSuffix(f.Text+". "+f.Fix.Text, ". "))
	}
	return b.String() + p.Text()
}

// Admit sets the start time of a new run, and refuses a run that can't start then.
func (q *Manager) Admit(ctx context.Context, r *runs.Run) error {
	if err := cmp.Or(q.Rules.CheckApprovable(*r), q.Rules.CheckGlassNeeded(*r), q.Rules.SetStart(r)); err != nil {
		return err
	}
	if policy.ReadOnly(*r) && !r.Request.Has(model.FlagAt) && !r.Request.Has(model.FlagBreakGlass) {
		return nil
	}

	switch ans, err := q.ConsultGate(ctx, *r, gate.Request, gate.Found{}); {
	case err != nil:
		return err
	case ans.Ends():
		return q.Rules.Refusal(*r, ans)
	}

	return policy.CheckGlassRequest(*r)
}
