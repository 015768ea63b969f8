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

// storedSuspects returns, by cluster, the records of updates that are suspect because a host failed with them.
// With an error, it returns the records that could be read.
func (p *Planner) storedSuspects(ctx context.Context) (itemsByCluster map[string][]machine.ClusterItem, err error) {
	err = p.Store.View(ctx, func(tx store.Tx) error {
		itemsByCluster, err = machinestore.Suspects(tx)
		return err
	})
	return itemsByCluster, err
}

// ReviewSuspects checks whether updates that are held back because a host failed with them may be installed again.
// It inspects the failed hosts that a run's cluster contains under any name, and releases the versions of a host that is healthy again.
// It also inspects the failed hosts whose acknowledgement waits for such a check. Nothing changes for a cluster on which another run works.
func (p *Planner) ReviewSuspects(ctx context.Context, r runs.Run) error {
	// Each cluster whose items could be read gets its review, whatever fails for the others.
	itemsByCluster, err := p.storedSuspects(ctx)
	err = errors.Join(err, p.reviewImageRepairs(ctx, r))

	for _, cluster := range slices.Sorted(maps.Keys(itemsByCluster)) {
		var due []machine.ClusterItem
		for _, item := range itemsByCluster[cluster] {
			if p.isDueForReview(r, cluster, item) {
				due = append(due, item)
			}
		}
		if len(due) > 0 {
			err = errors.Join(err, p.review(ctx, r, cluster, due))
		}
	}

	return err
}

// isDueForReview reports whether a run is a reason to look again at a host that failed with an update. item records that failure, and
// belongs to the given cluster. Once a person has acknowledged the failure (Accepted), any run is a reason.
func (p *Planner) isDueForReview(r runs.Run, cluster string, item machine.ClusterItem) bool {
	if cluster == r.Request.Cluster || item.Blame.Accepted {
		return true
	}

	// The failed host of another cluster counts if the run's cluster lists the same machine.
	return item.IsAboutPackages() && p.nameInCluster(r.Request.Cluster, cluster, item.FailedHost) != ""
}

// nameInCluster returns the name under which cluster lists the machine that is called node in the cluster other.
// It returns "" if there is none.
func (p *Planner) nameInCluster(cluster, other, node string) string {
	if cluster == other {
		return node
	}

	machines := p.Config.Machines()
	for _, host := range machines.Of(other) {
		if host.Node != node {
			continue
		}
		for _, name := range machines.Names(host.ID) {
			if name.Cluster == cluster {
				return name.Node
			}
		}
	}

	return ""
}

// review inspects hosts of one cluster that failed with an update, and releases the versions that are no longer suspect. Each item
// records one such failure. If the hosts can't be read, it releases only what a person's acknowledgement allows.
func (p *Planner) review(ctx context.Context, r runs.Run, cluster string, items []machine.ClusterItem) error {
	c, seen, isRead := p.readFailedHosts(ctx, r, cluster, items)
	// Busy is the ID of another run that is working on the cluster.
	if ctx.Err() != nil || c.Busy != "" {
		return nil
	}

	reviewed := make([]machine.ClusterItem, len(items))
	for i, item := range items {
		reviewed[i] = suspect.Settle(c, item)
		if isRead {
			ownName := p.nameInCluster(r.Request.Cluster, cluster, item.FailedHost)
			reviewed[i] = suspect.Review(c, item, seen, hasObserved(r, ownName))
		}
	}

	if reflect.DeepEqual(reviewed, items) {
		return nil
	}

	return p.Store.Update(ctx, func(tx store.Tx) error {
		holder, err := runs.Holder(tx, cluster, r.ID)
		if err != nil {
			return err
		}
		lastChange, err := runs.LastChange(tx, cluster)
		if err != nil {
			return err
		}

		isStale := holder != "" || lastChange != c.Changed // Another run has started or ended since the reading.
		if isRead && isStale {
			return nil
		}

		// An item that has changed in the store since it was read stays as it is.
		return machinestore.ReviseSuspects(tx, func(storedCluster string, stored *machine.ClusterItem) {
			i := slices.IndexFunc(items, func(item machine.ClusterItem) bool { return reflect.DeepEqual(item, *stored) })
			if storedCluster == cluster && i >= 0 {
				*stored = reviewed[i]
			}
		})
	})
}

// hasObserved reports whether a run watched the services of a host for a crash loop, and found none.
func hasObserved(r runs.Run, host string) bool {
	return slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool {
		comparesHost := s.Step.Turn == turn.Part{Node: host, Phase: turn.Compare}
		return comparesHost && s.Services.Observed && !s.HasFailed()
	})
}

