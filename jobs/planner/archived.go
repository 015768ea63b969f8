package planner

import (
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/probe"
)

// This file finds out before a run whether it needs a copy that is in archive storage, such as Glacier.

// openLimit is how long a location may take to open a copy.
const openLimit = 15 * time.Second

// checkArchived stops a plan that can't read a backup until somebody has thawed a copy.
func (p *Planner) checkArchived(ctx context.Context, r model.Request, c model.Cluster, plan *model.Plan) error {
	if IsStopped(*plan) {
		return nil
	}

	for i, s := range plan.Steps {
		var archived *copies.ArchivedError
		switch {
		case s.Copy != nil && r.Operation == backup.Verify.Name:
			var readable *backups.Copy
			readable, archived = p.avoidArchived(ctx, c.Name, backup.CopiesToVerify(r, c, *s.Copy))
			if readable != nil {
				plan.Steps[i] = backup.ReadCopyStep(readable)
			}
		// A run can do without a tolerated step, unless that searches its only backup.
		// The transfer itself goes on to the next copy, and then to the original.
		case s.Load != nil && (!s.Tolerate || r.Has(archives.FlagMissing) || archives.IsSearch(s) && len(plan.Series) == 1):
			_, archived = p.avoidArchived(ctx, s.Load.Cluster, s.Load.Copies)
			if archived == nil {
				continue
			}
			if has, err := p.hasOriginal(ctx, c, *s.Load); err != nil {
				return err
			} else if has {
				continue
			}
		}

		if archived != nil {
			plan.Findings.Stop("The copy "+archived.Cause(), model.Advise("%s.", archived.Remedy()))
		}
	}

	return nil
}

// avoidArchived opens copies in their order. If it meets one in archive storage, it returns a later copy that opens, or else that
// obstacle. Otherwise it returns nothing, and leaves other faults to the run.
func (p *Planner) avoidArchived(ctx context.Context, of string, all []backups.Copy) (_ *backups.Copy, archived *copies.ArchivedError) {
	if !slices.ContainsFunc(all, func(one backups.Copy) bool { _, _, remote := config.Bucket(one.Place); return remote }) {
		return nil, nil
	}

	for _, one := range all {
		switch err := p.tryOpening(ctx, of, one); {
		case err == nil && archived == nil:
			return nil, nil
		case err == nil:
			return &one, nil
		case archived == nil:
			archived, _ = errors.AsType[*copies.ArchivedError](err)
		}
	}

	return nil, archived
}

func (p *Planner) tryOpening(ctx context.Context, of string, one backups.Copy) error {
	ctx, cancel := context.WithTimeout(ctx, openLimit)
	defer cancel()
	cluster, _ := p.Config.Cluster(of) // For a cluster that the config lacks, the keys of all clusters count.
	archive, err := copies.Open(ctx, p.Config, cluster, one, 0)
	if err == nil {
		_ = archive.Close() // Nothing was written.
	}
	return err
}

// hasOriginal reports whether a backup is on record on a node that answers. The node of another cluster isn't asked.
func (p *Planner) hasOriginal(ctx context.Context, c model.Cluster, load model.Load) (bool, error) {
	if load.Node == "" || load.Cluster != c.Name {
		return load.Node != "", nil
	}
	answers, err := p.Prober.Probe(ctx, c, []model.Step{probe.Contact(c.StepNode(load.Node))})
	return len(answers) > 0 && answers[0].OK(), err
}
