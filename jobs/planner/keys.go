package planner

import (
	"context"
	"errors"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies"
	"alsbot/internal/model"
)

// checkKeys stops a plan that needs an encrypted copy of a backup, if the config has no key for any copy.
func (p *Planner) checkKeys(ctx context.Context, c model.Cluster, plan *model.Plan) error {
	// The plan has an entry in Series for each backup that it searches.
	if len(plan.Series) > 1 && slices.ContainsFunc(plan.Steps, archives.IsSearch) {
		return nil // A search may not need its older backups, and it reports the backups that it can't read.
	}

	for _, s := range plan.Steps {
		if s.Load == nil || archives.IsListing(s) || IsStopped(*plan) {
			continue
		}
		if !p.lacksKey(ctx, *s.Load) {
			continue
		}

		hasOriginal, err := p.hasOriginal(ctx, c, *s.Load)
		if err != nil {
			return err
		}
		if hasOriginal { // The original needs no key.
			continue
		}

		plan.Findings.Stop("Backup "+s.Load.Archive+" is only left as an encrypted copy, and alsbot has no key that opens it",
			model.Advise("Set backup.age_identity of @%s to the key for the age_recipients of that time, and restart alsbot.", s.Load.Cluster))
	}

	return nil
}

// lacksKey reports whether a backup has copies, and all of them need a key that the config doesn't have.
func (p *Planner) lacksKey(ctx context.Context, load model.Load) bool {
	for _, backupCopy := range load.Copies {
		if !backupCopy.Encrypted || !errors.Is(p.tryOpening(ctx, load.Cluster, backupCopy), copies.ErrNoKey) {
			return false
		}
	}
	return len(load.Copies) > 0
}
