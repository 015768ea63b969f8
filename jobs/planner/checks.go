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

// earlyProbes contains the checks that run at the same time as the survey, and what Probe returned for them.
type earlyProbes struct {
	steps   []model.Step
	results model.Results
	err     error
}

// runChecks runs the read-only commands from which an operation makes its plan, and returns all their results. It doesn't repeat the
// checks in early, which ran while the cluster's nodes were listed.
// It also adds to cluster what the checks lead to: changelogs, the records of an imported archive, and Busy.
func (p *Planner) runChecks(ctx context.Context, op model.Operation, r runs.Run, cluster *model.Cluster,
	early earlyProbes) (model.Results, error) {
	if op.Checks == nil {
		return nil, nil
	}

	checks, err := p.checksOf(op, r, *cluster)
	if err != nil {
		return nil, err
	}

	seen, err := p.probeRest(ctx, *cluster, checks, early)
	if err != nil {
		return nil, err
	}

	if p.mayStartFromThisPlan(r) {
		if seen, err = p.renewHistory(ctx, *cluster, checks, seen); err != nil {
			return nil, err
		}
	}

	if seen, err = p.withFurtherChecks(ctx, op, r.Request, *cluster, seen); err != nil {
		return nil, err
	}
	if seen, err = p.withChangelogs(ctx, op, r.Request, cluster, seen); err != nil {
		return nil, err
	}

	if p.isPlanReadByPerson(r) { // The forecasts say which services use the updated packages. Only people need that.
		forecasts, err := p.Prober.Probe(ctx, *cluster, osupdates.ForecastProbes(r.Request, *cluster, seen))
		if err != nil {
			return nil, err
		}
		seen = append(seen, forecasts...)
	}

	if err := p.addBackupsAtPath(ctx, r, alsrestore.ReadAtPath(r.Request, seen), &cluster.History); err != nil {
		return nil, err
	}

	// Busy is the ID of another run that is working on the cluster. Such a run may have started during the checks.
	if cluster.Busy == "" {
		if cluster.Busy, err = p.holder(ctx, r); err != nil {
			return nil, err
		}
	}

	return seen, nil
}

// withFurtherChecks runs the checks that follow from the results in seen, round by round. It returns seen with their results appended.
func (p *Planner) withFurtherChecks(ctx context.Context, op model.Operation, req model.Request, c model.Cluster,
	seen model.Results) (model.Results, error) {
	for op.FurtherChecks != nil {
		byNode := seen.ByNode()
		pending := slices.DeleteFunc(op.FurtherChecks(req, c, seen), func(s model.Step) bool {
			_, hasRun := byNode[s.Node].Find(s.Key, s.Node)
			return hasRun
		})
		if len(pending) == 0 {
			break
		}

		results, err := p.Prober.Probe(ctx, c, pending)
		if err != nil {
			return nil, err
		}
		seen = append(seen, results...)
	}

	return seen, nil
}

// isPlanReadByPerson reports whether a person will read a run's plan: in a dry run, in a request for approval, or in a preview.
func (p *Planner) isPlanReadByPerson(r runs.Run) bool {
	if r.Request.Dry || p.Rules.NeedsApproval(r) {
		return true
	}

	// The run that follows a preview has the same ID, but it also records which plan was shown.
	return r.ID == PreviewID(r.By, r.Asked) && r.Shown == ""
}

// withChangelogs adds to cluster the changelogs of the updates that the checks found. It repeats the checks that depend on
// changelogs, and returns seen with their results appended.
func (p *Planner) withChangelogs(ctx context.Context, op model.Operation, req model.Request, cluster *model.Cluster,
	seen model.Results) (model.Results, error) {
	if err := p.Changelogs.Consult(ctx, ctx, op, req, cluster, seen); err != nil {
		return nil, err
	}
	if op.Rechecks == nil {
		return seen, nil
	}

	rechecked, err := p.Prober.Probe(ctx, *cluster, op.Rechecks(req, *cluster, seen))
	if err != nil {
		return nil, err
	}
	return append(seen, rechecked...), nil
}

