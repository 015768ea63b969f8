package planner

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/records/problemstore"
	"alsbot/store"
)

// mutedAway returns the muted hosts that a scheduled run leaves out, because they don't answer now. A run that people approve has
// its own rule for dead hosts.
func (p *Planner) mutedAway(ctx context.Context, op model.Operation, c model.Cluster) ([]string, error) {
	takesSkip := slices.ContainsFunc(op.Flags, func(f model.Flag) bool { return f.Name == model.FlagSkip })
	if !c.IsHosts() || !c.Scheduled || c.AskedAhead || !takesSkip && !op.NeedsSources {
		return nil, nil
	}

	var mutes map[string]problemstore.Mute
	if err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		mutes, err = problemstore.Mutes(tx, c.Name, time.Now())
		return err
	}); err != nil || len(mutes) == 0 {
		return nil, err
	}

	var probes []model.Step
	for _, host := range c.NodeNames() {
		if _, isMuted := mutes[host]; isMuted {
			probes = append(probes, probe.Contact(host))
		}
	}

	seen, err := p.Prober.Probe(ctx, c, probes)
	return seen.Unreached(), err
}
