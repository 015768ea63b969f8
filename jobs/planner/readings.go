package planner

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// CheckRoles reads a cluster's roles as `status` does, and records contact and roles for the cluster's health. It creates no run
// and no audit entry. A cluster that can't be read gives a failed verdict. An error comes from the store or from ctx.
func (p *Planner) CheckRoles(ctx context.Context, cluster string) (model.Verdict, error) {
	began := time.Now().UTC().Round(0)
	r := runs.Run{Asked: began, Request: model.Request{Operation: "status", Cluster: cluster}, Effect: model.Read}
	op, err := p.operationOf(r)
	if err == nil {
		err = p.ReviewSuspects(ctx, r)
	}
	if err != nil {
		return model.Verdict{}, err
	}

	c, err := p.clusterOf(ctx, op, r)
	if err != nil {
		return model.Verdict{}, err
	}

	plan, err := op.Plan(r.Request, c, nil)
	if err != nil {
		return model.Verdict{}, err
	}

	seen, err := p.Prober.Probe(ctx, c, plan.Steps)
	if ctx.Err() != nil {
		return model.Verdict{}, ctx.Err()
	}

	v := model.Verdict{Outcome: model.Failed}
	if err != nil {
		v.Summary, v.Next = reach.Explain(err)
	} else {
		v = op.Judge(r.Request, c, plan, seen) // Conclude would drop the table of a large cluster.
	}

	const noRun = ""
	if v.Data.Roles == nil {
		return v, p.Store.Update(ctx, func(tx store.Tx) error {
			contact, err := report.ReadContact(tx, cluster)
			if !contact.Lost() {
				why := strings.TrimSuffix(printed.Printable(v.Summary, 300), ".")
				err = errors.Join(err, problemstore.SeeUnreadable(tx, cluster, why, began))
			}
			return errors.Join(err, report.RecordFailure(tx, noRun, cluster, op.Name, began))
		})
	}

	v.Data.Roles.At = began
	p.Checked(ctx, cluster, v.Data, seen.Unreached())
	return v, p.RecordReading(ctx, noRun, c, v.Data, seen)
}

// RecordReading records for monitoring what a run has read of a cluster in passing: the data in d, and the restarts in kato's
// history.
func (p *Planner) RecordReading(ctx context.Context, run string, c model.Cluster, d model.Data, seen model.Results) error {
	if d.Roles == nil && d.OS == nil && d.Patches == nil && d.PackageInventory == nil && d.Maintenance == "" && len(c.History.OldCode) == 0 {
		return nil
	}
	return p.Store.Update(ctx, func(tx store.Tx) error {
		err := errors.Join(runs.RecordRestarts(tx, c, seen), runs.RecordMachines(tx, c, d), report.RecordReading(tx, run, c, d))
		if d.Maintenance != "" && len(seen) > 0 {
			err = errors.Join(err, report.RecordMode(tx, run, c.Name, d.Maintenance, seen[0].Began))
		}
		return err
	})
}

// recordHosts records the services that the checks of a plan have seen, and the plain hosts that were unhealthy or unreachable.
func (p *Planner) recordHosts(ctx context.Context, c model.Cluster, seen model.Results) error {
	if !c.IsHosts() {
		return nil
	}

	unhealthy := slices.Concat(seen.Unreached(), roll.FailedHosts(c, seen))
	services := roll.ServicesIn(seen)
	if len(unhealthy)+len(services) == 0 {
		return nil
	}

	now := time.Now().UTC().Round(0)
	return p.Store.Update(ctx, func(tx store.Tx) error {
		return errors.Join(machinestore.NoteFailedChecks(tx, c.Name, unhealthy, now), machinestore.SeeServices(tx, c.Name, services, c.Now))
	})
}

// recordNodes records which nodes a survey has found in an ALS cluster. Nearly always nothing has changed, and nothing is written.
func (p *Planner) recordNodes(ctx context.Context, c model.Cluster) error {
	core := machine.Name{Cluster: c.Name, Node: model.Core}
	found := machine.NodeReading{Names: c.NodeNames(), Core: c.CoreIP()}
	var known machine.State
	err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		known, err = machinestore.Get(tx, core)
		return err
	})
	if err != nil || reflect.DeepEqual(known.Nodes, found) {
		return err
	}

	return p.Store.Update(ctx, func(tx store.Tx) error {
		return machinestore.Update(tx, core, func(s *machine.State) { s.Nodes = found })
	})
}