// checksOf returns the read-only commands from which a run's plan is made. On ALS, one of them lists the history of the admin tool kato,
// so that older entries aren't taken for the run's work. That check waits for the others only if one of them may take long.
// Otherwise the node's clock, which is read after all checks, shows which entries are older than the run.
func (p *Planner) checksOf(op model.Operation, r runs.Run, c model.Cluster) ([]model.Step, error) {
	if op.Checks == nil {
		return nil, nil
	}

	checks, err := op.Checks(r.Request, c)
	if err != nil {
		return nil, err
	}

	checks = slices.Clone(checks)
	// A restart on ALS may end the wait of roles that still run the code from before a patch, so those roles are read too.
	if r.Effect == model.Restart && !c.IsHosts() {
		checks = oldcode.WithProbe(c, checks)
	}

	historyMustWait := p.mayStartFromThisPlan(r) && slices.ContainsFunc(checks, isLong)
	if !historyMustWait {
		for i := range checks {
			// A check that is Last waits for the others. Now only the VeryLast checks still do.
			checks[i].Last = checks[i].VeryLast
		}
	}

	return checks, nil
}

// mayStartFromThisPlan reports whether a run may start with the plan that is being made, without a new look at its cluster. That is
// false for a dry run. It is also false for the first plan of a run that needs approval, because it is planned again after the approval.
func (p *Planner) mayStartFromThisPlan(r runs.Run) bool {
	if r.Request.Dry {
		return false
	}
	return r.State != runs.Planned || !p.Rules.NeedsApproval(r)
}

// isLong reports whether a check may take longer than an ordinary probe.
func isLong(s model.Step) bool { return s.Limit > reach.ProbeLimit }

// probeRest runs the checks that didn't already run (early) while the cluster's nodes were listed. It returns the results of all checks
// in their order, followed by those of the extra commands that Probe ran as second sources of the same facts.
// If an early step isn't among the checks, the early results are dropped, and all checks run.
func (p *Planner) probeRest(ctx context.Context, c model.Cluster, checks []model.Step, early earlyProbes) (model.Results, error) {
	isObsolete := func(s model.Step) bool { return indexOf(checks, s) < 0 }
	if slices.ContainsFunc(early.steps, isObsolete) {
		early = earlyProbes{}
	}
	if early.err != nil {
		return nil, early.err
	}

	var rest []model.Step
	for _, s := range checks {
		if indexOf(early.steps, s) < 0 {
			rest = append(rest, s)
		}
	}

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

// indexOf returns the index of a step that reads the same as s, in the same manner and at the same time, or -1 if there is none.
func indexOf(steps []model.Step, s model.Step) int {
	return slices.IndexFunc(steps, func(o model.Step) bool {
		isSameCheck := o.Key == s.Key && o.Node == s.Node
		runsAlike := o.Tolerate == s.Tolerate && o.Last == s.Last
		return isSameCheck && runsAlike && slices.Equal(o.Command(), s.Command())
	})
}

// renewHistory makes sure that older entries in the history of kato, the admin tool of ALS, aren't taken for the run's own work.
// If the node's clock can't date the entries, the history must be read after the other checks, so it is read again unless it was.
// The checks that must be the newest (Last) are repeated too. It returns seen with the new results appended.
func (p *Planner) renewHistory(ctx context.Context, c model.Cluster, checks []model.Step, seen model.Results) (model.Results, error) {
	history, undated := probe.UndatedHistory(checks, seen)
	if !undated || history.Last {
		return seen, nil
	}

	var repeated []model.Step
	for _, s := range checks {
		if s.Last {
			repeated = append(repeated, s)
		}
	}
	repeated = append(repeated, history)

	newer, err := p.Prober.Probe(ctx, c, repeated)
	if err != nil {
		return nil, err
	}
	return append(seen, newer...), nil
}
