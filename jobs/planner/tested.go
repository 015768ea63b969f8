package planner

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/patch/alspatch"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/planning/judge"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/versionage"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/span"
	"alsbot/jobs/access"
	"alsbot/jobs/promotion"
	"alsbot/store"
)

// This file reads the cluster that --tested-on names, which is called staging here.

const (
	// stagingPatience is how long a scheduled run waits for a change on staging. Their times are often the same.
	stagingPatience = 15 * time.Minute
	stagingPoll     = 5 * time.Second
)

// staging is what a run has read of the cluster that --tested-on names. A request without that flag has the zero value.
type staging struct {
	tested  *model.Tested
	cluster model.Cluster
	isBound bool // The run already has a plan with work.
}

// faultPeriod returns how far back the faults of staging's services are examined: twice the time of the test.
func (s staging) faultPeriod() time.Duration { return 2 * s.tested.For }

// readStaging finds out which versions count as tested for a run. Staging is the cluster that --tested-on names, which gets updates first.
//
// For a first plan, a version counts if it will have been tested for long enough by the run's time. Staging must answer for that.
// For the check before the start, a version counts if it has been tested by now. If staging doesn't answer then, the records are used.
func (p *Planner) readStaging(ctx context.Context, r runs.Run) (s staging, err error) {
	if !ops.InstallsSoftware(r.Request) { // imageTest reads the test of images.
		return s, nil
	}

	hasPlanWithWork := r.Plan != nil && len(r.Plan.Steps) > 0
	s.isBound = r.Cluster.Tested != nil && hasPlanWithWork
	starts := gate.StartsAt(r, time.Now(), p.Rules.GatePolicy(r))

	// The run was planned before, so it keeps the terms of its test, and checks them again only when it is due.
	if s.isBound {
		s.tested = new(*r.Cluster.Tested)
		if r.State == runs.Running || starts.After(time.Now()) {
			return s, nil
		}
	} else {
		s.tested, err = p.newTest(ctx, r)
		if err != nil || s.tested == nil {
			return s, err
		}
	}

	stagingConfig, _ := p.Config.Cluster(s.tested.On)
	visible, _ := p.Rights.SeenByViewersOf(ctx, r.Request.Cluster, access.Clusters{stagingConfig})
	s.tested.Hidden = len(visible) == 0 // After a failed lookup, staging is hidden too.

	readNodes, err := p.refreshStaging(ctx, r, &s)
	if err != nil {
		return s, err
	}
	if err := p.addTrials(ctx, r, s, starts, readNodes); err != nil {
		return s, err
	}

	if s.isBound && p.awaitRecovery(ctx, r, s.tested) {
		return p.readStaging(ctx, r)
	}
	return s, nil
}

// refreshStaging updates the store's records of staging, the cluster that --tested-on names. It returns the nodes whose software it read.
// If a run already has its plan (isBound) and people are watching its start, it reads only the packages of failed services.
func (p *Planner) refreshStaging(ctx context.Context, r runs.Run, s *staging) (readNodes []string, err error) {
	kind := promotion.KindOf(r.Request)
	if !s.isBound || p.isForLater(r) {
		return p.checkStaging(ctx, r, s, kind)
	}

	if kind == versionage.Packages && p.findCluster(ctx, r, s) == nil {
		return nil, p.readServicePackages(ctx, s.cluster, s.faultPeriod()) // A service may have failed since the request.
	}
	return nil, nil
}

// addTrials fills s.tested from the store with how far each version's test on the staging cluster will have come when a run starts.
// Unless the run already has its plan (isBound), only the nodes that were just read (readNodes) can prove that a version works.
func (p *Planner) addTrials(ctx context.Context, r runs.Run, s staging, starts time.Time, readNodes []string) error {
	if now := time.Now(); now.After(starts) {
		starts = now
	}

	kind := promotion.KindOf(r.Request)
	nodeCounts := func(node string) bool { return s.isBound || slices.Contains(readNodes, node) }
	err := p.Store.View(ctx, func(tx store.Tx) error {
		if err := p.Promotions().AddTrials(tx, s.tested, kind, starts, nodeCounts); err != nil {
			return err
		}
		return promotion.AddOffers(tx, s.tested, r.Request.Cluster, starts)
	})
	if err != nil {
		return err
	}

	if kind == versionage.Patches { // The trials of ALS patches come without a release. They are valid for staging's version of ALS.
		s.tested.Releases = map[string]model.Trials{s.cluster.Version: s.tested.Releases[""]}
	}
	return nil
}

