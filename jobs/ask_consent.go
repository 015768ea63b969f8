package jobs

import (
	"context"
	"slices"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/jobs/planner"
	"alsbot/jobs/reply"
)

// requireConsent returns a *reply.Question if a person at a terminal has to confirm a new run, such as a restart that nobody else approves.
// It first makes a plan that isn't stored. If that plan shows that the run would do nothing, there is no question. The run is then bound to
// that plan, or becomes a dry run, so that it can't do anything unasked.
func (e *Engine) requireConsent(ctx context.Context, ask reply.Ask, r *runs.Run) error {
	if !ask.NeedsConsent || !e.interruptsUnapproved(*r) {
		return nil
	}

	trial := *r
	// A change on a group gets no plan yet, so it always asks.
	if r.IsSequence() {
		trial.Members = slices.Clone(r.Members) // Admit rewrites the commands of the members.
		if err := e.sequences.Admit(ctx, &trial); err != nil {
			return err
		}
		return &reply.Question{At: r.Asked, Headline: "Run " + r.Request.Operation + " on " + report.NameClusters(clustersOf(trial)),
			Lines: []string{"One cluster goes after the other, and is planned at its turn. To see the plans now, add --dry-run."}}
	}

	trial.ID = planner.PreviewID(r.By, r.Asked)
	trial, err := e.forms.Plan(ctx, trial)
	if err != nil {
		return err
	}

	// Nothing is the reason why there is nothing to do, or "".
	isIdle := trial.Plan.Nothing != "" && trial.At.IsZero()
	isIdleRetry := isIdle && r.Retry
	switch {
	case planner.IsStopped(*trial.Plan) || isIdleRetry:
		// This binds the run to the plan.
		r.Shown = trial.Plan.Digest()
	case isIdle: // Behind another run in the queue, a real run could find work after all.
		r.Request.Dry = true
		r.Text = r.Request.Command()
	default:
		headline, lines := runview.Request(trial)
		return &reply.Question{Headline: headline, Lines: lines, At: trial.Asked, Digest: trial.Plan.Digest()}
	}

	return nil
}

// interruptsUnapproved reports whether a run may restart something or replace data on a cluster where it needs no approval.
func (e *Engine) interruptsUnapproved(r runs.Run) bool {
	interrupts := r.Effect == model.Restart || r.Effect == model.Destroy
	if r.Request.Dry || !interrupts {
		return false
	}
	if !r.OnGroup() {
		return !e.rules.NeedsApproval(r)
	}

	for _, cluster := range clustersOf(r) {
		r.Request.Cluster = cluster
		if !e.rules.NeedsApproval(r) {
			return true
		}
	}
	return false
}
