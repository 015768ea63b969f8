package promotion

import (
	"context"
	"errors"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/versionage"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// This file checks --tested-on, and reads from the store what passed on that cluster.

// IsTested reports whether a request installs only what another cluster has run, because it has --tested-on.
func IsTested(req model.Request) bool {
	return takesTests(req) && req.Has(model.FlagTestedOn)
}

// takesTests reports whether a request's operation has the flag --tested-on.
func takesTests(req model.Request) bool { return ops.InstallsSoftware(req) || stacks.IsUpdate(req) }

// noSuchCluster returns the refusal of a --tested-on whose cluster doesn't exist, or is hidden from the requester.
func noSuchCluster(name string) error {
	return refuse(model.Advise("To see the clusters, type %s", model.Typed("clusters")), "--tested-on names no cluster: %s", model.Code(name))
}

// TestedProblem returns a refusal if a request's --tested-on or --tested-for can't work, and otherwise nil. It needs only the config.
func (f Finder) TestedProblem(req model.Request) error {
	if !IsTested(req) {
		for _, flag := range []string{model.FlagTestedFor, model.FlagWithUntestable} {
			if takesTests(req) && req.Has(flag) {
				return refuse(model.Advise("Add the cluster, as in --tested-on staging"), "--%s needs --tested-on", flag)
			}
		}
		return nil
	}

	target, _ := f.Config.Cluster(req.Cluster)
	staging, known := f.Config.Cluster(req.Flag(model.FlagTestedOn))
	nameAnother := model.Advise("Name a cluster that gets the updates before @%s", target.Name)

	switch {
	case req.Has(model.FlagLike):
		return refuse(model.Advise("Leave out one of them"), "--tested-on and --like both choose what to install")
	case !known:
		return noSuchCluster(req.Flag(model.FlagTestedOn))
	case staging.Name == target.Name:
		return refuse(nameAnother, "--tested-on names @%s itself", target.Name)
	case staging.IsHosts() != target.IsHosts():
		return refuse(nameAnother, "--tested-on names @%s, which is another kind of cluster", staging.Name)
	case staging.Scratch:
		return refuse(nameAnother, "--tested-on names @%s, which is a scratch cluster and tests nothing", staging.Name)
	case !f.peers(target.Name).Has(staging.Name):
		return refuse(nameAnother, "--tested-on names @%s, which shares machines with @%s", staging.Name, target.Name)
	}

	return nil
}

// CheckTested returns a refusal if a run's --tested-on or --tested-for can't work. Beyond TestedProblem, it checks that the requester may
// see the named cluster. A cluster that they may not see gets the same refusal as a cluster that doesn't exist.
func (f Finder) CheckTested(ctx context.Context, r runs.Run) error {
	if IsTested(r.Request) {
		name := r.Request.Flag(model.FlagTestedOn)
		visible, err := f.Rights.ClustersWithRole(ctx, r.By, reply.Viewer)
		if err != nil {
			return err
		}
		if staging, _ := f.Config.Cluster(name); !visible.Has(staging.Name) {
			return noSuchCluster(name)
		}
	}
	return f.TestedProblem(r.Request)
}

// Benches returns the nodes of the staging cluster that --tested-on names. For each it also returns a bench, which is what the store knows
// of that machine as a place where updates are tested. kind selects packages or ALS patches.
func (f Finder) Benches(tx store.Tx, cluster string, kind versionage.Kind) ([]versionage.Node, []versionage.Bench, error) {
	c, _ := f.Config.Cluster(cluster)
	items, err := report.OpenItems(tx, f.Config, c)
	if err != nil {
		return nil, nil, err
	}
	return versionage.Benches(tx, c, kind, items)
}

// AddTrials fills tested with the versions on the staging cluster tested.On, and how far each will have come in its test there at a time.
// A version can pass only on the nodes for which counts returns true. After an error, tested still contains what could be read.
func (f Finder) AddTrials(tx store.Tx, tested *model.Tested, kind versionage.Kind, at time.Time, counts func(node string) bool) error {
	c, _ := f.Config.Cluster(tested.On)
	items, itemsErr := report.OpenItems(tx, f.Config, c)
	staging, stagingErr := versionage.StagingOf(tx, c, kind, items)
	staging.AddTrials(tested, at, counts)
	return errors.Join(itemsErr, stagingErr)
}

// AddOffers fills in tested for how long apt has been offering each update to any machine of a cluster, for a run that starts at a time.
// Only a request with --with-untestable needs that, which also installs updates that the staging cluster can't test.
func AddOffers(tx store.Tx, tested *model.Tested, cluster string, at time.Time) error {
	if !tested.WithUntestable {
		return nil
	}

	states, err := machinestore.States(tx, cluster)
	if err != nil {
		return err
	}

	tested.Offered = map[string]time.Duration{}
	tested.Ahead = max(time.Until(at), 0)
	for _, state := range states {
		for _, offer := range state.Updates.Offers {
			for _, version := range offer.Versions {
				tested.Offered[version] = max(tested.Offered[version], time.Since(offer.Since))
			}
		}
	}

	return nil
}

// KindOf returns the kind of software that a request installs: patches of ALS, or packages.
func KindOf(req model.Request) versionage.Kind {
	if req.Action().Patches == model.InstallsPatches {
		return versionage.Patches
	}
	return versionage.Packages
}

// testedSince returns a sentence that says since when the staging cluster tested.On has been running all the updates of a request on
// cluster. It returns "" if that is unknown, or if the request's readers may not see the staging cluster.
func (f Finder) testedSince(ctx context.Context, cluster string, tested model.Tested) (string, error) {
	staging, _ := f.Config.Cluster(tested.On)
	visible, err := f.Rights.SeenByViewersOf(ctx, cluster, access.Clusters{staging})
	if len(visible) == 0 || tested.Since.IsZero() {
		return "", err
	}
	return "Running on @" + tested.On + " since " + tested.Since.UTC().Format("2006-01-02 15:04 MST") + ".", nil
}
