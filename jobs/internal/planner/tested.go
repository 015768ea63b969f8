package planner

import (
	"context"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops/katopatch"
	"alsbot/internal/ops/ospatch"
	"alsbot/internal/ops/status"
	"alsbot/internal/planning/judge"
	"alsbot/internal/records/running"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/span"
	"alsbot/jobs/internal/promotion"
	"alsbot/runs"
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
}

// readStaging finds out what counts as tested. A run that has a plan with work keeps the answer of that plan.
func (p *Planner) readStaging(ctx context.Context, r runs.Run) (s staging, err error) {
	finder := p.Promotions()
	if r.Cluster.Tested != nil && r.Plan != nil && len(r.Plan.Steps) > 0 {
		return staging{tested: r.Cluster.Tested}, finder.RequireStillTested(ctx, r)
	}
	if err := finder.CheckTested(ctx, r); err != nil || !promotion.IsTested(r.Request) {
		return s, err
	}
	other, _ := p.Config.Cluster(r.Request.Flag(model.FlagTestedOn))
	s.tested = &model.Tested{On: other.Name}
	s.tested.For, _ = span.ParseDuration(r.Request.Flag(model.FlagTestedFor)) // Without the flag, any time will do.
	if gate.IsAskedAhead(r) {
		p.awaitChanges(ctx, other.Name, time.Until(r.At)/4) // The approvers keep most of their time.
	} else if r.By.Source == runs.FromSchedule {
		p.awaitChanges(ctx, other.Name, stagingPatience)
	}
	kind := promotion.KindOf(r.Request)
	isHealthy, err := p.checkStaging(ctx, r, &s, kind)
	if err != nil || isHealthy == nil {
		return s, err
	}
	err = p.Store.View(ctx, func(tx store.Tx) error { return finder.AddTrials(tx, s.tested, kind, isHealthy) })
	if kind == running.Patches {
		s.tested.Releases = map[string]model.Trials{s.cluster.Version: s.tested.Releases[""]}
	}
	return s, err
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

// checkStaging reads staging's health and software, and records both. It returns which nodes were read and are healthy, or nil
// if the cluster can't be read. An ALS cluster is healthy only as a whole.
func (p *Planner) checkStaging(ctx context.Context, r runs.Run, s *staging, kind running.Kind) (func(node string) bool, error) {
	health, err := p.CheckRoles(ctx, s.tested.On)
	roles := health.Data.Roles
	if err != nil || roles == nil {
		return nil, err
	}
	found, seen, isRead := p.readSoftware(ctx, r, s, kind)
	if !isRead {
		return nil, ctx.Err()
	}
	const noRun = "" // The run belongs to another cluster.
	return func(node string) bool {
		isRead := kind == running.Patches ||
			slices.ContainsFunc(found.PackageInventory.Witnesses, func(w model.Witness) bool { return w.Node == node && w.Runs != nil })
		if roles.Healthy != nil {
			return isRead && slices.Contains(*roles.Healthy, node)
		}
		return isRead && roles.Down == 0
	}, p.RecordReading(ctx, noRun, s.cluster, found, seen)
}

// readSoftware reads staging's packages or patches, and sets its cluster.
func (p *Planner) readSoftware(ctx context.Context, r runs.Run, s *staging, kind running.Kind) (
	found model.Data, seen model.Results, ok bool) {
	read := runs.Run{Asked: r.Asked, Request: model.Request{Operation: status.Status.Name, Cluster: s.tested.On}}
	c, err := p.clusterOf(ctx, status.Status, read)
	if err == nil && !c.IsHosts() {
		_, err = p.readSurvey(ctx, &c)
	}
	if err != nil {
		return found, nil, false
	}
	s.cluster = c
	if kind == running.Packages {
		seen, err = p.Prober.Probe(ctx, c, ospatch.InventoryProbes(c))
		return model.Data{PackageInventory: ospatch.ReadInventory(c, seen)}, seen, err == nil
	}
	seen, err = p.Prober.Probe(ctx, c, katopatch.InventoryProbes(c))
	found = judge.Counts(c, seen)
	return found, seen, err == nil && found.PatchInventory != nil && found.PatchInventory.Whole
}

// noteTrials finds out since when staging has run what a first plan installs, and warns if some of that may not run there yet.
func (p *Planner) noteTrials(ctx context.Context, s staging, plan *model.Plan) {
	t := s.tested
	if t == nil {
		return
	}
	planned := als.SoftwareOf(*plan)
	for _, trials := range t.Releases {
		for _, one := range planned {
			if since := trials.Passed[one].Since; since.After(t.Since) {
				t.Since = since
			}
		}
	}
	if probes, sources := ospatch.UseProbes(t, *plan); len(probes) > 0 {
		seen, _ := p.Prober.Probe(ctx, s.cluster, probes) // A failed read is no evidence.
		t.Unsure = ospatch.Unproved(sources, seen)
	}
	t.Releases = nil
	if len(t.Unsure) > 0 {
		plan.Findings.Add(model.Finding{Level: model.Warn, Key: "tested-unsure", Volatile: true,
			Text: "Installed on @" + t.On + ", but may not run there yet: " + prose.UpToThree(t.Unsure)})
	}
}
