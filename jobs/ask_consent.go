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

// requireConsent returns a *reply.Question if a person at a terminal has to agree to a new run. A run that needs no question because
// its plan does nothing is bound to that plan.
func (e *Engine) requireConsent(ctx context.Context, ask reply.Ask, r *runs.Run) error {
	if !ask.NeedsConsent || !e.interruptsUnapproved(*r) {
		return nil
	}

	trial := *r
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

	switch isIdle := trial.Plan.Nothing != "" && trial.At.IsZero(); {
	case planner.IsStopped(*trial.Plan), isIdle && r.Retry:
		r.Shown = trial.Plan.Digest()
	case isIdle: // Behind another run in the queue, a real one could find work after all.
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
	if r.Request.Dry || r.Effect != model.Restart && r.Effect != model.Destroy {
		return false
	}
	if !r.OnGroup() {
		return !e.rules.NeedsApproval(r)
	}
	return slices.ContainsFunc(clustersOf(r), func(cluster string) bool {
		r.Request.Cluster = cluster
		return !e.rules.NeedsApproval(r)
	})
}
