package planner

import (
	"context"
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

// CheckRoles reads a cluster's health as `status` does, and records whether the cluster answered and which of its roles run. It creates
// no run and no audit entry. A cluster that can't be read gives a failed verdict. An error comes from the store or from ctx.
func (p *Planner) CheckRoles(ctx context.Context, cluster string) (model.Verdict, error) {
	began := time.Now().UTC().Round(0)
	r := runs.Run{Asked: began, Request: model.Request{Operation: "status", Cluster: cluster}, Effect: model.Read}
	op, err := p.operationOf(r)
	if err != nil {
		return model.Verdict{}, err
	}
	if err := p.ReviewSuspects(ctx, r); err != nil {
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

	verdict := model.Verdict{Outcome: model.Failed}
	if err != nil {
		verdict.Summary, verdict.Next = reach.Explain(err)
	} else {
		verdict = op.Judge(r.Request, c, plan, seen) // verdicts.Conclude would also judge, but drop the table of a large cluster.
	}

	const noRun = ""
	// Without roles, the cluster couldn't be read.
	if verdict.Data.Roles == nil {
		return verdict, p.Store.Update(ctx, func(tx store.Tx) error {
			contact, err := report.ReadContact(tx, cluster)
			if err != nil {
				return err
			}

			if !contact.Lost() { // A lost contact is reported by itself, and explains the failure.
				const maxReasonLength = 300
				why := strings.TrimSuffix(printed.Printable(verdict.Summary, maxReasonLength), ".")
				if err := problemstore.SeeUnreadable(tx, cluster, why, began); err != nil {
					return err
				}
			}

			return report.RecordFailure(tx, noRun, cluster, op.Name, began)
		})
	}

	verdict.Data.Roles.At = began
	p.Checked(ctx, cluster, verdict.Data, seen.Unreached())
	return verdict, p.RecordReading(ctx, noRun, c, verdict.Data, seen)
}

// RecordReading records for monitoring what a run happened to read of a cluster: the data in d, and the restarts in kato's history.
// run is the ID of that run, or "" for a read without a run.
func (p *Planner) RecordReading(ctx context.Context, run string, c model.Cluster, d model.Data, seen model.Results) error {
	hasSoftware := d.OS != nil || d.Patches != nil || d.PackageInventory != nil || d.Images != nil
	hasState := d.Roles != nil || d.Maintenance != ""
	// OldCode lists the ALS roles that weren't restarted after a patch.
	awaitsRestarts := len(c.History.OldCode) > 0
	if !hasSoftware && !hasState && !awaitsRestarts {
		return nil
	}

	return p.Store.Update(ctx, func(tx store.Tx) error {
		if err := runs.RecordRestarts(tx, c, seen); err != nil {
			return err
		}
		if err := runs.RecordMachines(tx, c, d); err != nil {
			return err
		}
		if err := report.RecordReading(tx, run, c, d); err != nil {
			return err
		}
		if d.Images != nil {
			if err := runs.RecordImages(tx, c.Name, d.Images.Hosts); err != nil {
				return err
			}
		}

		// Maintenance is empty if the run didn't read whether ALS is in maintenance mode.
		if d.Maintenance == "" || len(seen) == 0 {
			return nil
		}
		return report.RecordMode(tx, run, c.Name, d.Maintenance, seen[0].Began)
	})
}

// recordHosts records the services that the checks of a plan found, and the plain hosts that were unhealthy or unreachable.
func (p *Planner) recordHosts(ctx context.Context, c model.Cluster, seen model.Results) error {
	if !c.IsHosts() {
		return nil
	}

	unhealthy := slices.Concat(seen.Unreached(), roll.FailedHosts(c, seen))
	services := roll.ServicesIn(seen)
	if len(unhealthy) == 0 && len(services) == 0 {
		return nil
	}

	now := time.Now().UTC().Round(0)
	return p.Store.Update(ctx, func(tx store.Tx) error {
		if err := machinestore.NoteFailedChecks(tx, c.Name, unhealthy, now); err != nil {
			return err
		}
		return machinestore.SeeServices(tx, c.Name, services, c.Now)
	})
}

// recordNodes records which nodes an ALS cluster has just listed, in the record of its core node. It writes only if they have changed.
func (p *Planner) recordNodes(ctx context.Context, c model.Cluster) error {
	core := machine.Name{Cluster: c.Name, Node: model.Core}
	current := machine.NodeReading{Names: c.NodeNames(), Core: c.CoreIP()}

	var stored machine.State
	err := p.Store.View(ctx, func(tx store.Tx) (err error) {
		stored, err = machinestore.Get(tx, core)
		return err
	})
	if err != nil || reflect.DeepEqual(stored.Nodes, current) {
		return err
	}

	return p.Store.Update(ctx, func(tx store.Tx) error {
		return machinestore.Update(tx, core, func(s *machine.State) { s.Nodes = current })
	})
}
