package queue

import (
	"cmp"
	"context"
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

// Route decides where a run with a new plan goes: to its end, to the approvers, or into the queue. A run that only reads starts at once.
func (q *Manager) Route(tx store.Tx, r *runs.Run) error {
	r.Unstall()
	if finding, isStopped := r.Plan.Stopped(); isStopped {
		r.State = runs.Failed
		r.Cause = probe.CauseOf(finding)
		r.Trouble = finding.Text
		r.Next = finding.Fix
		return nil
	}

	if policy.ReadOnly(*r) {
		q.routeRead(r)
		return nil
	}

	// Nothing is set if the plan has no work. If a schedule requests its approval ahead, work that turns up later waits for its next time,
	// because nobody is there to approve it at night. A run that brings service back (Resumes) is the exception.
	if r.Plan.Nothing != "" && gate.IsAskedAhead(*r) && !q.Rules.GatePolicy(*r).Resumes {
		EndWithNothingToDo(r)
		return nil
	}

	approval, _, err := runs.GetApproval(tx, r.ID)
	if err != nil {
		return err
	}

	needsApproval := q.Rules.NeedsApproval(*r) && approval.State != runs.ApprovalGiven
	if r.Plan.Nothing != "" {
		keepsWaiting, err := q.keepsWaitingForWork(tx, *r)
		if err != nil {
			return err
		}
		if !keepsWaiting {
			EndWithNothingToDo(r)
			return nil
		}

		// Approvers can't judge a plan without steps, unless the command only brings service back.
		// For any other command they are asked when it is due and has something to do.
		needsApproval = needsApproval && q.Rules.GatePolicy(*r).Resumes
	}

	if needsApproval {
		return q.Rules.RequestApproval(tx, r)
	}

	// Shown is the digest of the plan that a form or a terminal showed to the requester.
	differsFromShown := r.Shown != "" && r.Shown != r.Digest
	if differsFromShown && r.Plan.Nothing == "" {
		return runs.Invalidate(tx, r, "the cluster has changed since you saw the plan")
	}

	return q.Enqueue(tx, r)
}

// routeRead starts a run that only reads, or ends it if there is nothing to do. A dry run ends too, with its plan as the result.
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

// keepsWaitingForWork reports whether a run whose plan has no work stays open, because there may be work by the time when it starts.
// It does if its time or its turn is still to come, or if it has to wait for other runs that are planned for the same time.
func (q *Manager) keepsWaitingForWork(tx store.Tx, r runs.Run) (bool, error) {
	night, err := q.nightFacts(tx, r)
	if err != nil {
		return false, err
	}

	workLater, err := mayHaveWorkLater(tx, r)
	if err != nil {
		return false, err
	}

	waitsInSequence := gate.IsEarly(r) && night.WaitsFor() != ""
	return workLater || night.HasOpenEarlier() || waitsInSequence, nil
}

// mayHaveWorkLater reports whether a run that has nothing to do now may have something to do at its turn, as `maintenance off` has
// behind `maintenance on`. It is false behind a run with an unknown outcome (lost), which may block the queue for days.
func mayHaveWorkLater(tx store.Tx, r runs.Run) (bool, error) {
	if time.Now().Before(gate.TimeOf(r)) {
		return true, nil
	}

	facts, err := queueFacts(tx, r)
	if err != nil {
		return false, err
	}
	lost, err := runs.LostRuns(tx, runs.QueueOf(r.Request))
	if err != nil {
		return false, err
	}

	// Another run may still change the cluster, or has changed it since this plan was made.
	clusterMayDiffer := !facts.Free || facts.LastChange != r.Cluster.Changed
	return facts.Joined && len(lost) == 0 && clusterMayDiffer, nil
}

// EndWithNothingToDo lets a run succeed whose plan has no work.
func EndWithNothingToDo(r *runs.Run) {
	verdict := WithWorstFinding(model.Verdict{Outcome: model.Succeeded, Summary: "Nothing to do: " + r.Plan.Nothing, Whole: true,
		Next: r.Plan.Next}, *r.Plan)
	r.Next = r.Plan.Next
	// The plan has no work only because it skipped the waiting updates.
	if skipped.Waits(*r.Plan) {
		verdict = installedNothing(*r.Plan)
		r.Next = verdict.Next
	}

	verdict.Data.Maintenance = r.Request.Action().Maintenance // The checks found this mode.
	r.State = runs.Succeeded
	r.Verdict = &verdict
}

// installedNothing returns the verdict of a plan that has no work although updates are waiting. The verdict gives the reason why
// updates were skipped, and the command that helps.
func installedNothing(p model.Plan) model.Verdict {
	verdict := model.Verdict{Outcome: model.Succeeded, Whole: true, Concern: true}
	sentences := []string{"Nothing was installed, although updates are waiting.", prose.Sentence(p.Nothing)}
	for i, f := range p.WorstFirst() {
		// An update that only waits for its tests, or that is held back as suspect, is no cause for a warning.
		awaitsTests := skipped.IsKey(f.Key) && skipped.Of(p).OnlyAwaitsTests()
		onlyWaits := awaitsTests || f.Key == suspect.FindingHeldBack
		if f.Level == model.Warn && !onlyWaits {
			verdict.Warnings = append(verdict.Warnings, f.Text)
		}

		isWorst := i == 0
		if isWorst || skipped.IsKey(f.Key) || f.Key == osupdates.FindingOldCode {
			sentences = append(sentences, prose.Sentence(f.Text))
			verdict.Said = append(verdict.Said, f.Text)
			verdict.Next = verdict.Next.And(f.Fix)
		}
	}

	verdict.Summary = strings.Join(sentences, " ")
	verdict.Next = verdict.Next.Or(p.Next)
	return verdict
}

// WithWorstFinding adds the worst finding of the plan to a successful verdict, for example that the list of nodes was unreadable.
func WithWorstFinding(v model.Verdict, p model.Plan) model.Verdict {
	if findings := p.WorstFirst(); v.Outcome == model.Succeeded && len(findings) > 0 {
		return v.WithFinding(findings[0])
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

// Admit sets the start time of a new run, and refuses a run that can't start then, for example during a freeze.
func (q *Manager) Admit(ctx context.Context, r *runs.Run) error {
	if err := cmp.Or(q.Rules.CheckApprovable(*r), q.Rules.CheckGlassNeeded(*r), q.Rules.SetStart(r)); err != nil {
		return err
	}

	hasGateFlag := r.Request.Has(model.FlagAt) || r.Request.Has(model.FlagBreakGlass)
	if policy.ReadOnly(*r) && !hasGateFlag {
		return nil
	}

	answer, err := q.ConsultGate(ctx, *r, gate.Request, gate.Found{})
	if err != nil {
		return err
	}
	if answer.Ends() {
		return q.Rules.Refusal(*r, answer)
	}

	return policy.CheckGlassRequest(*r)
}
