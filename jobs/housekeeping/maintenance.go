package housekeeping

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/notify/alert"
	"alsbot/internal/ops"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

const (
	// mayStay is how long maintenance mode may stay on after a run turned it on, before it counts as forgotten. The run's own
	// report has already said how to turn it off.
	mayStay      = time.Hour
	lookBack     = 1000 // This many changes are searched for the run that turned the mode on.
	probesAtOnce = 8    // This many clusters or nodes are probed at the same time.
)

// seenOff holds when the watch last saw maintenance mode off. A run that turned it on before that time isn't the cause any more.
var seenOff = store.Bucket[time.Time]{Name: clusterkeys.MaintenanceOff} // The key is the cluster's name.

// watchMaintenance checks whether maintenance mode is on although no run needs it. If the mode can't be read, it becomes unknown,
// and no alert is posted.
func (hk *Housekeeper) watchMaintenance(ctx context.Context) error {
	const noRun = "" // A periodic check belongs to no run.
	errs := make([]error, len(hk.cfg.Clusters))
	g := errgroup.Group{}
	g.SetLimit(probesAtOnce)

	for i, c := range hk.cfg.Clusters {
		if c.IsHosts() { // Plain hosts have no maintenance mode.
			continue
		}

		g.Go(func() error {
			began := time.Now()
			mode, needed := hk.maintenance(ctx, c)
			if ctx.Err() != nil {
				return nil
			}

			errs[i] = hk.st.Update(ctx, func(tx store.Tx) error {
				if mode == "" {
					return report.RecordFailure(tx, noRun, c.Name, readMaintenance, began.UTC().Round(0))
				}
				if err := report.RecordMode(tx, noRun, c.Name, mode, began.UTC().Round(0)); err != nil || mode == "on" && needed {
					return err
				}
				if err := noteMaintenance(tx, c, mode == "on", began); err != nil {
					return err
				}
				return hk.follow(tx, c, alert.Pass{})
			})

			return nil
		})
	}

	return errors.Join(append(errs, g.Wait())...)
}

const readMaintenance = "maintenance status"

// maintenance reads a cluster's maintenance mode: "on", "off", or "" if it can't be read. needed is true
// while kato does something for which somebody may have turned the mode on.
func (hk *Housekeeper) maintenance(ctx context.Context, c config.Cluster) (mode string, needed bool) {
	req := model.Request{Operation: readMaintenance, Cluster: c.Name}
	op, ok := ops.Operations.Find(req.Operation)
	if !ok {
		return "", false
	}

	cluster := model.Cluster{Name: c.Name, Kato: c.Kato}
	plan, err := op.Plan(req, cluster, nil)
	if err != nil {
		return "", false
	}

	seen, err := hk.prober.Probe(ctx, cluster, append(plan.Steps, precheck.NoneNeedsMaintenance.Probes(cluster)...))
	if err != nil {
		hk.log.Debug("looking at maintenance mode", "cluster", c.Name, "error", err)
		return "", false
	}

	v := op.Judge(req, cluster, plan, seen)
	if v.Outcome != model.Succeeded {
		return "", false
	}

	_, needed = precheck.NoneNeedsMaintenance.Finding(cluster, seen)
	return v.Data.Maintenance, needed
}

// noteMaintenance records the maintenance mode that a probe has found. began is the start of the probe.
func noteMaintenance(tx store.Tx, c config.Cluster, on bool, began time.Time) error {
	found := problemstore.Finding{Since: began.UTC().Round(0)}
	if !on {
		if err := seenOff.Put(tx, c.Name, began.UTC().Round(0)); err != nil {
			return err
		}
		return problemstore.NoteFinding(tx, c.Name, problemstore.MaintenanceLeft, found) // Without a text, it has ended.
	}

	who, since, held, err := turnedOn(tx, c.Name, began)
	if err != nil || held || (who != nil && began.Sub(since) < mayStay) {
		return err
	}

	by := "no alsbot run turned it on"
	if who != nil {
		by = fmt.Sprintf("run %s (`%s`, requested by %s) turned it on at %s", who.ID, who.Text, who.By.Name(),
			since.UTC().Format("2006-01-02 15:04 MST"))
	}
	found.Text = "maintenance mode is on, but no run needs it: " + by + ". No one can deploy or change anything"
	found.Next = model.Typed("maintenance off @" + c.Name)

	if who != nil && who.State == runs.Lost {
		// A lost run keeps this record until alsbot has cleaned its nodes. Until then, its command may still be running.
		_, mayRun, err := remoteFilesOf.Get(tx, who.ID)
		if err != nil {
			return err
		}
		if mayRun {
			found.Text = "maintenance mode is on: " + by +
				", and that run, whose outcome is unknown, may still need it. No one can deploy or change anything"
			found.Next = model.Typed("run " + who.ID)
		}
	}
	return problemstore.NoteFinding(tx, c.Name, problemstore.MaintenanceLeft, found)
}

// turnedOn returns the run that turned maintenance mode on, or nil, and when it did so. held is true if a run that may need the
// mode is running, or has run since the probe began.
func turnedOn(tx store.Tx, cluster string, began time.Time) (who *runs.Run, since time.Time, held bool, err error) {
	off, _, bad := seenOff.Get(tx, cluster)
	n := 0
	// Runs come in the order of their requests, and an earlier request may have started later. The first match therefore doesn't
	// end the scan.
	err = runs.Latest(tx, cluster, func(r runs.Run) bool {
		if r.Verdict != nil && r.Verdict.Data.Maintenance == "off" && r.Ended.After(off) {
			off = r.Ended
		}
		if r.Effect == model.Read {
			return true
		}

		n++
		held = held || r.State == runs.Running || r.Ended.After(began)
		if on, at := switched(r); at.After(since) {
			since = at
			who = nil
			if on {
				who = &r
			}
		}

		return n < lookBack && !held
	})

	if since.Before(off) {
		who = nil
	}
	return who, since, held, errors.Join(err, bad)
}

// switched returns a run's last switch of maintenance mode and its time, which is zero if there was none. A switch to off doesn't
// count if the mode was still on afterwards.
func switched(r runs.Run) (on bool, at time.Time) {
	for _, s := range r.Steps {
		to, ok := probe.SetsMaintenance(s.Step)
		if !to && r.Verdict != nil && r.Verdict.Data.Maintenance == "on" {
			continue
		}
		if ok && s.Exit != nil && *s.Exit == 0 {
			on, at = to, s.Ended
		}
	}
	return on, at
}
