package planner

import (
	"context"
	"errors"

	"alsbot/copies"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
)

// checkKeys stops a plan that needs an encrypted copy of a backup, if the config has no key for any copy.
func (p *Planner) checkKeys(ctx context.Context, c model.Cluster, plan *model.Plan) error {
	for _, s := range plan.Steps {
		if s.Load == nil || IsStopped(*plan) || !p.lacksKey(ctx, *s.Load) {
			continue
		}
		if s.Load.Node != "" { // The original needs no key, if its node answers.
			if s.Load.Cluster != c.Name {
				continue
			}
			answers, err := p.Prober.Probe(ctx, c, []model.Step{probe.Contact(c.StepNode(s.Load.Node))})
			if err != nil {
				return err
			}
			if len(answers) > 0 && answers[0].OK() {
				continue
			}
		}
		plan.Findings.Stop("Backup "+s.Load.Archive+" is only left as an encrypted copy, and alsbot has no key that opens it",
			model.Advise("Set backup.age_identity of @%s to the key for the age_recipients of that time, and restart alsbot.", s.Load.Cluster))
	}
	return nil
}

// lacksKey reports whether a backup has copies, and all of them need a key that the config doesn't have.
func (p *Planner) lacksKey(ctx context.Context, load model.Load) bool {
	ctx, cancel := context.WithTimeout(ctx, diskLimit)
	defer cancel()
	cluster, _ := p.Config.Cluster(load.Cluster) // For a cluster that the config lacks, the keys of all clusters count.
	for _, one := range load.Copies {
		if !one.Encrypted {
			return false
		}
		archive, err := copies.Open(ctx, p.Config, cluster, one, 0)
		if err == nil {
			_ = archive.Close() // Nothing was written.
		}
		if !errors.Is(err, copies.ErrNoKey) {
			return false
		}
	}
	return len(load.Copies) > 0
}
