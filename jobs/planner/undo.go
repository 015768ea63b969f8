package planner

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// This file finds in the store what `os undo` is to take back.

// maxRunsSearched is how many of a cluster's runs are searched for its last update.
const maxRunsSearched = 2000

// OfferLastUndo offers the undo of a cluster's last update. The advice is empty if there is none.
func (p *Planner) OfferLastUndo(ctx context.Context, cluster string) (offer model.Advice, err error) {
	last, err := p.LastUpdate(ctx, cluster)
	return osupdates.OfferUndo(cluster, last), err
}

// LastUpdate returns the ID of the run that an undo on a cluster usually means, or "".
func (p *Planner) LastUpdate(ctx context.Context, cluster string) (id string, err error) {
	err = p.Store.View(ctx, func(tx store.Tx) (err error) {
		id, err = lastUpdate(tx, cluster)
		return err
	})
	return id, err
}

// lastUpdate returns the ID of a cluster's last run that has sent an installation of packages, or "".
func lastUpdate(tx store.Tx, cluster string) (id string, err error) {
	var candidates []string
	searched := 0
	err = runs.LatestHeads(tx, cluster, func(r runs.Run) bool {
		if osupdates.IsPatch(r.Request) && !r.Started.IsZero() && r.State.Final() {
			candidates = append(candidates, r.ID)
		}
		searched++
		return searched < maxRunsSearched
	})

	for _, id := range candidates {
		r, _, unread := runs.Get(tx, id)
		err = errors.Join(err, unread)
		if len(reachedBy(r)) > 0 {
			return id, err
		}
	}

	return "", err
}

// reachedBy returns the nodes to which a run has sent an installation of packages.
func reachedBy(r runs.Run) (nodes []string) {
	for _, s := range r.Steps {
		if osupdates.IsInstallation(s.Step) && s.Sent {
			nodes = append(nodes, s.Step.Turn.Node)
		}
	}
	return nodes
}

// undoable returns what the run that a request names has installed on the cluster c, together with the runs that it continues.
func (p *Planner) undoable(ctx context.Context, r runs.Run, c model.Cluster) (model.Undoable, error) {
	seen, err := p.Rights.Visible(ctx, r.By, access.AllClusters)
	if err != nil {
		return model.Undoable{}, err
	}

	u := &model.Undoable{Hosts: map[string][]changelog.Package{}, Own: map[string][]changelog.Package{},
		FailedHosts: map[string]machine.Blame{}, Serving: map[string][]string{}, Automatic: r.By == runs.System}
	err = p.Store.View(ctx, func(tx store.Tx) error {
		id := r.Request.Arg(0)
		named, kept, err := runs.Get(tx, id)
		last, unread := lastUpdate(tx, c.Name)
		continued, unreadBefore := runs.Continued(tx, named)
		items, unreadItems := machinestore.SuspectsOf(tx, c.Name)
		if err := errors.Join(err, unread, unreadBefore, unreadItems); err != nil {
			return err
		}

		if last != id {
			u.Last = last
		}

		other := osupdates.OfferUndo(c.Name, u.Last).Or(model.Advise("To see the latest runs, type %s.", c.Command("runs")))
		if err := requireUpdate(id, named, kept && p.Rights.ShowsRun(seen, named), other); err != nil {
			return err
		}

		u.Ended = named.Ended
		u.Gone = map[string][]string{}
		for _, one := range items {
			u.Gone[one.FailedHost] = append(u.Gone[one.FailedHost], one.Blame.Withdrawn...)
		}

		reached := len(reachedBy(named)) > 0
		p.addInstalled(u, c, named, "")
		for host, packages := range u.Hosts {
			u.Own[host] = slices.Clone(packages)
		}

		for _, one := range continued {
			reached = reached || len(reachedBy(one)) > 0
			p.addInstalled(u, c, one, "")
		}

		if reached && !u.Automatic {
			p.addUnreached(u, c, named, items)
		}

		switch {
		case !reached:
			return model.Refuse(other, "run %s installed nothing, so there is nothing to undo", id)
		case len(u.Hosts)+len(u.Unreached) == 0:
			return model.Refuse(model.Advise("To see where it ran, type %s.", model.Typed("run "+id)), "run %s installed nothing on @%s", id, c.Name)
		}

		return p.addCases(tx, u, c, named, items)
	})

	return *u, err
}

