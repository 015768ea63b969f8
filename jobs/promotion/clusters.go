package promotion

import (
	"context"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// peers returns the other clusters that could get the same updates as one cluster, because both are plain hosts or both are ALS.
// A cluster that shares machines with it doesn't count. Scratch clusters, which test restores overwrite, are left out too, because
// what is installed there proves nothing.
func (f Finder) peers(cluster string) (peers access.Clusters) {
	self, known := f.Config.Cluster(cluster)
	if !known {
		return nil
	}

	sharing := f.Config.Machines().Sharing(self.Name)
	for _, c := range f.Config.Clusters {
		isOther := c.Name != self.Name && !slices.Contains(sharing, c.Name)
		isSameKind := c.IsHosts() == self.IsHosts()
		if isOther && isSameKind && !c.Scratch {
			peers = append(peers, c)
		}
	}
	return peers
}

// Of returns what the messages of a patch run say about other clusters. A request says where its updates are already installed, and a
// success offers to install the same on the next cluster. The result can be shown along with an error, which is only for the log.
func (f Finder) Of(ctx context.Context, r runs.Run) (p reply.Promotion, err error) {
	if !ops.InstallsSoftware(r.Request) || r.Plan == nil {
		return p, nil
	}
	if p, err = f.offerFromStaging(ctx, r); err != nil || p.Command != "" {
		return p, err
	}

	peers := f.peers(r.Request.Cluster)
	software := ops.SoftwareOf(*r.Plan)
	// A plan is stopped if one of its checks forbids the run.
	_, isStopped := r.Plan.Stopped()
	if len(peers) == 0 || len(software) == 0 || isStopped {
		return p, nil
	}

	// A run is proved if it installed its updates and verified them.
	_, isProved := report.Proved(r)
	isRequest := !r.State.Final() || r.Request.Dry
	switch {
	case isProved && r.Sequence != nil: // The run is part of a run on a group, which goes on to the next cluster by itself.
		return p, nil
	// The request has --tested-on.
	case r.Cluster.Tested != nil:
		if isRequest {
			p.Elsewhere, err = f.testedSince(ctx, r.Request.Cluster, *r.Cluster.Tested)
			p.Elsewhere = strings.TrimSpace(f.shorterTest(r) + " " + p.Elsewhere)
		}
	case isProved:
		return f.offer(ctx, r, peers, software)
	case isRequest:
		if p.Elsewhere, err = f.elsewhere(ctx, r.Request.Cluster, peers, software); err != nil {
			p.Elsewhere = "alsbot couldn't find out whether this is installed anywhere else."
		}
	}

	return p, err
}

// elsewhere describes on which other clusters, given as peers, the software of a patch request for one cluster is already installed.
// It leaves out the peers that some reader of the request may not see, and returns "" if that leaves none.
func (f Finder) elsewhere(ctx context.Context, cluster string, peers access.Clusters, software []model.Software) (text string, err error) {
	peers, err = f.Rights.SeenByViewersOf(ctx, cluster, peers)
	if err != nil || len(peers) == 0 {
		return "", err
	}

	err = f.Store.View(ctx, func(tx store.Tx) (err error) {
		text, err = report.Elsewhere(tx, f.Config, peers, software, time.Now().UTC())
		return err
	})
	return text, err
}

// offer suggests the next cluster for the updates of a successful run, with a command that repeats the run through --like.
// It chooses the first of the peers that isn't known to have all the software, and none if no peer is left. It skips clusters that get
// their updates earlier, such as staging. A peer whose state can't be read is suggested along with the error.
func (f Finder) offer(ctx context.Context, r runs.Run, peers access.Clusters, software []model.Software) (p reply.Promotion, err error) {
	err = f.Store.View(ctx, func(tx store.Tx) error {
		earlier, err := earlierStages(tx, r)
		if err != nil {
			return err
		}

		earlier = append(earlier, f.stagesBefore(r.Request.Cluster)...)
		for _, c := range peers {
			if slices.Contains(earlier, c.Name) {
				continue
			}
			if holding, err := report.HoldingOf(tx, c.Name, software); err != nil || !holding.Whole {
				p.Next = c.Name
				return err
			}
		}

		return nil
	})

	if p.Next != "" {
		p.Command = model.Request{Operation: r.Request.Operation, Flags: map[string][]string{model.FlagLike: {r.ID}}}.Command()
	}
	return p, err
}

// earlierStages returns the clusters that got a run's updates before it. With --like, a run installs what an earlier run installed.
// earlierStages follows that chain back as far as the runs are still stored.
func earlierStages(tx store.Tx, r runs.Run) (clusters []string, err error) {
	for r.Cluster.Like != nil {
		earlier, isKept, err := runs.Get(tx, r.Cluster.Like.Run)
		if err != nil {
			return nil, err
		}
		if !isKept {
			break
		}

		clusters = append(clusters, earlier.Request.Cluster)
		r = earlier
	}
	return clusters, nil
}

// Narrow adapts a Slack form to --like, the flag that installs exactly what an earlier run installed. A form with that flag becomes the
// choice of where to repeat the run. It then offers only the other clusters of that run's kind which the person may operate, and the
// groups that consist of these clusters. Any other form loses the flag --like.
func (f Finder) Narrow(ctx context.Context, by runs.Principal, form *reply.Form) error {
	id := form.Request.Flag(model.FlagLike)
	hasLike := id != ""
	for i, op := range form.Operations {
		form.Operations[i] = inputsOf(op, hasLike)
	}
	if !hasLike {
		return nil
	}

	var earlier runs.Run
	var kept bool
	err := f.Store.View(ctx, func(tx store.Tx) (err error) {
		earlier, kept, err = runs.Get(tx, id)
		return err
	})
	if err != nil {
		return err
	}
	if err := f.requireVisible(ctx, by, id, earlier, kept); err != nil {
		return err
	}

	operated, err := f.Rights.ClustersWithRole(ctx, by, reply.Operator)
	if err != nil {
		return err
	}

	peers := f.peers(earlier.Request.Cluster)
	isUnfit := func(name string) bool { return !peers.Has(name) || !operated.Has(name) }
	form.Clusters = slices.DeleteFunc(form.Clusters, isUnfit)
	if len(form.Clusters) == 0 {
		return refuse(model.Advise("To see your access, type %s", model.Typed("whoami")), "You can't patch any other cluster of this kind")
	}

	form.Groups = slices.DeleteFunc(form.Groups, func(g reply.Choice) bool {
		members, _ := f.Config.Group(g.Value)
		return slices.ContainsFunc(members, func(c config.Cluster) bool { return isUnfit(c.Name) })
	})

	// A choice that is no longer offered is cleared, or replaced by the only cluster that is left.
	chosen := form.Request.Cluster
	isOfferedGroup := slices.ContainsFunc(form.Groups, func(g reply.Choice) bool { return g.Value == chosen })
	if !slices.Contains(form.Clusters, chosen) && !isOfferedGroup {
		form.Request.Cluster = ""
		if len(form.Clusters) == 1 {
			form.Request.Cluster = form.Clusters[0]
		}
	}

	return nil
}

// inputsOf returns an operation with the inputs that its form shows. With hasLike, --like is required, and the arguments and flags that
// choose patches by other means are removed. Otherwise --like is removed.
func inputsOf(op model.Operation, hasLike bool) model.Operation {
	i := slices.IndexFunc(op.Flags, func(flag model.Flag) bool { return flag.Name == model.FlagLike })
	if i < 0 {
		return op
	}

	op.Flags = slices.Clone(op.Flags)
	if !hasLike {
		op.Flags = slices.Delete(op.Flags, i, i+1)
		return op
	}

	op.Flags[i].Required = true
	op.Summary = "install exactly what an earlier run has installed"
	op.Params = nil
	choosesPatches := func(flag model.Flag) bool { return flag.Name == "all" || slices.Contains(model.TestedFlags, flag) }
	op.Flags = slices.DeleteFunc(op.Flags, choosesPatches)
	return op
}
