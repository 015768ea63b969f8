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

// checkArchived stops a plan that can't read a backup until somebody restores a copy from archive storage, such as Glacier.
// A step that verifies a copy is changed to read another copy, if another one is readable.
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
		case s.Load != nil && isLoadRequired(r, *plan, s):
			// The transfer itself tries the next copy, and then the original, so the step needs no change.
			_, archived = p.avoidArchived(ctx, s.Load.Cluster, s.Load.Copies)
			if archived == nil {
				continue
			}

			hasOriginal, err := p.hasOriginal(ctx, c, *s.Load)
			if err != nil {
				return err
			}
			if hasOriginal {
				continue
			}
		}

		if archived != nil {
			plan.Findings.Stop("The copy "+archived.Cause(), model.Advise("%s.", archived.Remedy()))
		}
	}

	return nil
}

// isLoadRequired reports whether a run can't do without the backup that a step loads. Usually it can if the step may fail (Tolerate).
// The exceptions are `restore --missing`, and a step that searches the run's only backup.
func isLoadRequired(req model.Request, plan model.Plan, s model.Step) bool {
	if !s.Tolerate || req.Has(archives.FlagMissing) {
		return true
	}
	return archives.IsSearch(s) && len(plan.Series) == 1
}

// avoidArchived looks for a way around a copy of a backup that is in archive storage, such as Glacier. It opens the copies in order.
// After an archived copy, it returns the first later copy that opens, or else the error of the archived copy.
// If it meets no archived copy, both results are nil, and other faults are left to the run.
func (p *Planner) avoidArchived(ctx context.Context, clusterName string, candidates []backups.Copy) (
	readable *backups.Copy, archived *copies.ArchivedError) {
	if !slices.ContainsFunc(candidates, isInBucket) {
		return nil, nil
	}

	for _, candidate := range candidates {
		err := p.tryOpening(ctx, clusterName, candidate)
		switch {
		case err == nil && archived == nil:
			return nil, nil
		case err == nil:
			return &candidate, nil
		case archived == nil:
			archived, _ = errors.AsType[*copies.ArchivedError](err)
		}
	}

	return nil, archived
}

func isInBucket(backupCopy backups.Copy) bool {
	_, _, remote := config.Bucket(backupCopy.Place)
	return remote
}

// tryOpening opens a copy of a cluster's backup and closes it again. It returns the error of opening the copy, or nil.
func (p *Planner) tryOpening(ctx context.Context, clusterName string, backupCopy backups.Copy) error {
	ctx, cancel := context.WithTimeout(ctx, openLimit)
	defer cancel()

	cluster, _ := p.Config.Cluster(clusterName) // If the config lacks the cluster, the keys of all clusters are tried.
	archive, err := copies.Open(ctx, p.Config, cluster, backupCopy, 0)
	if err != nil {
		return err
	}

	_ = archive.Close() // Nothing was written.
	return nil
}

// hasOriginal reports whether the original file of a backup is recorded on a node that answers, so that no copy is needed.
// A node of another cluster isn't asked, and is assumed to answer.
func (p *Planner) hasOriginal(ctx context.Context, c model.Cluster, load model.Load) (bool, error) {
	// Without a node, only copies of the backup are left.
	if load.Node == "" {
		return false, nil
	}
	if load.Cluster != c.Name {
		return true, nil
	}

	answers, err := p.Prober.Probe(ctx, c, []model.Step{probe.Contact(c.StepNode(load.Node))})
	if err != nil {
		return false, err
	}
	return len(answers) > 0 && answers[0].OK(), nil
}
