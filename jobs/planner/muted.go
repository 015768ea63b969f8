package planner

import (
	"context"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/records/problemstore"
	"alsbot/store"
)

// mutedUnreachableHosts returns the hosts that a scheduled run leaves out, because somebody muted their problems and they don't answer.
// It returns none for a run that people approve ahead (AskedAhead), which has its own rule for dead hosts.
func (p *Planner) mutedUnreachableHosts(ctx context.Context, op model.Operation, c model.Cluster) ([]string, error) {
	isUnattended := c.Scheduled && !c.AskedAhead
	canLeaveOutHosts := takesFlag(op, model.FlagSkip) || op.NeedsSources
	if !c.IsHosts() || !isUnattended || !canLeaveOutHosts {
		return nil, nil
	}

	var mutes map[string]problemstore.Mute
	err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		mutes, err = problemstore.Mutes(tx, c.Name, time.Now())
		return err
	})
	if err != nil || len(mutes) == 0 {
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
