package planner

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/ops/status"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/clusteridentity"
	"alsbot/store"
)

// This file reads what the operations on the images of Compose stacks need from the config, the store and other clusters.

// addImages fills c.Images for a run.
func (p *Planner) addImages(ctx context.Context, r runs.Run, c *model.Cluster) error {
	configured, _ := p.Config.Cluster(c.Name)
	c.Images = model.Images{Exclude: configured.Stacks.Exclude, Known: map[string]machine.ImageReading{}}
	c.Images.ExcludeOn = clusteridentity.SharedStackExclusions(p.Config, c.Name)

	err := p.Store.View(ctx, func(tx store.Tx) error {
		states, err := machinestore.States(tx, c.Name)
		if err != nil {
			return err
		}
		for host, state := range states {
			c.Images.Known[host] = state.Images
		}

		c.Images.Holds, err = machinestore.ImageHolds(tx)
		return err
	})
	if err != nil {
		return err
	}

	if stacks.IsUndo(r.Request) {
		return p.addUpdatedStacks(ctx, r, c)
	}

	c.Images.Test, err = p.imageTest(ctx, r)
	return err
}

// addUpdatedStacks adds what the run that `stacks undo` names has changed, and the hosts that are still out of service because of it.
func (p *Planner) addUpdatedStacks(ctx context.Context, r runs.Run, c *model.Cluster) error {
	visible, err := p.Rights.Visible(ctx, r.By, access.AllClusters)
	if err != nil {
		return err
	}

	id := r.Request.Arg(0)
	var update runs.Run
	var exists bool
	if err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		update, exists, err = runs.Get(tx, id)
		return err
	}); err != nil {
		return err
	}

	seeRuns := model.AdviseTo("see the latest runs", c.Command("runs"))
	if err := requireUpdate(id, update, exists && p.Rights.ShowsRun(visible, update), stacks.Update.Name, seeRuns); err != nil {
		return err
	}
	if update.Request.Cluster != c.Name {
		return model.Refuse(model.AdviseTo("see where it ran", model.Typed("run "+id)), "run %s wasn't on @%s", id, c.Name)
	}

	c.Images.Updated = update.SwitchedStacks()
	c.Images.IsAutomatic = r.By == runs.System
	if len(c.Images.Updated) == 0 {
		return model.Refuse(seeRuns, "run %s changed no image, so there is nothing to undo", id)
	}

	for _, change := range c.Images.Updated {
		isListed := slices.Contains(c.History.Rolls.FailedHosts, change.Host)
		if !isListed && slices.ContainsFunc(c.History.Machines[change.Host].Items, machine.Item.AwaitsRepair) {
			c.History.Rolls.FailedHosts = append(c.History.Rolls.FailedHosts, change.Host)
		}
	}
	return nil
}

// imageTest reads the health and the stacks of the cluster that a run's --tested-on names. It returns nil without that flag.
func (p *Planner) imageTest(ctx context.Context, r runs.Run) (*model.ImageTest, error) {
	terms, err := p.newTest(ctx, r)
	if err != nil || terms == nil {
		return nil, err
	}

	health, err := p.CheckRoles(ctx, terms.On)
	if err != nil {
		return nil, err
	}

	staging, err := p.clusterForCheck(ctx, runs.Run{Asked: r.Asked}, terms.On)
	if err != nil {
		return nil, err
	}
	configured, _ := p.Config.Cluster(terms.On)
	staging.Images.Exclude = configured.Stacks.Exclude
	staging.Images.ExcludeOn = clusteridentity.SharedStackExclusions(p.Config, terms.On)

	hosts := staging.NodeNames()
	hosts = hosts[:min(len(hosts), model.MaxWitnesses)]
	seen, err := p.Prober.Probe(ctx, staging, stacks.ListProbes(hosts))
	if err != nil {
		return nil, err
	}

	test := &model.ImageTest{On: terms.On, For: terms.For}
	readings := stacks.ReadHosts(staging, hosts, seen)
	err = p.Store.Update(ctx, func(tx store.Tx) error {
		if err := runs.RecordImages(tx, staging.Name, readings); err != nil {
			return err
		}

		states, err := machinestore.States(tx, staging.Name)
		if err != nil {
			return err
		}

		test.Services, test.IsPartial = triedServices(readings, states, health.Data.Roles)
		return nil
	})
	return test, err
}

