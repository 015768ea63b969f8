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

// peers returns the other clusters of the same kind as one cluster. A second name for the same machines is no other cluster, and
// what a scratch cluster has proves nothing.
func (f Finder) peers(cluster string) (peers access.Clusters) {
	own, known := f.Config.Cluster(cluster)
	sharing := f.Config.Machines().Sharing(own.Name)
	for _, c := range f.Config.Clusters {
		if known && c.Name != own.Name && c.IsHosts() == own.IsHosts() && !c.Scratch && !slices.Contains(sharing, c.Name) {
			peers = append(peers, c)
		}
	}
	return peers
}

// Of returns what the messages of a run say about other clusters. A request says where its patches are already installed, and a
// success offers to do the same elsewhere. If that can't be found out, a request says so, and the error is for the log.
func (f Finder) Of(ctx context.Context, r runs.Run) (p reply.Promotion, err error) {
	if !ops.InstallsSoftware(r.Request) || r.Plan == nil {
		return p, nil
	}
	if p, err = f.onward(ctx, r); err != nil || p.Command != "" {
		return p, err
	}

	peers := f.peers(r.Request.Cluster)
	list := ops.SoftwareOf(*r.Plan)
	_, stopped := r.Plan.Stopped()
	switch _, proved := report.Proved(r); {
	case len(peers) == 0 || len(list) == 0 || stopped:
	case proved && r.Sequence != nil: // The sequence itself goes on to the next cluster.
	case r.Cluster.Tested != nil:
		if !r.State.Final() || r.Request.Dry {
			p.Elsewhere, err = f.testedSince(ctx, r.Request.Cluster, *r.Cluster.Tested)
			p.Elsewhere = strings.TrimSpace(f.shorterTest(r) + " " + p.Elsewhere)
		}
	case proved:
		return f.offer(ctx, r, peers, list)
	case !r.State.Final() || r.Request.Dry:
		if p.Elsewhere, err = f.elsewhere(ctx, r.Request.Cluster, peers, list); err != nil {
			p.Elsewhere = "alsbot couldn't find out whether this is installed anywhere else."
		}
	}

	return p, err
}

// elsewhere leaves out the clusters that some reader of the request may not see. It returns "" if that leaves none.
func (f Finder) elsewhere(ctx context.Context, cluster string, peers access.Clusters, list []model.Software) (text string, err error) {
	peers, err = f.Rights.SeenByViewersOf(ctx, cluster, peers)
	if err != nil || len(peers) == 0 {
		return "", err
	}
	err = f.Store.View(ctx, func(tx store.Tx) (err error) {
		text, err = report.Elsewhere(tx, f.Config, peers, list, time.Now().UTC())
		return err
	})
	return text, err
}

// offer suggests the first cluster that isn't known to have everything. It never leads back to an earlier stage, and it
// suggests nothing if no cluster is left.
func (f Finder) offer(ctx context.Context, r runs.Run, peers access.Clusters, list []model.Software) (p reply.Promotion, err error) {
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
			if has, err := report.HoldingOf(tx, c.Name, list); err != nil || !has.Whole {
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

// earlierStages returns the cluster of the run that a run's --like names, and those of the runs that were promoted before that.
func earlierStages(tx store.Tx, r runs.Run) (clusters []string, err error) {
	for r.Cluster.Like != nil {
		var kept bool
		if r, kept, err = runs.Get(tx, r.Cluster.Like.Run); err != nil || !kept {
			break
		}
		clusters = append(clusters, r.Request.Cluster)
	}
	return clusters, err
}

// Narrow makes a form the choice of where to do the same as the run that its request names with --like. It leaves only the other
// clusters of that run's kind which the person may operate, and the groups that consist of those. Any other form loses the flag.
func (f Finder) Narrow(ctx context.Context, by runs.Principal, form *reply.Form) error {
	id := form.Request.Flag(model.FlagLike)
	for i, op := range form.Operations {
		form.Operations[i] = inputsOf(op, id != "")
	}

	if id == "" {
		return nil
	}

	var earlier runs.Run
	var kept bool
	if err := f.Store.View(ctx, func(tx store.Tx) (err error) { earlier, kept, err = runs.Get(tx, id); return err }); err != nil {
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
	unfit := func(name string) bool { return !peers.Has(name) || !operated.Has(name) }
	form.Clusters = slices.DeleteFunc(form.Clusters, unfit)
	if len(form.Clusters) == 0 {
		return refuse(model.Advise("To see your access, type %s", model.Typed("whoami")), "You can't patch any other cluster of this kind")
	}

	form.Groups = slices.DeleteFunc(form.Groups, func(g reply.Choice) bool {
		members, _ := f.Config.Group(g.Value)
		return slices.ContainsFunc(members, func(c config.Cluster) bool { return unfit(c.Name) })
	})

	chosen := form.Request.Cluster
	if !slices.Contains(form.Clusters, chosen) && !slices.ContainsFunc(form.Groups, func(g reply.Choice) bool { return g.Value == chosen }) {
		form.Request.Cluster = ""
		if len(form.Clusters) == 1 {
			form.Request.Cluster = form.Clusters[0]
		}
	}

	return nil
}

// inputsOf returns an operation with either --like, or the arguments and flags that choose patches in another way.
func inputsOf(op model.Operation, like bool) model.Operation {
	at := slices.IndexFunc(op.Flags, func(fl model.Flag) bool { return fl.Name == model.FlagLike })
	if at < 0 {
		return op
	}

	op.Flags = slices.Clone(op.Flags)
	if !like {
		op.Flags = slices.Delete(op.Flags, at, at+1)
		return op
	}

	op.Flags[at].Required = true
	op.Summary = "install exactly what an earlier run has installed"
	op.Params = nil
	op.Flags = slices.DeleteFunc(op.Flags, func(fl model.Flag) bool { return fl.Name == "all" || slices.Contains(model.TestedFlags, fl) })
	return op
}