// newTest returns on which cluster and for how long a request's updates must have been tested (--tested-on), or nil without that flag.
// For a scheduled run, it first waits a while for a change that is running on that cluster.
func (p *Planner) newTest(ctx context.Context, r runs.Run) (*model.Tested, error) {
	if err := p.Promotions().CheckTested(ctx, r); err != nil || !promotion.IsTested(r.Request) {
		return nil, err
	}

	stagingConfig, _ := p.Config.Cluster(r.Request.Flag(model.FlagTestedOn))
	tested := &model.Tested{On: stagingConfig.Name, WithUntestable: r.Request.Has(model.FlagWithUntestable)}
	tested.For, _ = span.ParseDuration(r.Request.Flag(model.FlagTestedFor)) // Without the flag, any time will do.

	// A schedule with `ask` requests its approval ahead of the run's time.
	if gate.IsAskedAhead(r) {
		p.awaitChanges(ctx, stagingConfig.Name, time.Until(r.At)/4) // The approvers keep most of their time.
	} else if r.By.Source == runs.FromSchedule {
		p.awaitChanges(ctx, stagingConfig.Name, stagingPatience)
	}

	return tested, nil
}

// isForLater reports whether nobody is expected to watch a run's start: it has a time, a schedule, or has had to wait for its window.
func (p *Planner) isForLater(r runs.Run) bool {
	if r.Cluster.Later || r.By.Source == runs.FromSchedule {
		return true
	}

	rules := p.Rules.GatePolicy(r)
	hadToWait := func(from time.Time) bool { return !from.IsZero() && gate.StartsAt(r, from, rules).After(from) }
	return hadToWait(r.Asked) || hadToWait(r.Queued) || hadToWait(time.Now())
}

// awaitChanges waits until no run is active in a cluster's queue, but no longer than patience. The limit is needed because a run with
// an unknown outcome may stay in the queue for days.
func (p *Planner) awaitChanges(ctx context.Context, cluster string, patience time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	for ctx.Err() == nil {
		busy := false
		err := p.Store.View(ctx, func(tx store.Tx) error {
			ids, err := runs.Queue(tx, cluster)
			if err != nil || len(ids) == 0 {
				return err
			}
			_, busy, err = runs.ActiveState(tx, ids[0])
			return err
		})
		if err != nil || !busy {
			return
		}

		select {
		case <-ctx.Done():
		case <-time.After(stagingPoll):
		}
	}
}

// checkStaging reads and records the health and software of the cluster that --tested-on names. It returns the nodes that were read.
func (p *Planner) checkStaging(ctx context.Context, r runs.Run, s *staging, kind versionage.Kind) (readNodes []string, err error) {
	stagingConfig, isConfigured := p.Config.Cluster(s.tested.On)
	if !isConfigured {
		return nil, nil
	}

	s.tested.On = stagingConfig.Name
	health, err := p.CheckRoles(ctx, stagingConfig.Name)
	// Without roles, the cluster couldn't be read.
	if err != nil || health.Data.Roles == nil {
		return nil, err
	}

	software, seen, isRead := p.readSoftware(ctx, r, s, kind)
	if !isRead {
		return nil, ctx.Err()
	}

	const noRun = "" // The run belongs to another cluster.
	if err := p.RecordReading(ctx, noRun, s.cluster, software, seen); err != nil {
		return nil, err
	}
	if kind == versionage.Patches {
		return []string{model.Core}, nil
	}

	// A witness is the software of one node. Its Runs is nil if the node wasn't read.
	for _, witness := range software.PackageInventory.Witnesses {
		if witness.Runs != nil {
			readNodes = append(readNodes, witness.Node)
		}
	}

	return readNodes, p.readServicePackages(ctx, s.cluster, s.faultPeriod())
}

var stepNeeds = model.StepID{Key: "tested-needs", Label: "find the packages of failed services"}

// readServicePackagesAhead finds out which packages a cluster's failed services use, if another cluster's patch schedule tests its updates
// here. As long as the packages of a failed service are unknown, reports must count its fault against every version.
func (p *Planner) readServicePackagesAhead(ctx context.Context, c model.Cluster) error {
	const recently = 2 * 24 * time.Hour
	hasFaults := slices.ContainsFunc(c.NodeNames(), func(host string) bool { return len(c.History.Services[host].Faults) > 0 })
	testsHere := func(other config.Cluster) bool {
		return p.patchSchedule(other).Request.Flag(model.FlagTestedOn) == c.Name
	}
	if !hasFaults || !slices.ContainsFunc(p.Config.Clusters, testsHere) {
		return nil
	}
	return p.readServicePackages(ctx, c, recently)
}

