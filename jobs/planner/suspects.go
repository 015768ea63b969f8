package planner

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/ops/status"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/suspect"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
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

// ReviewSuspects reads the victims that a run's cluster has under any name, and releases the versions with which they are healthy
// again. It also reads the victims whose acknowledgement waits for that. A cluster on which another run works keeps its items.
func (p *Planner) ReviewSuspects(ctx context.Context, r runs.Run) error {
	all, err := p.storedSuspects(ctx)
	own := r.Request.Cluster
	for _, cluster := range slices.Sorted(maps.Keys(all)) {
		isDue := func(item machine.ClusterItem) bool {
			return cluster == own || item.Blame.Accepted || item.IsAboutPackages() && p.nameIn(own, cluster, item.FailedHost) != ""
		}
		if items := slices.DeleteFunc(all[cluster], func(item machine.ClusterItem) bool { return !isDue(item) }); len(items) > 0 {
			err = errors.Join(err, p.review(ctx, r, cluster, items))
		}
	}

	return err
}

// nameIn returns the name that a node of the cluster other has in a cluster, or "".
func (p *Planner) nameIn(cluster, other, node string) string {
	if cluster == other {
		return node
	}

	machines := p.Config.Machines()
	for _, own := range machines.Of(other) {
		if own.Node != node {
			continue
		}
		for _, name := range machines.Names(own.ID) {
			if name.Cluster == cluster {
				return name.Node
			}
		}
	}

	return ""
}

// review reads the victims of some items of one cluster, and stores what follows.
func (p *Planner) review(ctx context.Context, r runs.Run, cluster string, items []machine.ClusterItem) error {
	c, seen, isRead := p.readFailedHosts(ctx, r, cluster, items)
	if ctx.Err() != nil || c.Busy != "" {
		return nil
	}

	reviewed := make([]machine.ClusterItem, len(items))
	for i, item := range items {
		reviewed[i] = suspect.Settle(c, item)
		if isRead {
			reviewed[i] = suspect.Review(c, item, seen, hasObserved(r, p.nameIn(r.Request.Cluster, cluster, item.FailedHost)))
		}
	}

	if reflect.DeepEqual(reviewed, items) {
		return nil
	}

	return p.Store.Update(ctx, func(tx store.Tx) error {
		holder, err := runs.Holder(tx, cluster, r.ID)
		last, unread := runs.LastChange(tx, cluster)
		if err = errors.Join(err, unread); err != nil || isRead && (holder != "" || last != c.Changed) { // A run has overtaken the reading.
			return err
		}

		return machinestore.ReviseSuspects(tx, func(of string, stored *machine.ClusterItem) {
			i := slices.IndexFunc(items, func(item machine.ClusterItem) bool { return reflect.DeepEqual(item, *stored) })
			if of == cluster && i >= 0 {
				*stored = reviewed[i]
			}
		})
	})
}

// hasObserved reports whether a run has watched the services of a host for a crash loop, and has found none.
func hasObserved(r runs.Run, host string) bool {
	return slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool {
		return s.Step.Turn == turn.Part{Node: host, Phase: turn.Compare} && s.Services.Observed && !s.Bad()
	})
}

// readFailedHosts runs the probes of a review. The run itself reports why a cluster can't be read.
func (p *Planner) readFailedHosts(ctx context.Context, r runs.Run, cluster string, items []machine.ClusterItem) (
	c model.Cluster, seen model.Results, ok bool) {
	read := runs.Run{ID: r.ID, Asked: r.Asked, Request: model.Request{Operation: status.Status.Name, Cluster: cluster}}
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

// SuspectsFor returns the suspect updates that count for a cluster: those whose victims its viewers may see. If that is unknown,
// an update counts too, and its victim has no name.
func (p *Planner) SuspectsFor(ctx context.Context, cluster string) ([]suspect.Update, error) {
	all, err := p.storedSuspects(ctx)
	return p.SuspectsAmong(ctx, cluster, all), err
}

// SuspectsAmong is SuspectsFor with the items of each cluster at hand.
func (p *Planner) SuspectsAmong(ctx context.Context, cluster string, all map[string][]machine.ClusterItem) (found []suspect.Update) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		of, isConfigured := p.Config.Cluster(name)
		visible, unknown := p.Rights.SeenByViewersOf(ctx, cluster, access.Clusters{of})
		for _, item := range all[name] {
			u := suspect.Update{ClusterItem: item, Host: p.nameIn(cluster, name, item.FailedHost)}
			switch {
			case name == cluster:
				u.Where = model.NodeName(u.FailedHost)
			case !isConfigured || unknown != nil:
				u.Where = "a machine of another cluster"
			case len(visible) > 0:
				u.Where = model.NodeName(u.FailedHost) + " of @" + name
			default:
				continue
			}

			found = append(found, u)
		}
	}

	return found
}

// hold says which suspect versions a run leaves out. The pins on hosts follow that list, and may be out of date, so they count only
// where the list can lack something: after an undo, and on a machine that has failed in a cluster which this one may not see.
func (p *Planner) hold(ctx context.Context, op model.Operation, r runs.Run, c model.Cluster, visible []suspect.Update) (model.Suspects, error) {
	s := suspect.Hold(r.Request, c, visible, osupdates.IsPatch(r.Request))
	if !c.IsHosts() || op.Family != osupdates.Patch.Family || osupdates.IsUndo(r.Request) {
		return s, nil
	}

	all, err := p.storedSuspects(ctx)
	isHidden := func(item machine.ClusterItem) bool {
		return !slices.ContainsFunc(visible, func(u suspect.Update) bool { return u.Run == item.Run })
	}
	s.Unpins = s.Unpins || !slices.ContainsFunc(p.Config.Machines().Sharing(c.Name), func(other string) bool {
		return slices.ContainsFunc(all[other], isHidden)
	})
	return s, err
}

// stopAtBrokenHosts gives each finding that stops a plan at a broken host the next step of that host's repair.
func stopAtBrokenHosts(p *model.Plan, c model.Cluster) {
	for i, f := range p.Findings {
		isAbout := func(item machine.ShownItem) bool {
			return slices.Contains(f.Subjects, item.Node) || slices.Contains(f.Nodes, item.Node)
		}
		if w, found := (openitem.List{Items: c.History.Open}).Where(isAbout).RollbackPlan(); found && f.Level == model.Stop {
			p.Findings[i] = failedhost.Finding(w, f)
		}
	}
}