// requireUpdate refuses a run that can't be undone. A run that the person may not see gets the refusal of one that doesn't exist.
func requireUpdate(id string, r runs.Run, isVisible bool, other model.Advice) error {
	show := model.Typed("run " + id)
	switch {
	case !isVisible:
		return model.Refuse(other, "there is no run %s", model.Code(id))
	case r.OnGroup():
		return model.Refuse(model.Advise("Name the run of one cluster. To list them, type %s.", show), "run %s was for a group of clusters", id)
	case !osupdates.IsPatch(r.Request):
		return model.Refuse(other, "run %s was %s, and only `os patch` can be undone", id, model.Code(r.Request.Operation))
	case !r.State.Final():
		return model.Refuse(model.Advise("Wait for its end, or type %s.", model.Typed("cancel "+id)), "run %s hasn't ended yet", id)
	}

	return nil
}

// addInstalled adds the packages of a run that is older than those which u has so far. With only, it adds those of that host alone.
func (p *Planner) addInstalled(u *model.Undoable, c model.Cluster, r runs.Run, only string) {
	reached := reachedBy(r)
	if len(reached) == 0 {
		return
	}

	planned := osupdates.UpdatesOf(r.Cluster, *r.Plan)
	u.Sources = append(u.Sources, planned.Sources...)
	names := p.presentNames(c, r)
	for _, group := range planned.Groups {
		for _, node := range group.Nodes {
			host, isListed := names[node]
			if !isListed || !slices.Contains(reached, node) || host != cmp.Or(only, host) {
				continue
			}
			for _, i := range group.Packages {
				u.Hosts[host] = withEarlier(u.Hosts[host], planned.Packages[i])
			}
			if only == "" && c.History.Machines[c.StepNode(host)].IsOut() {
				addFailedHost(u, c, r, node, host)
			}
		}
	}
}

// addUnreached adds the hosts on which a run has kept the old packages, and has installed nothing.
func (p *Planner) addUnreached(u *model.Undoable, c model.Cluster, r runs.Run, cases failedhost.State) {
	if r.Plan == nil {
		return
	}

	planned, names := osupdates.UpdatesOf(r.Cluster, *r.Plan), p.presentNames(c, r)
	u.Unreached, u.Sites = map[string][]changelog.Package{}, map[string]baseline.Sites{}
	for _, s := range r.Steps {
		if len(s.Services.Lost) > 0 {
			_, apps := osupdates.Serving(resultsOfTurn(r, s.Step.Turn.Node))
			u.Apps = prose.Unique(append(u.Apps, apps...))
		}
		if host, isListed := names[s.Step.Node]; isListed && s.Sent && u.Hosts[host] == nil && osupdates.KeptSetOf(s.Step) != "" {
			u.Unreached[host], u.Sites[host] = planned.On(s.Step.Node), r.Plan.Roll.SitesOn(s.Step.Node)
		}
	}

	for _, one := range cases {
		if one.InstalledBy() == r.ID {
			u.Blame.Lost = prose.Unique(slices.Concat(u.Blame.Lost, one.Blame.Lost))
			u.Blame.Owners = prose.Unique(slices.Concat(u.Blame.Owners, one.Blame.Owners))
		}
	}
}

// withEarlier adds an earlier change of a package. If a later one has replaced its version, the two become one.
func withEarlier(packages []changelog.Package, earlier changelog.Package) []changelog.Package {
	i := slices.IndexFunc(packages, func(later changelog.Package) bool { return later.Name == earlier.Name })
	switch {
	case i < 0:
		return append(packages, earlier)
	case packages[i].Old == earlier.New:
		packages[i].Old = earlier.Old
	}
	return packages
}