// readFailedHosts reads the present state of the hosts that failed with an update, which items name. ok is false if another run is working
// on the cluster, or it can't be read. There is no error, because the run itself reports why a cluster can't be read.
func (p *Planner) readFailedHosts(ctx context.Context, r runs.Run, cluster string, items []machine.ClusterItem) (
	c model.Cluster, seen model.Results, ok bool) {
	statusRun := runs.Run{ID: r.ID, Asked: r.Asked, Request: model.Request{Operation: status.Status.Name, Cluster: cluster}}
	c, err := p.clusterOf(ctx, status.Status, statusRun)
	if err != nil || c.Busy != "" {
		return c, nil, false
	}

	if !c.IsHosts() {
		if _, err := p.readSurvey(ctx, &c); err != nil {
			return c, nil, false
		}
	}

	var probes []model.Step
	for _, item := range items {
		probes = append(probes, suspect.Probes(c, item)...)
	}

	seen, err = p.Prober.Probe(ctx, c, model.UniqueSteps(probes))
	return c, seen, err == nil
}

// SuspectsFor returns the updates that a cluster should avoid, because a host failed with them. A failure in another cluster counts if
// this cluster's viewers may see that cluster. If their rights are unknown, it counts too, but the failed host isn't named.
// With an error, it returns the updates that could be read.
func (p *Planner) SuspectsFor(ctx context.Context, cluster string) ([]suspect.Update, error) {
	itemsByCluster, err := p.storedSuspects(ctx)
	return p.SuspectsAmong(ctx, cluster, itemsByCluster), err
}

// SuspectsAmong returns the updates that a cluster should avoid, given the failures of hosts that are recorded for each cluster.
// It leaves out the failures in clusters that this cluster's viewers may not see. If their rights are unknown, the host isn't named.
func (p *Planner) SuspectsAmong(ctx context.Context, cluster string, itemsByCluster map[string][]machine.ClusterItem) []suspect.Update {
	var updates []suspect.Update
	for _, name := range slices.Sorted(maps.Keys(itemsByCluster)) {
		owner, isConfigured := p.Config.Cluster(name)
		visible, lookupErr := p.Rights.SeenByViewersOf(ctx, cluster, access.Clusters{owner})
		for _, item := range itemsByCluster[name] {
			update := suspect.Update{ClusterItem: item, Host: p.nameInCluster(cluster, name, item.FailedHost)}
			switch {
			case name == cluster:
				update.Where = model.NodeName(update.FailedHost)
			case !isConfigured || lookupErr != nil:
				update.Where = "a machine of another cluster"
			case len(visible) > 0:
				update.Where = model.NodeName(update.FailedHost) + " of @" + name
			default:
				continue
			}

			updates = append(updates, update)
		}
	}

	return updates
}

// heldBackVersions returns the versions that a run leaves out, because a host failed with them. visible contains those suspect updates
// that the cluster's viewers may know of.
//
// The apt pins on hosts follow the list of suspect updates, and may be out of date. So the pins count only where the list can be
// incomplete: after an undo, and on a machine that failed in a cluster which this cluster's viewers may not see.
func (p *Planner) heldBackVersions(ctx context.Context, op model.Operation, r runs.Run, c model.Cluster,
	visible []suspect.Update) (model.Suspects, error) {
	held := suspect.Hold(r.Request, c, visible, osupdates.IsPatch(r.Request))
	isAboutHostPackages := c.IsHosts() && op.Family == osupdates.Patch.Family
	if !isAboutHostPackages || osupdates.IsUndo(r.Request) {
		return held, nil
	}

	itemsByCluster, err := p.storedSuspects(ctx)
	if err != nil {
		return held, err
	}

	isHidden := func(item machine.ClusterItem) bool {
		return !slices.ContainsFunc(visible, func(u suspect.Update) bool { return u.Run == item.Run })
	}
	for _, other := range p.Config.Machines().Sharing(c.Name) {
		if slices.ContainsFunc(itemsByCluster[other], isHidden) {
			return held, nil
		}
	}

	held.Unpins = true // The list is complete, so the pins don't count.
	return held, nil
}

// stopAtBrokenHosts improves the findings that stop a plan because of a host that an earlier update broke. Each of them gets the next
// step of that host's repair, such as an undo.
func stopAtBrokenHosts(plan *model.Plan, c model.Cluster) {
	for i, finding := range plan.Findings {
		isAbout := func(item machine.ShownItem) bool {
			return slices.Contains(finding.Subjects, item.Node) || slices.Contains(finding.Nodes, item.Node)
		}
		brokenHosts := openitem.List{Items: c.History.Open}.Where(isAbout)
		rollback, found := brokenHosts.RollbackPlan()
		if found && finding.Level == model.Stop {
			plan.Findings[i] = failedhost.Finding(rollback, finding)
		}
	}
}
