package promotion

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/internal/apt"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/running"
	"alsbot/internal/text/prose"
	"alsbot/jobs/internal/access"
	"alsbot/jobs/reply"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// This file checks --tested-on, and says from the store what has passed on that cluster.

// IsTested reports whether a request takes only what another cluster has run.
func IsTested(req model.Request) bool {
	return als.InstallsSoftware(req) && req.Has(model.FlagTestedOn)
}

func noSuchCluster(name string) error {
	return refuse(model.Advise("To see the clusters, type %s", model.Typed("clusters")), "--tested-on names no cluster: %s", model.Code(name))
}

// TestedProblem says why a request's --tested-on or --tested-for can't work. It needs only the config.
func (f Finder) TestedProblem(req model.Request) error {
	if !IsTested(req) {
		if als.InstallsSoftware(req) && req.Has(model.FlagTestedFor) {
			return refuse(model.Advise("Add the cluster, as in --tested-on staging"), "--tested-for needs --tested-on")
		}
		return nil
	}
	own, _ := f.Config.Cluster(req.Cluster)
	other, known := f.Config.Cluster(req.Flag(model.FlagTestedOn))
	another := model.Advise("Name a cluster that gets the updates before @%s", own.Name)
	switch {
	case req.Has(model.FlagLike):
		return refuse(model.Advise("Leave out one of them"), "--tested-on and --like both choose what to install")
	case !known:
		return noSuchCluster(req.Flag(model.FlagTestedOn))
	case other.Name == own.Name:
		return refuse(another, "--tested-on names @%s itself", own.Name)
	case other.IsHosts() != own.IsHosts():
		return refuse(another, "--tested-on names @%s, which is another kind of cluster", other.Name)
	case other.Scratch:
		return refuse(another, "--tested-on names @%s, which is a scratch cluster and tests nothing", other.Name)
	case !f.peers(own.Name).Has(other.Name):
		return refuse(another, "--tested-on names @%s, which shares machines with @%s", other.Name, own.Name)
	}
	return nil
}

// CheckTested is TestedProblem for a requester. A cluster that they may not see gets the refusal of one that doesn't exist.
func (f Finder) CheckTested(ctx context.Context, r runs.Run) error {
	if IsTested(r.Request) {
		other, _ := f.Config.Cluster(r.Request.Flag(model.FlagTestedOn))
		seen, err := f.Rights.ClustersWithRole(ctx, r.By, reply.Viewer)
		if err != nil || !seen.Has(other.Name) {
			return cmp.Or(err, noSuchCluster(r.Request.Flag(model.FlagTestedOn)))
		}
	}
	return f.TestedProblem(r.Request)
}

// AddTrials fills in the software of the other cluster. A version has passed if it isn't suspect, and has been running for long enough
// on a node that has no open problem, and that isHealthy accepts.
func (f Finder) AddTrials(tx store.Tx, t *model.Tested, kind running.Kind, isHealthy func(node string) bool) error {
	c, _ := f.Config.Cluster(t.On)
	nodes, err := running.Get(tx, c.Name, kind)
	suspects, unknown := running.Suspects(tx, c.Name)
	items, unread := report.OpenItems(tx, f.Config, c)
	latest := time.Now().Add(-t.For)
	t.Partial = len(nodes) == model.MaxWitnesses
	t.Releases = map[string]model.Trials{}
	for _, n := range nodes {
		if _, known := t.Releases[n.Release]; !known {
			t.Releases[n.Release] = model.Trials{Passed: map[model.Software]model.Trial{}, Has: map[string]bool{}}
		}
		trials := t.Releases[n.Release]
		counts := isHealthy(n.Name) && !slices.ContainsFunc(items, func(item machine.Shown) bool {
			return (item.Node == n.Name || kind == running.Patches) && (item.OutOfService() || item.Kind == machine.FailedService)
		})
		t.Known = t.Known || counts
		t.Partial = t.Partial || len(n.Since) == 0
		for one, since := range n.Since {
			trials.Has[one.Name] = true
			best, passed := trials.Passed[one]
			if counts && !since.IsZero() && !since.After(latest) && !suspects[one.String()] && (!passed || since.Before(best.Since)) {
				trials.Passed[one] = model.Trial{Node: n.Name, Since: since}
			}
		}
	}
	return errors.Join(err, unknown, unread)
}

// KindOf says which record has the software that a request installs.
func KindOf(req model.Request) running.Kind {
	if als.OperationOf(req).PatchAction == model.InstallsPatches {
		return running.Patches
	}
	return running.Packages
}

// RequireStillTested refuses a planned run if somebody has since taken one of its versions off the other cluster.
func (f Finder) RequireStillTested(ctx context.Context, r runs.Run) error {
	other, _ := f.Config.Cluster(r.Cluster.Tested.On)
	return f.Store.View(ctx, func(tx store.Tx) error {
		nodes, err := running.Get(tx, other.Name, KindOf(r.Request))
		suspects, unread := running.Suspects(tx, other.Name)
		isHeldBack := func(one model.Software) bool { return one.Version != "" && suspects[one.String()] } // The plan drops those.
		gone := reverted(slices.DeleteFunc(als.SoftwareOf(*r.Plan), isHeldBack), nodes)
		if err = errors.Join(err, unread); err != nil || len(gone) == 0 {
			return err
		}
		return refuse(model.Advise("Find out why, then request it again"), "%s has been reverted on @%s", prose.UpToThree(gone), other.Name)
	})
}

// reverted returns the patches that the nodes have lost, and the versions in whose place they have only older ones.
// A package that is gone doesn't count, because old kernels are removed.
func reverted(planned []model.Software, nodes []running.Node) (gone []string) {
	newest := map[string]string{}
	for _, n := range nodes {
		for one := range n.Since {
			if was, known := newest[one.Name]; !known || apt.CompareVersions(one.Version, was) > 0 {
				newest[one.Name] = one.Version
			}
		}
	}
	for _, one := range planned {
		if has, known := newest[one.Name]; known && apt.CompareVersions(has, one.Version) < 0 || !known && one.Version == "" {
			gone = append(gone, one.String())
		}
	}
	return gone
}

// testedSince says since when the other cluster has run all that a request installs, if the request's readers may see that cluster.
func (f Finder) testedSince(ctx context.Context, cluster string, t model.Tested) (string, error) {
	other, _ := f.Config.Cluster(t.On)
	visible, err := f.Rights.SeenByViewersOf(ctx, cluster, access.Clusters{other})
	if len(visible) == 0 {
		return "", err
	}
	return "Running on @" + t.On + " since " + t.Since.UTC().Format("2006-01-02 15:04 MST") + ".", nil
}