// readServicePackages records which packages the recently failed services of a test cluster belong to or load. A fault then counts only
// against the test of those packages. within says how far back faults are considered.
func (p *Planner) readServicePackages(ctx context.Context, c model.Cluster, within time.Duration) error {
	// A bench is a machine on which versions are tested.
	var benches []versionage.Bench
	err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		_, benches, err = p.Promotions().Benches(tx, c.Name, versionage.Packages)
		return err
	})
	if err != nil {
		return err
	}

	var probes []model.Step
	for _, b := range benches {
		if services := b.Faulty(time.Now().Add(-within)); len(services) > 0 {
			probes = append(probes, stepNeeds.Probe(b.Name, baseline.NeedsCommand(services...)).Tolerated())
		}
	}
	if len(probes) == 0 {
		return nil
	}

	seen, _ := p.Prober.Probe(ctx, c, probes) // If a service's packages stay unknown, its fault counts against all packages.
	return p.Store.Update(ctx, func(tx store.Tx) error {
		for _, result := range seen {
			name := machine.Name{Cluster: c.Name, Node: result.Node}
			if err := machinestore.SeeNeeds(tx, name, baseline.ReadNeeds(string(result.Output))); err != nil {
				return err
			}
		}
		return nil
	})
}

// findCluster sets staging's cluster from the config and the store.
func (p *Planner) findCluster(ctx context.Context, r runs.Run, s *staging) (err error) {
	s.cluster, err = p.clusterForCheck(ctx, runs.Run{Asked: r.Asked}, s.tested.On)
	return err
}

// readSoftware reads the packages or ALS patches of the cluster that --tested-on names, and sets s.cluster. For patches, it also notes in
// s.tested the roles that each patch affects. ok is false if the cluster can't be read, or if the list of patches is incomplete.
func (p *Planner) readSoftware(ctx context.Context, r runs.Run, s *staging, kind versionage.Kind) (
	software model.Data, seen model.Results, ok bool) {
	if err := p.findCluster(ctx, r, s); err != nil {
		return software, nil, false
	}
	if !s.cluster.IsHosts() {
		if _, err := p.readSurvey(ctx, &s.cluster); err != nil {
			return software, nil, false
		}
	}

	c := s.cluster
	if kind == versionage.Packages {
		seen, err := p.Prober.Probe(ctx, c, osupdates.InventoryProbes(c))
		return model.Data{PackageInventory: osupdates.ReadInventory(c, seen)}, seen, err == nil
	}

	seen, err := p.Prober.Probe(ctx, c, alspatch.InventoryProbes(c))
	software = judge.Counts(c, seen)
	if list, _ := judge.AllPatches(c, seen, judge.ReadingBefore); len(list.Patches) > 0 {
		s.tested.Roles = map[string][]string{}
		for _, patch := range list.Patches {
			s.tested.Roles[patch.Name] = patch.Roles
		}
	}

	isComplete := software.PatchInventory != nil && software.PatchInventory.Whole
	return software, seen, err == nil && isComplete
}

// noteTrials warns if a plan installs software that the test cluster (--tested-on) has installed, but may not be running yet.
// It also drops from s.tested the details of each version, which only planning needs.
func (p *Planner) noteTrials(ctx context.Context, s staging, plan *model.Plan) {
	tested := s.tested
	if tested == nil {
		return
	}

	// Only a run's first plan looks this up. Later plans keep the answer.
	if !s.isBound {
		p.findUse(ctx, s, *plan)
	}

	tested.Releases, tested.Offered = nil, nil
	if len(tested.Unsure) > 0 {
		plan.Findings.Add(model.Finding{Level: model.Warn, Key: "tested-unsure", Volatile: true,
			Text: "Installed on @" + tested.On + ", but may not run there yet: " + prose.UpToThree(tested.Unsure)})
	}
}

// findUse notes in s.tested since when the test cluster (--tested-on) has run all that a plan installs (Since). It also notes which of
// that software is installed there, but may not run yet (Unsure).
func (p *Planner) findUse(ctx context.Context, s staging, plan model.Plan) {
	tested := s.tested
	for release := range tested.Releases {
		for _, software := range ops.SoftwareOf(plan) {
			trial := tested.Trial(release, software)
			hasPassed := trial.Why == ""
			if hasPassed && trial.Since.After(tested.Since) {
				tested.Since = trial.Since
			}
		}
	}

	if probes, sources := osupdates.UseProbes(tested, plan); len(probes) > 0 {
		seen, _ := p.Prober.Probe(ctx, s.cluster, probes) // A failed read is no evidence.
		tested.Unsure = osupdates.Unproved(sources, seen)
	}
}
