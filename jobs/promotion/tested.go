package promotion

import (
	"cmp"
	"context"
	"errors"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/versionage"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// This file checks --tested-on, and says from the store what has passed on that cluster.

// IsTested reports whether a request takes only what another cluster has run.
func IsTested(req model.Request) bool {
	return ops.InstallsSoftware(req) && req.Has(model.FlagTestedOn)
}

func noSuchCluster(name string) error {
	return refuse(model.Advise("To see the clusters, type %s", model.Typed("clusters")), "--tested-on names no cluster: %s", model.Code(name))
}

// TestedProblem says why a request's --tested-on or --tested-for can't work. It needs only the config.
func (f Finder) TestedProblem(req model.Request) error {
	if !IsTested(req) {
		for _, flag := range []string{model.FlagTestedFor, model.FlagWithUntestable} {
			if ops.InstallsSoftware(req) && req.Has(flag) {
				return refuse(model.Advise("Add the cluster, as in --tested-on staging"), "--%s needs --tested-on", flag)
			}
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

// Benches returns the nodes of the cluster that --tested-on names, and what the store knows of each one's machine.
func (f Finder) Benches(tx store.Tx, cluster string, kind versionage.Kind) ([]versionage.Node, []versionage.Bench, error) {
	c, _ := f.Config.Cluster(cluster)
	items, err := report.OpenItems(tx, f.Config, c)
	nodes, benches, unread := versionage.Benches(tx, c, kind, items)
	return nodes, benches, errors.Join(err, unread)
}

// AddTrials fills in how the software of the other cluster will stand at a time. Only the nodes that counts accepts can pass a version.
func (f Finder) AddTrials(tx store.Tx, t *model.Tested, kind versionage.Kind, at time.Time, counts func(node string) bool) error {
	c, _ := f.Config.Cluster(t.On)
	items, err := report.OpenItems(tx, f.Config, c)
	staging, unread := versionage.StagingOf(tx, c, kind, items)
	staging.AddTrials(t, at, counts)
	return errors.Join(err, unread)
}

// AddOffers fills in for how long any machine of a cluster has been offered each update, for a run at a time.
func AddOffers(tx store.Tx, t *model.Tested, cluster string, at time.Time) error {
	if !t.WithUntestable {
		return nil
	}

	states, err := machinestore.States(tx, cluster)
	t.Offered = map[string]time.Duration{}
	t.Ahead = max(time.Until(at), 0)
	for _, s := range states {
		for _, offer := range s.Updates.Offers {
			for _, version := range offer.Versions {
				t.Offered[version] = max(t.Offered[version], time.Since(offer.Since))
			}
		}
	}

	return err
}

// KindOf says which record has the software that a request installs.
func KindOf(req model.Request) versionage.Kind {
	if req.Action().Patches == model.InstallsPatches {
		return versionage.Patches
	}
	return versionage.Packages
}

// testedSince says since when the other cluster has run all that a request installs, if the request's readers may see that cluster.
func (f Finder) testedSince(ctx context.Context, cluster string, t model.Tested) (string, error) {
	other, _ := f.Config.Cluster(t.On)
	visible, err := f.Rights.SeenByViewersOf(ctx, cluster, access.Clusters{other})
	if len(visible) == 0 || t.Since.IsZero() {
		return "", err
	}
	return "Running on @" + t.On + " since " + t.Since.UTC().Format("2006-01-02 15:04 MST") + ".", nil
}
