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
	if len(plan.Series) > 1 && slices.ContainsFunc(plan.Steps, archives.IsSearch) {
		return nil // A search may not need its older backups, and names those that it can't read.
	}

	for _, s := range plan.Steps {
		if s.Load == nil || IsStopped(*plan) || !p.lacksKey(ctx, *s.Load) {
			continue
		}
		if has, err := p.hasOriginal(ctx, c, *s.Load); err != nil {
			return err
		} else if has { // The original needs no key.
			continue
		}
		plan.Findings.Stop("Backup "+s.Load.Archive+" is only left as an encrypted copy, and alsbot has no key that opens it",
			model.Advise("Set backup.age_identity of @%s to the key for the age_recipients of that time, and restart alsbot.", s.Load.Cluster))
	}

	return nil
}

// lacksKey reports whether a backup has copies, and all of them need a key that the config doesn't have.
func (p *Planner) lacksKey(ctx context.Context, load model.Load) bool {
	for _, one := range load.Copies {
		if !one.Encrypted || !errors.Is(p.tryOpening(ctx, load.Cluster, one), copies.ErrNoKey) {
			return false
		}
	}
	return len(load.Copies) > 0
}
