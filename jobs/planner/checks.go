package planner

import (
	"context"
	"slices"

	"alsbot/internal/backup/alsrestore"
	"alsbot/internal/model"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/planning/probe"
	"alsbot/internal/runs"
	"alsbot/jobs/reach"
)

// This file runs an operation's checks, with as few calls of kato in a row as the evidence allows.

// answered are checks that have run, and what Probe has returned for them.
type answered struct {
	steps   []model.Step
	results model.Results
	err     error
}

// runChecks runs those of the operation's checks that early doesn't answer, and returns the results of all.
func (p *Planner) runChecks(ctx context.Context, op model.Operation, r runs.Run, cluster *model.Cluster, early answered) (model.Results, error) {
	if op.Checks == nil {
		return nil, nil
	}

	checks, err := p.checksOf(op, r, *cluster)
	if err != nil {
		return nil, err
	}

	seen, err := p.probeRest(ctx, *cluster, checks, early)
	if err == nil && p.mayStartOnThisReading(r) {
		seen, err = p.renewHistory(ctx, *cluster, checks, seen)
	}
	if err == nil {
		seen, err = p.withChangelogs(ctx, op, r.Request, cluster, seen)
	}

	if err == nil && (r.Request.Dry || p.Rules.NeedsApproval(r) || r.ID == PreviewID(r.By, r.Asked) && r.Shown == "") {
		var forecasts model.Results // Only a person who reads the plan has a use for them.
		forecasts, err = p.Prober.Probe(ctx, *cluster, osupdates.ForecastProbes(r.Request, *cluster, seen))
		seen = append(seen, forecasts...)
	}

	if err == nil {
		err = p.addBackupsAtPath(ctx, r, alsrestore.ReadAtPath(r.Request, seen), &cluster.History)
	}

	// Busy is the ID of another run that is at work on the cluster.
	if err != nil || cluster.Busy != "" {
		return seen, err
	}

	cluster.Busy, err = p.holder(ctx, r) // Another run may have started during the checks.
	return seen, err
}

// withChangelogs adds the changelogs of the updates that the checks have found, and runs the checks again that those affect.
func (p *Planner) withChangelogs(ctx context.Context, op model.Operation, req model.Request, cluster *model.Cluster,
	seen model.Results) (model.Results, error) {
	if err := p.Changelogs.Consult(ctx, ctx, op, req, cluster, seen); err != nil || op.Rechecks == nil {
		return seen, err
	}
	again, err := p.Prober.Probe(ctx, *cluster, op.Rechecks(req, *cluster, seen))
	return append(seen, again...), err
}

// checksOf returns the checks of a run. kato's history waits for the other checks only if one of them may take long. Otherwise the
// clock, which is read after all of them, tells which entries are older than the run.
func (p *Planner) checksOf(op model.Operation, r runs.Run, c model.Cluster) ([]model.Step, error) {
	if op.Checks == nil {
		return nil, nil
	}

	checks, err := op.Checks(r.Request, c)
	if err != nil {
		return nil, err
	}

	checks = slices.Clone(checks)
	if r.Effect == model.Restart && !c.IsHosts() {
		checks = oldcode.WithProbe(c, checks)
	}

	if !p.mayStartOnThisReading(r) || !slices.ContainsFunc(checks, isLong) {
		for i := range checks {
			// A check that is Last waits for the others. Now only the VeryLast checks still do.
			checks[i].Last = checks[i].VeryLast
		}
	}

	return checks, nil
}

// mayStartOnThisReading is false for a dry run and for the first plan of a request, whose cluster is read again after the approval.
func (p *Planner) mayStartOnThisReading(r runs.Run) bool {
	return !r.Request.Dry && (r.State != runs.Planned || !p.Rules.NeedsApproval(r))
}

func isLong(s model.Step) bool { return s.Limit > reach.ProbeLimit }

// probeRest runs the checks that early lacks. It returns the results of all checks in their order, and then those of second
// sources. If early has a step that isn't among the checks, all of them run.
func (p *Planner) probeRest(ctx context.Context, c model.Cluster, checks []model.Step, early answered) (model.Results, error) {
	if slices.ContainsFunc(early.steps, func(s model.Step) bool { return indexOf(checks, s) < 0 }) {
		early = answered{}
	}
	if early.err != nil {
		return nil, early.err
	}

	rest := slices.DeleteFunc(slices.Clone(checks), func(s model.Step) bool { return indexOf(early.steps, s) >= 0 })
	results, err := p.Prober.Probe(ctx, c, rest)
	if err != nil {
		return nil, err
	}

	var seen model.Results
	for _, s := range checks {
		if i := indexOf(early.steps, s); i >= 0 {
			seen = append(seen, early.results[i])
		} else {
			seen = append(seen, results[0])
			results = results[1:]
		}
	}

	return slices.Concat(seen, early.results[len(early.steps):], results), nil
}

// indexOf finds a step that reads the same as s, in the same way and at the same time. It returns -1 if there is none.
func indexOf(steps []model.Step, s model.Step) int {
	return slices.IndexFunc(steps, func(o model.Step) bool {
		return o.Key == s.Key && o.Node == s.Node && o.Tolerate == s.Tolerate && o.Last == s.Last && slices.Equal(o.Command(), s.Command())
	})
}

// renewHistory reads kato's history again if it was read beside other checks, and the clock can't make up for that. The checks that
// have to be the newest follow it again.
func (p *Planner) renewHistory(ctx context.Context, c model.Cluster, checks []model.Step, seen model.Results) (model.Results, error) {
	history, undated := probe.UndatedHistory(checks, seen)
	if !undated || history.Last {
		return seen, nil
	}
	again := append(slices.DeleteFunc(slices.Clone(checks), func(s model.Step) bool { return !s.Last }), history)
	newer, err := p.Prober.Probe(ctx, c, again)
	return append(seen, newer...), err
}