// triedServices returns the services of the test cluster's hosts that were just read, as the store knows them. On a host that is
// unhealthy or out of service, they count as failing. isPartial is true if a host couldn't be read.
func triedServices(readings []model.HostImages, states machine.Cluster, health *model.RoleCount) (
	services []machine.ServiceImage, isPartial bool) {
	for _, reading := range readings {
		if reading.Unknown != "" {
			isPartial = true
			continue
		}

		state := states[reading.Host]
		isHealthy := health != nil && health.Healthy != nil && slices.Contains(*health.Healthy, reading.Host)
		for _, service := range state.Images.Services {
			if !isHealthy || state.Left.IsOut() {
				service.FailedAt = time.Now()
			}
			services = append(services, service)
		}
	}

	return services, isPartial
}

// clusterForCheck returns a cluster as a check of its health during the run r needs it.
func (p *Planner) clusterForCheck(ctx context.Context, r runs.Run, cluster string) (model.Cluster, error) {
	check := runs.Run{ID: r.ID, Asked: r.Asked, Request: model.Request{Operation: status.Status.Name, Cluster: cluster}}
	return p.clusterOf(ctx, status.Status, check)
}

// recordPlannedImages stores what the checks of an update found, because a plan without work gets no verdict.
func (p *Planner) recordPlannedImages(ctx context.Context, r runs.Run, plan model.Plan) error {
	if !stacks.IsUpdate(r.Request) || plan.Images == nil {
		return nil
	}
	return p.Store.Update(ctx, func(tx store.Tx) error { return runs.RecordImages(tx, r.Request.Cluster, plan.Images.Hosts) })
}

// reviewImageRepairs ends the wait for a repair on those hosts of a run's cluster that are back at their baselines, as after a restore
// or a repair by hand.
func (p *Planner) reviewImageRepairs(ctx context.Context, r runs.Run) error {
	var hosts []string
	err := p.Store.View(ctx, func(tx store.Tx) error {
		records, err := machinestore.Of(tx, r.Request.Cluster)
		for host, record := range records {
			if slices.ContainsFunc(record.Items, machine.Item.AwaitsRepair) {
				hosts = append(hosts, host)
			}
		}
		return err
	})
	if err != nil || len(hosts) == 0 {
		return err
	}

	c, err := p.clusterForCheck(ctx, r, r.Request.Cluster)
	if err != nil || c.Busy != "" { // Busy is another run that is working on the cluster.
		return err
	}

	var probes []model.Step
	for _, host := range hosts {
		probes = append(probes, roll.ChecksOf(c, host)...)
	}
	seen, err := p.Prober.Probe(ctx, c, model.UniqueSteps(probes))
	if err != nil {
		return err
	}

	hosts = slices.DeleteFunc(hosts, func(host string) bool { return !roll.HasRecovered(c, host, seen) })
	return p.Store.Update(ctx, func(tx store.Tx) error { return closeRepairs(tx, r, c, hosts) })
}

// closeRepairs records that some hosts have recovered, unless another run has worked on the cluster since c was read.
func closeRepairs(tx store.Tx, r runs.Run, c model.Cluster, hosts []string) error {
	holder, err := runs.Holder(tx, c.Name, r.ID)
	if err != nil {
		return err
	}
	lastChange, err := runs.LastChange(tx, c.Name)
	if err != nil || holder != "" || lastChange != c.Changed {
		return err
	}

	for _, host := range hosts {
		if err := runs.CloseImageRepair(tx, c, host); err != nil {
			return err
		}
	}
	return nil
}