// addFailedHost notes a host that is out of service as a victim, if its turn in a run has failed or an undo has left it so.
func addFailedHost(u *model.Undoable, c model.Cluster, r runs.Run, node, host string) {
	blame := u.FailedHosts[host]
	hasFailed := slices.ContainsFunc(c.History.Open, func(item machine.ShownItem) bool {
		return item.Node == c.StepNode(host) && item.OutOfService() && (item.Run == r.ID || item.OfUndo)
	})
	for _, s := range r.Steps {
		if s.Step.Turn.Node == node {
			hasFailed = hasFailed || s.Bad()
			blame.Lost = prose.Unique(slices.Concat(blame.Lost, s.Services.LostServices()))
		}
	}

	results := resultsOfTurn(r, node)
	serving, apps := osupdates.Serving(results)
	blame.Lost = prose.Unique(append(blame.Lost, apps...))
	if slices.ContainsFunc(results, func(r model.Result) bool { return len(r.Services.Lost) > 0 }) {
		u.Serving[host] = prose.Unique(append(u.Serving[host], serving...))
	}
	if hasFailed {
		u.FailedHosts[host] = blame
	}
}

func resultsOfTurn(r runs.Run, node string) (rs model.Results) {
	for _, s := range r.Steps {
		if s.Step.Turn.Node == node {
			rs = append(rs, s.Result())
		}
	}
	return rs
}

// addCases adds what the open cases of a cluster know of the victims.
func (p *Planner) addCases(tx store.Tx, u *model.Undoable, c model.Cluster, named runs.Run, cases failedhost.State) (err error) {
	for host := range u.Hosts {
		open := cases.Of(host)
		blame, isFailedHost := u.FailedHosts[host]
		hasCase := slices.ContainsFunc(open, func(one failedhost.Case) bool { return one.InstalledBy() == named.ID })
		if !isFailedHost && (!hasCase || !c.History.Machines[c.StepNode(host)].IsOut()) {
			continue
		}

		blame.Works = !hasCase // A reading releases the versions of a host that works.
		for _, one := range slices.Backward(open) {
			err = errors.Join(err, p.addEarlier(tx, u, c, named, one, host))
			blame.Lost = prose.Unique(slices.Concat(blame.Lost, one.Blame.Lost))
			blame.Owners = slices.Concat(blame.Owners, one.Blame.Owners)
			blame.Withdrawn = slices.Concat(blame.Withdrawn, one.Blame.Withdrawn)
			blame.Tried = slices.Concat(blame.Tried, one.Blame.Tried)
			if one.FailedHost == host && one.InstalledBy() == named.ID {
				blame.Works, blame.Silent = failedhost.Works(one), one.Blame.Silent
			}
		}

		u.FailedHosts[host] = blame
	}

	return err
}

// addEarlier adds all that a host has got since it failed, if that was before the named run. The undo would otherwise end at a
// suspect version.
func (p *Planner) addEarlier(tx store.Tx, u *model.Undoable, c model.Cluster, named runs.Run, one failedhost.Case, host string) error {
	if one.Blame.From != "" {
		return nil
	}

	ids := one.Blame.Later
	if slices.ContainsFunc(one.Subjects, func(version string) bool { return !slices.Contains(one.Blame.Withdrawn, version) }) {
		ids = slices.Concat([]string{one.Run}, ids)
	}

	for _, id := range slices.Backward(ids) {
		if id == named.ID {
			continue
		}
		earlier, _, err := runs.Get(tx, id)
		if err != nil {
			return err
		}
		if earlier.Started.Before(named.Started) {
			p.addInstalled(u, c, earlier, host)
		}
	}

	return nil
}

// presentNames returns the names that the nodes of a run have in the cluster c now, by their names in the run.
func (p *Planner) presentNames(c model.Cluster, r runs.Run) map[string]string {
	in, _ := p.Config.Cluster(c.Name)
	of, _ := p.Config.Cluster(r.Request.Cluster)
	byAddress := map[[2]string]string{}
	for _, host := range in.HostNames() {
		if t, err := reach.Target(in, nil, host); err == nil {
			byAddress[[2]string{t.Addr, t.Via}] = host
		}
	}

	names := map[string]string{}
	if of.Name == in.Name {
		for _, node := range slices.Concat(reachedBy(r), r.Cluster.NodeNames()) {
			if _, isListed := in.Host(node); isListed || !in.IsHosts() {
				names[node] = node
			}
		}
	}

	for _, t := range r.Plan.Targets {
		if host, isListed := byAddress[[2]string{t.Addr, t.Via}]; isListed {
			names[t.Node] = host
		}
	}

	return names
}
