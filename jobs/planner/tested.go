package planner

import (
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/status"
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

// staging is the result of that read. Its zero value belongs to a request without the flag.
type staging struct {
	tested  *model.Tested
	cluster model.Cluster
	isBound bool // The run already has a plan with work.
}

// readStaging finds out what counts as tested. A first plan asks what will have been tested for long enough by the run's time, and
// needs a reading of staging. The check before the start asks what has been, and takes the records if staging doesn't answer.
func (p *Planner) readStaging(ctx context.Context, r runs.Run) (s staging, err error) {
	finder := p.Promotions()
	s.isBound = r.Cluster.Tested != nil && r.Plan != nil && len(r.Plan.Steps) > 0
	starts := gate.StartsAt(r, time.Now(), p.Rules.GatePolicy(r))
	if s.isBound {
		s.tested = new(*r.Cluster.Tested)
		if r.State == runs.Running || starts.After(time.Now()) {
			return s, nil
		}
	} else if s.tested, err = p.newTest(ctx, r); s.tested == nil {
		return s, err
	}

	other, _ := p.Config.Cluster(s.tested.On)
	visible, _ := p.Rights.SeenByViewersOf(ctx, r.Request.Cluster, access.Clusters{other}) // After a failed lookup, it is hidden.
	s.tested.Hidden = len(visible) == 0
	kind := promotion.KindOf(r.Request)
	var read []string
	if !s.isBound || p.isForLater(r) {
		read, err = p.checkStaging(ctx, r, &s, kind)
	} else if kind == versionage.Packages && p.findCluster(ctx, r, &s) == nil {
		err = p.readNeeds(ctx, s.cluster, 2*s.tested.For) // A service may have failed since the request.
	}
	if err != nil {
		return s, err
	}

	counts := func(node string) bool { return s.isBound || slices.Contains(read, node) }
	at := slices.MaxFunc([]time.Time{starts, time.Now()}, time.Time.Compare)
	err = p.Store.View(ctx, func(tx store.Tx) error {
		return errors.Join(finder.AddTrials(tx, s.tested, kind, at, counts), promotion.AddOffers(tx, s.tested, r.Request.Cluster, at))
	})
	if kind == versionage.Patches {
		s.tested.Releases = map[string]model.Trials{s.cluster.Version: s.tested.Releases[""]}
	}

	if err == nil && s.isBound && p.outwaitsFault(ctx, r, s.tested) {
		return p.readStaging(ctx, r)
	}
	return s, err
}

// newTest returns the terms of a request's --tested-on, or nil. For a schedule, it waits for the change that is at work on staging.
func (p *Planner) newTest(ctx context.Context, r runs.Run) (*model.Tested, error) {
	if err := p.Promotions().CheckTested(ctx, r); err != nil || !promotion.IsTested(r.Request) {
		return nil, err
	}

	other, _ := p.Config.Cluster(r.Request.Flag(model.FlagTestedOn))
	t := &model.Tested{On: other.Name, WithUntestable: r.Request.Has(model.FlagWithUntestable)}
	t.For, _ = span.ParseDuration(r.Request.Flag(model.FlagTestedFor)) // Without the flag, any time will do.
	if gate.IsAskedAhead(r) {
		p.awaitChanges(ctx, other.Name, time.Until(r.At)/4) // The approvers keep most of their time.
	} else if r.By.Source == runs.FromSchedule {
		p.awaitChanges(ctx, other.Name, stagingPatience)
	}

	return t, nil
}

// isForLater reports whether nobody is expected to watch a run's start: it has a time, a schedule, or has had to wait for its window.
func (p *Planner) isForLater(r runs.Run) bool {
	rules := p.Rules.GatePolicy(r)
	hadToWait := func(from time.Time) bool { return !from.IsZero() && gate.StartsAt(r, from, rules).After(from) }
	return r.Cluster.Later || r.By.Source == runs.FromSchedule || slices.ContainsFunc([]time.Time{r.Asked, r.Queued, time.Now()}, hadToWait)
}

// awaitChanges waits a while for the runs in a cluster's queue. A run with an unknown outcome may stay there for days.
func (p *Planner) awaitChanges(ctx context.Context, cluster string, patience time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	for ctx.Err() == nil {
		busy := false
		err := p.Store.View(ctx, func(tx store.Tx) error {
			ids, err := runs.Queue(tx, cluster)
			if len(ids) > 0 {
				_, busy, err = runs.ActiveState(tx, ids[0])
			}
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

// checkStaging reads staging's health and software, and records both. It returns the nodes that were read.
func (p *Planner) checkStaging(ctx context.Context, r runs.Run, s *staging, kind versionage.Kind) (read []string, err error) {
	other, isConfigured := p.Config.Cluster(s.tested.On)
	if !isConfigured {
		return nil, nil
	}

	s.tested.On = other.Name
	health, err := p.CheckRoles(ctx, other.Name)
	if err != nil || health.Data.Roles == nil {
		return nil, err
	}

	found, seen, isRead := p.readSoftware(ctx, r, s, kind)
	if !isRead {
		return nil, ctx.Err()
	}

	const noRun = "" // The run belongs to another cluster.
	if err := p.RecordReading(ctx, noRun, s.cluster, found, seen); err != nil || kind == versionage.Patches {
		return []string{model.Core}, err
	}

	for _, w := range found.PackageInventory.Witnesses {
		if w.Runs != nil {
			read = append(read, w.Node)
		}
	}

	return read, p.readNeeds(ctx, s.cluster, 2*s.tested.For)
}

var stepNeeds = model.StepID{Key: "tested-needs", Label: "find the packages of failed services"}

// readNeedsAhead is readNeeds for a cluster on which a schedule tests. Until then, reports must count a fault against every version.
func (p *Planner) readNeedsAhead(ctx context.Context, c model.Cluster) error {
	const recently = 2 * 24 * time.Hour
	hasFaults := slices.ContainsFunc(c.NodeNames(), func(host string) bool { return len(c.History.Services[host].Faults) > 0 })
	testsHere := func(other config.Cluster) bool {
		return p.patchSchedule(other).Request.Flag(model.FlagTestedOn) == c.Name
	}
	if !hasFaults || !slices.ContainsFunc(p.Config.Clusters, testsHere) {
		return nil
	}
	return p.readNeeds(ctx, c, recently)
}

// readNeeds records which packages the services with recent faults on staging belong to or load.
func (p *Planner) readNeeds(ctx context.Context, c model.Cluster, within time.Duration) error {
	var benches []versionage.Bench
	err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		_, benches, err = p.Promotions().Benches(tx, c.Name, versionage.Packages)
		return err
	})

	var probes []model.Step
	for _, b := range benches {
		if services := b.Faulty(time.Now().Add(-within)); len(services) > 0 {
			probes = append(probes, stepNeeds.Probe(b.Name, baseline.NeedsCommand(services...)).Tolerated())
		}
	}
	if err != nil || len(probes) == 0 {
		return err
	}

	seen, _ := p.Prober.Probe(ctx, c, probes) // A service whose packages are unknown counts against all.
	return p.Store.Update(ctx, func(tx store.Tx) (err error) {
		for _, r := range seen {
			name := machine.Name{Cluster: c.Name, Node: r.Node}
			err = errors.Join(err, machinestore.SeeNeeds(tx, name, baseline.ReadNeeds(string(r.Output))))
		}
		return err
	})
}

// findCluster sets staging's cluster from the config and the store.
func (p *Planner) findCluster(ctx context.Context, r runs.Run, s *staging) (err error) {
	read := runs.Run{Asked: r.Asked, Request: model.Request{Operation: status.Status.Name, Cluster: s.tested.On}}
	s.cluster, err = p.clusterOf(ctx, status.Status, read)
	return err
}

// readSoftware reads staging's packages or patches, and sets its cluster.
func (p *Planner) readSoftware(ctx context.Context, r runs.Run, s *staging, kind versionage.Kind) (
	found model.Data, seen model.Results, ok bool) {
	err := p.findCluster(ctx, r, s)
	if err == nil && !s.cluster.IsHosts() {
		_, err = p.readSurvey(ctx, &s.cluster)
	}
	if err != nil {
		return found, nil, false
	}

	c := s.cluster
	if kind == versionage.Packages {
		seen, err = p.Prober.Probe(ctx, c, osupdates.InventoryProbes(c))
		return model.Data{PackageInventory: osupdates.ReadInventory(c, seen)}, seen, err == nil
	}

	seen, err = p.Prober.Probe(ctx, c, alspatch.InventoryProbes(c))
	found = judge.Counts(c, seen)
	if all, _ := judge.AllPatches(c, seen, judge.ReadingBefore); len(all.Patches) > 0 {
		s.tested.Roles = map[string][]string{}
		for _, patch := range all.Patches {
			s.tested.Roles[patch.Name] = patch.Roles
		}
	}

	return found, seen, err == nil && found.PatchInventory != nil && found.PatchInventory.Whole
}

// noteTrials warns if some of what a plan installs may not run on staging yet.
func (p *Planner) noteTrials(ctx context.Context, s staging, plan *model.Plan) {
	t := s.tested
	if t == nil {
		return
	}

	if !s.isBound {
		p.findUse(ctx, s, *plan)
	}

	t.Releases, t.Offered = nil, nil
	if len(t.Unsure) > 0 {
		plan.Findings.Add(model.Finding{Level: model.Warn, Key: "tested-unsure", Volatile: true,
			Text: "Installed on @" + t.On + ", but may not run there yet: " + prose.UpToThree(t.Unsure)})
	}
}

// findUse finds out since when staging has run what a first plan installs, and which of that may not run there yet.
func (p *Planner) findUse(ctx context.Context, s staging, plan model.Plan) {
	t := s.tested
	for release := range t.Releases {
		for _, one := range ops.SoftwareOf(plan) {
			if trial := t.Trial(release, one); trial.Why == "" && trial.Since.After(t.Since) {
				t.Since = trial.Since
			}
		}
	}

	if probes, sources := osupdates.UseProbes(t, plan); len(probes) > 0 {
		seen, _ := p.Prober.Probe(ctx, s.cluster, probes) // A failed read is no evidence.
		t.Unsure = osupdates.Unproved(sources, seen)
	}
}
