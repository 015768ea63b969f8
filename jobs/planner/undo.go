package planner

import (
	"context"
	"errors"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// This file finds in the store what `os undo` is to take back, and the last update that an undo may mean.

// maxRunsSearched is how many of a cluster's runs are searched for its last update.
const maxRunsSearched = 2000

// OfferLastUndo offers to take a cluster's last update back with the operation undo. The advice is empty if there is no such update.
func (p *Planner) OfferLastUndo(ctx context.Context, cluster, undo string) (offer model.Advice, err error) {
	last, err := p.LastUpdate(ctx, cluster, undo)
	if err != nil || last == "" {
		return model.Advice{}, err
	}
	return model.OfferTo("undo the last update", model.Cluster{Name: cluster}.Command(undo, last)), nil
}

// LastUpdate returns the ID of the run that the operation undo usually means on a cluster, or "". undo is `os undo` or `stacks undo`.
func (p *Planner) LastUpdate(ctx context.Context, cluster, undo string) (id string, err error) {
	err = p.Store.View(ctx, func(tx store.Tx) (err error) {
		id, err = lastUpdate(tx, cluster, undo)
		return err
	})
	return id, err
}

// lastUpdate returns the ID of a cluster's last run that sent an installation which the operation undo takes back, or "".
// A run that can't be read doesn't end the search, so an ID may come together with an error.
func lastUpdate(tx store.Tx, cluster, undo string) (id string, err error) {
	isUpdate := osupdates.IsPatch
	if undo == stacks.Undo.Name {
		isUpdate = stacks.IsUpdate
	}

	var candidates []string
	searched := 0
	err = runs.LatestHeads(tx, cluster, func(r runs.Run) bool {
		hasRunToEnd := !r.Started.IsZero() && r.State.Final()
		if isUpdate(r.Request) && hasRunToEnd {
			candidates = append(candidates, r.ID)
		}
		searched++
		// True continues the search with the next older run.
		return searched < maxRunsSearched
	})

	for _, id := range candidates {
		r, _, getErr := runs.Get(tx, id)
		err = errors.Join(err, getErr)
		if len(nodesWithInstallation(r)) > 0 || len(r.SwitchedStacks()) > 0 {
			return id, err
		}
	}

	return "", err
}

// nodesWithInstallation returns the nodes to which a run sent an installation of packages, whether or not it succeeded.
func nodesWithInstallation(r runs.Run) (nodes []string) {
	for _, s := range r.Steps {
		if osupdates.IsInstallation(s.Step) && s.Sent {
			nodes = append(nodes, s.Step.Turn.Node)
		}
	}
	return nodes
}

// undoable returns the packages that `os undo RUN` is to take back on the cluster c. Those were installed by the named run and, if that
// was a retry, by the runs which it continues. It refuses a run that can't be undone.
func (p *Planner) undoable(ctx context.Context, r runs.Run, c model.Cluster) (model.Undoable, error) {
	visible, err := p.Rights.Visible(ctx, r.By, access.AllClusters)
	if err != nil {
		return model.Undoable{}, err
	}

	u := &model.Undoable{Hosts: map[string][]changelog.Package{}, Own: map[string][]changelog.Package{},
		FailedHosts: map[string]machine.Blame{}, Serving: map[string][]string{}, Automatic: r.By == runs.System}
	err = p.Store.View(ctx, func(tx store.Tx) error {
		id := r.Request.Arg(0)
		named, exists, err := runs.Get(tx, id)
		if err != nil {
			return err
		}
		last, err := lastUpdate(tx, c.Name, osupdates.Undo.Name)
		if err != nil {
			return err
		}
		continued, err := runs.Continued(tx, named)
		if err != nil {
			return err
		}
		// A case records that a host failed with certain versions.
		cases, err := machinestore.SuspectsOf(tx, c.Name)
		if err != nil {
			return err
		}

		if last != id {
			u.Last = last
		}

		alternative := osupdates.OfferUndo(c.Name, u.Last).Or(model.Advise("To see the latest runs, type %s.", c.Command("runs")))
		isVisible := exists && p.Rights.ShowsRun(visible, named)
		if err := requireUpdate(id, named, isVisible, osupdates.Patch.Name, alternative); err != nil {
			return err
		}

		if installedAny := p.addUpdates(u, c, named, continued, cases); !installedAny {
			return model.Refuse(alternative, "run %s installed nothing, so there is nothing to undo", id)
		}
		if len(u.Hosts) == 0 && len(u.Unreached) == 0 {
			return model.Refuse(model.Advise("To see where it ran, type %s.", model.Typed("run "+id)), "run %s installed nothing on @%s", id, c.Name)
		}

		return p.addCases(tx, u, c, named, cases)
	})

	return *u, err
}

// addUpdates adds to the undo u what the named run installed on the hosts of c, and what the earlier attempts in continued did.
// cases records the hosts that failed with an update. It reports whether any of those runs sent an installation, to whichever host.
func (p *Planner) addUpdates(u *model.Undoable, c model.Cluster, named runs.Run, continued []runs.Run, cases failedhost.State) bool {
	u.Ended = named.Ended
	u.Gone = map[string][]string{}
	for _, hostCase := range cases {
		// Withdrawn versions were already undone, or downgraded by hand.
		u.Gone[hostCase.FailedHost] = append(u.Gone[hostCase.FailedHost], hostCase.Blame.Withdrawn...)
	}

	installedAny := len(nodesWithInstallation(named)) > 0
	p.addInstalled(u, c, named, allHosts)
	for host, packages := range u.Hosts {
		u.Own[host] = slices.Clone(packages)
	}

	for _, earlier := range continued {
		installedAny = installedAny || len(nodesWithInstallation(earlier)) > 0
		p.addInstalled(u, c, earlier, allHosts)
	}

	// An undo that alsbot requested by itself leaves out the hosts on which the run installed nothing.
	if installedAny && !u.Automatic {
		p.addUnreached(u, c, named, cases)
	}
	return installedAny
}

// requireUpdate refuses a run that can't be undone. A run that the person may not see gets the same refusal as a run that doesn't exist.
// alternative is the advice that leads to another run.
func requireUpdate(id string, r runs.Run, isVisible bool, operation string, alternative model.Advice) error {
	show := model.Typed("run " + id)
	switch {
	case !isVisible:
		return model.Refuse(alternative, "there is no run %s", model.Code(id))
	case r.OnGroup():
		return model.Refuse(model.Advise("Name the run of one cluster. To list them, type %s.", show), "run %s was for a group of clusters", id)
	case r.Request.Operation != operation || r.Request.Definition != "":
		if osupdates.IsPatch(r.Request) || stacks.IsUpdate(r.Request) { // The other undo takes that run back.
			alternative = model.OfferTo("find its undo", model.Typed("undo "+id))
		}
		return model.Refuse(alternative, "run %s was %s, and this command undoes only %s",
			id, model.Code(r.Request.Operation), model.Code(operation))
	case !r.State.Final():
		return model.Refuse(model.Advise("Wait for its end, or type %s.", model.Typed("cancel "+id)), "run %s hasn't ended yet", id)
	}

	return nil
}

// allHosts is the argument with which addInstalled isn't limited to one host.
const allHosts = ""

// addInstalled adds to the undo u the packages that a run installed, by host. The run must be older than the runs that were added so far.
// Unless onlyHost is allHosts, it adds the packages of that host alone. With allHosts, it also notes the hosts that the run broke.
func (p *Planner) addInstalled(u *model.Undoable, c model.Cluster, r runs.Run, onlyHost string) {
	installed := nodesWithInstallation(r)
	if len(installed) == 0 {
		return
	}

	planned := osupdates.UpdatesOf(r.Cluster, *r.Plan)
	u.Sources = append(u.Sources, planned.Sources...)
	names := p.presentNames(c, r)
	// A group consists of nodes with the same updates, which it lists as indexes of planned.Packages.
	for _, group := range planned.Groups {
		for _, node := range group.Nodes {
			host, isListed := names[node]
			isWanted := onlyHost == allHosts || host == onlyHost
			if !isListed || !isWanted || !slices.Contains(installed, node) {
				continue
			}

			for _, i := range group.Packages {
				u.Hosts[host] = withEarlier(u.Hosts[host], planned.Packages[i])
			}
			if onlyHost == allHosts && c.History.Machines[c.StepNode(host)].IsOut() {
				addFailedHost(u, c, r, node, host)
			}
		}
	}
}

// addUnreached adds to the undo u the hosts on which a run saved the old packages, but installed nothing. Another installer may have
// updated them since. It also adds the services that stopped working on other hosts with the run's versions, which cases records.
func (p *Planner) addUnreached(u *model.Undoable, c model.Cluster, r runs.Run, cases failedhost.State) {
	if r.Plan == nil {
		return
	}

	planned := osupdates.UpdatesOf(r.Cluster, *r.Plan)
	names := p.presentNames(c, r)
	u.Unreached = map[string][]changelog.Package{}
	u.Sites = map[string]baseline.Sites{}

	for _, s := range r.Steps {
		if len(s.Services.Lost) > 0 {
			// The apps are the services behind the websites that stopped answering. The undo has to restart them.
			_, apps := osupdates.Serving(resultsOfTurn(r, s.Step.Turn.Node))
			u.Apps = prose.Unique(append(u.Apps, apps...))
		}

		host, isListed := names[s.Step.Node]
		keptOldPackages := s.Sent && osupdates.KeptSetOf(s.Step) != ""
		if isListed && keptOldPackages && u.Hosts[host] == nil {
			u.Unreached[host] = planned.On(s.Step.Node)
			u.Sites[host] = r.Plan.Roll.SitesOn(s.Step.Node)
		}
	}

	for _, hostCase := range cases {
		if hostCase.InstalledBy() == r.ID {
			u.Blame.Lost = prose.Unique(slices.Concat(u.Blame.Lost, hostCase.Blame.Lost))
			u.Blame.Owners = prose.Unique(slices.Concat(u.Blame.Owners, hostCase.Blame.Owners))
		}
	}
}

// withEarlier adds an earlier change of a package to a list of later changes. If a later change replaced the version of the earlier
// change, the two are merged, so that an undo goes back to the oldest version.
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

// addFailedHost notes in the undo u that a host which is out of service failed in a run, and which services stopped working there.
// A host that an undo left out of service counts as failed too. node is the host's name in that run, and host is its present name.
func addFailedHost(u *model.Undoable, c model.Cluster, r runs.Run, node, host string) {
	blame := u.FailedHosts[host]
	hasFailed := slices.ContainsFunc(c.History.Open, func(item machine.ShownItem) bool {
		isHostOut := item.Node == c.StepNode(host) && item.OutOfService()
		isCausedByRunOrUndo := item.Run == r.ID || item.OfUndo
		return isHostOut && isCausedByRunOrUndo
	})
	for _, s := range r.Steps {
		if s.Step.Turn.Node == node {
			hasFailed = hasFailed || s.HasFailed()
			blame.Lost = prose.Unique(slices.Concat(blame.Lost, s.Services.LostServices()))
		}
	}

	results := resultsOfTurn(r, node)
	// These are the services behind the websites that stopped answering. apps contains those that the undo has to restart.
	serving, apps := osupdates.Serving(results)
	blame.Lost = prose.Unique(append(blame.Lost, apps...))
	lostServices := slices.ContainsFunc(results, func(result model.Result) bool { return len(result.Services.Lost) > 0 })
	if lostServices {
		u.Serving[host] = prose.Unique(append(u.Serving[host], serving...))
	}

	if hasFailed {
		u.FailedHosts[host] = blame
	}
}

// resultsOfTurn returns the results of the steps that make up a node's turn in a run.
func resultsOfTurn(r runs.Run, node string) (rs model.Results) {
	for _, s := range r.Steps {
		if s.Step.Turn.Node == node {
			rs = append(rs, s.Result())
		}
	}
	return rs
}

// addCases adds to the undo u what is recorded about each failed host, such as its lost services and the packages that own them.
// A case is the record of one failure of one host, and holds back the versions involved. named is the run that the undo names.
func (p *Planner) addCases(tx store.Tx, u *model.Undoable, c model.Cluster, named runs.Run, cases failedhost.State) error {
	for host := range u.Hosts {
		open := cases.Of(host)
		blame, isFailedHost := u.FailedHosts[host]
		hasCase := slices.ContainsFunc(open, func(hostCase failedhost.Case) bool { return hostCase.InstalledBy() == named.ID })
		isOutWithCase := hasCase && c.History.Machines[c.StepNode(host)].IsOut()
		if !isFailedHost && !isOutWithCase {
			continue
		}

		blame.Works = !hasCase // Without a case, the host needs no undo: a case is closed once its host is seen to work.
		for _, hostCase := range slices.Backward(open) {
			if err := p.addEarlier(tx, u, c, named, hostCase, host); err != nil {
				return err
			}

			blame.Lost = prose.Unique(slices.Concat(blame.Lost, hostCase.Blame.Lost))
			blame.Owners = slices.Concat(blame.Owners, hostCase.Blame.Owners)
			blame.Withdrawn = slices.Concat(blame.Withdrawn, hostCase.Blame.Withdrawn)
			blame.Tried = slices.Concat(blame.Tried, hostCase.Blame.Tried)
			if hostCase.FailedHost == host && hostCase.InstalledBy() == named.ID {
				blame.Works = failedhost.Works(hostCase)
				blame.Silent = hostCase.Blame.Silent
			}
		}

		u.FailedHosts[host] = blame
	}

	return nil
}

// addEarlier adds to the undo u the packages that a host received between a failure, which hostCase records, and the named run.
// Without them, the undo would go back only to a version with which the host failed.
func (p *Planner) addEarlier(tx store.Tx, u *model.Undoable, c model.Cluster, named runs.Run, hostCase failedhost.Case, host string) error {
	// From is set if the versions came from an earlier run, and a service failed only later, at its first start with them.
	if hostCase.Blame.From != "" {
		return nil
	}

	// Later lists the runs that updated the host while it was broken. The run that caused the failure counts too, as long as one of its
	// suspect versions (Subjects) is still installed.
	ids := hostCase.Blame.Later
	isStillInstalled := func(version string) bool { return !slices.Contains(hostCase.Blame.Withdrawn, version) }
	if slices.ContainsFunc(hostCase.Subjects, isStillInstalled) {
		ids = slices.Concat([]string{hostCase.Run}, ids)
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

// presentNames maps the names that nodes had in a run to the names that they have in the cluster c now. A node with the address of
// a present host gets that host's name. A node that c no longer contains has no entry.
func (p *Planner) presentNames(c model.Cluster, r runs.Run) map[string]string {
	type route struct{ addr, via string }

	present, _ := p.Config.Cluster(c.Name)
	hostByRoute := map[route]string{}
	for _, host := range present.HostNames() {
		if target, err := reach.Target(present, nil, host); err == nil {
			hostByRoute[route{target.Addr, target.Via}] = host
		}
	}

	names := map[string]string{}
	if clusterOfRun, _ := p.Config.Cluster(r.Request.Cluster); clusterOfRun.Name == present.Name {
		for _, node := range slices.Concat(nodesWithInstallation(r), r.Cluster.NodeNames()) {
			if _, isListed := present.Host(node); isListed || !present.IsHosts() {
				names[node] = node
			}
		}
	}

	for _, target := range r.Plan.Targets {
		if host, isListed := hostByRoute[route{target.Addr, target.Via}]; isListed {
			names[target.Node] = host
		}
	}

	return names
}
