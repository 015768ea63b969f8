package planner

import (
	"context"
	"errors"
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/machinestore"
	"alsbot/internal/model"
	"alsbot/internal/ops/status"
	"alsbot/internal/planning/suspect"
	"alsbot/jobs/internal/access"
	"alsbot/runs"
	"alsbot/store"
)

// This file gets the facts for package suspect.

func (p *Planner) storedSuspects(ctx context.Context) (all map[string][]machine.ClusterItem, err error) {
	err = p.Store.View(ctx, func(tx store.Tx) error {
		all, err = machinestore.Suspects(tx)
		return err
	})
	return all, err
}

// ReviewSuspects checks the victims in a run's cluster, and releases the versions with which they are healthy again. It returns
// the items that only wait for a reboot or a restart. A cluster that can't be read, or on which another run works, keeps its items.
func (p *Planner) ReviewSuspects(ctx context.Context, r runs.Run) (awaitTurn []machine.ClusterItem, err error) {
	all, err := p.storedSuspects(ctx)
	items := all[r.Request.Cluster]
	if err != nil || len(items) == 0 {
		return nil, err
	}
	c, seen, isRead := p.readVictims(ctx, r, items)
	if !isRead {
		return nil, nil
	}
	type proof struct{ run, victim, version string }
	proved := map[proof]bool{}
	for _, item := range items {
		has, run := suspect.Review(c, item, seen)
		for _, version := range has {
			proved[proof{item.Run, item.Victim, version}] = run
		}
		if !run && len(has) == len(item.Subjects) {
			awaitTurn = append(awaitTurn, item)
		}
	}
	return awaitTurn, p.Store.Update(ctx, func(tx store.Tx) error {
		holder, err := runs.Holder(tx, c.Name, r.ID)
		last, unread := runs.LastChange(tx, c.Name)
		if err = errors.Join(err, unread); err != nil || holder != "" || last != c.Changed { // A run has overtaken the reading.
			return err
		}
		_, err = machinestore.Release(tx, c.Name, func(item machine.ClusterItem, version string) bool {
			return proved[proof{item.Run, item.Victim, version}]
		})
		return err
	})
}

// readVictims runs the probes of a review. The run itself reports why a cluster can't be read.
func (p *Planner) readVictims(ctx context.Context, r runs.Run, items []machine.ClusterItem) (c model.Cluster, seen model.Results, ok bool) {
	read := runs.Run{ID: r.ID, Asked: r.Asked, Request: model.Request{Operation: status.Status.Name, Cluster: r.Request.Cluster}}
	c, err := p.clusterOf(ctx, status.Status, read)
	if err == nil && c.Busy == "" && !c.IsHosts() {
		_, err = p.readSurvey(ctx, &c)
	}
	if err != nil || c.Busy != "" {
		return c, nil, false
	}
	var probes []model.Step
	for _, item := range items {
		probes = append(probes, suspect.Probes(c, item)...)
	}
	seen, err = p.Prober.Probe(ctx, c, model.UniqueSteps(probes))
	return c, seen, err == nil
}

// SuspectsIn returns the suspect updates that a plan installs on a cluster. An update counts if the cluster's viewers may see its
// victim. If that is unknown, the update counts too, and its victim has no name.
func (p *Planner) SuspectsIn(ctx context.Context, cluster string, plan model.Plan) (found []suspect.Update, err error) {
	all, err := p.storedSuspects(ctx)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, u := range suspect.Among(plan, all[name]) {
			of, isConfigured := p.Config.Cluster(name)
			visible, unknown := p.Rights.SeenByViewersOf(ctx, cluster, access.Clusters{of})
			switch {
			case name == cluster:
				u.Where = model.NodeName(u.Victim)
			case !isConfigured || unknown != nil:
				u.Where = "a machine of another cluster"
			case len(visible) > 0:
				u.Where = model.NodeName(u.Victim) + " of @" + name
			default:
				continue
			}
			found = append(found, u)
		}
	}
	return found, err
}

// noteSuspects warns of the suspect updates in a plan, or stops the plan. awaitTurn comes from ReviewSuspects.
func (p *Planner) noteSuspects(ctx context.Context, c model.Cluster, plan *model.Plan, awaitTurn []machine.ClusterItem) error {
	found, err := p.SuspectsIn(ctx, c.Name, *plan)
	for i, u := range found {
		found[i].AwaitsTurn = slices.ContainsFunc(awaitTurn, func(item machine.ClusterItem) bool {
			return item.Run == u.Run && item.Victim == u.Victim
		})
	}
	suspect.Note(plan, c, found)
	return err
}
