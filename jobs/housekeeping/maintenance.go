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
	// maintenanceGrace is how long maintenance mode may stay on after a run turned it on, before it counts as forgotten. The run's own
	// report already said how to turn it off.
	maintenanceGrace   = time.Hour
	maxChangesSearched = 1000 // This many changes are searched for the run that turned the mode on.
	probesAtOnce       = 8    // This many clusters or nodes are probed at the same time.
)

// seenOff holds when the watch last saw maintenance mode off. A run that turned it on before that time isn't the cause any more.
var seenOff = store.Bucket[time.Time]{Name: clusterkeys.MaintenanceOff} // The key is the cluster's name.

// watchMaintenance checks on each ALS cluster whether maintenance mode, which blocks all deployments, is on although no run needs it.
// If the mode can't be read, it is recorded as unknown, and no alert is posted.
func (hk *Housekeeper) watchMaintenance(ctx context.Context) error {
	errs := make([]error, len(hk.cfg.Clusters)) // One cluster's failure doesn't stop the others.
	var g errgroup.Group
	g.SetLimit(probesAtOnce)

	for i, c := range hk.cfg.Clusters {
		if c.IsHosts() { // Plain hosts have no maintenance mode.
			continue
		}

		g.Go(func() error {
			errs[i] = hk.checkMaintenance(ctx, c)
			return nil
		})
	}

	_ = g.Wait() // The errors are in errs.
	return errors.Join(errs...)
}

// checkMaintenance reads and records the maintenance mode of one ALS cluster, and updates the alert about a mode that was left on.
// It leaves the alert alone while the cluster's admin tool, kato, is doing work that may need the mode.
func (hk *Housekeeper) checkMaintenance(ctx context.Context, c config.Cluster) error {
	const noRun = "" // A periodic check belongs to no run.
	began := time.Now()
	mode, needed := hk.probeMaintenance(ctx, c)
	if ctx.Err() != nil {
		return nil
	}

	return hk.st.Update(ctx, func(tx store.Tx) error {
		// The mode couldn't be read.
		if mode == "" {
			return report.RecordFailure(tx, noRun, c.Name, readMaintenance, began.UTC().Round(0))
		}
		if err := report.RecordMode(tx, noRun, c.Name, mode, began.UTC().Round(0)); err != nil {
			return err
		}

		isOn := mode == "on"
		if isOn && needed {
			return nil
		}
		if err := noteMaintenance(tx, c, isOn, began); err != nil {
			return err
		}
		return hk.updateAlerts(tx, c, alert.Pass{})
	})
}

// readMaintenance is the operation that reads the maintenance mode.
const readMaintenance = "maintenance status"

// probeMaintenance reads a cluster's maintenance mode: "on", "off", or "" if it can't be read. needed is true
// while kato does something for which somebody may have turned the mode on.
func (hk *Housekeeper) probeMaintenance(ctx context.Context, c config.Cluster) (mode string, needed bool) {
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

	results, err := hk.prober.Probe(ctx, cluster, append(plan.Steps, precheck.NoneNeedsMaintenance.Probes(cluster)...))
	if err != nil {
		hk.log.Debug("looking at maintenance mode", "cluster", c.Name, "error", err)
		return "", false
	}

	verdict := op.Judge(req, cluster, plan, results)
	if verdict.Outcome != model.Succeeded {
		return "", false
	}

	_, needed = precheck.NoneNeedsMaintenance.Finding(cluster, results)
	return verdict.Data.Maintenance, needed
}

// noteMaintenance records the problem that an ALS cluster's maintenance mode was left on, or ends that problem if the mode is off.
// It is no problem while a change may need the mode, or within maintenanceGrace after a run turned it on.
// began is when the check of the mode began.
func noteMaintenance(tx store.Tx, c config.Cluster, isOn bool, began time.Time) error {
	finding := problemstore.Finding{Since: began.UTC().Round(0)}
	if !isOn {
		if err := seenOff.Put(tx, c.Name, began.UTC().Round(0)); err != nil {
			return err
		}
		return problemstore.NoteFinding(tx, c.Name, problemstore.MaintenanceLeft, finding) // A finding without a text ends the problem.
	}

	switcher, since, mayBeNeeded, err := whoTurnedOn(tx, c.Name, began)
	if err != nil {
		return err
	}

	isRecent := switcher != nil && began.Sub(since) < maintenanceGrace
	if mayBeNeeded || isRecent {
		return nil
	}

	origin := "no alsbot run turned it on"
	if switcher != nil {
		origin = fmt.Sprintf("run %s (`%s`, requested by %s) turned it on at %s", switcher.ID, switcher.Text, switcher.By.Name(),
			since.UTC().Format("2006-01-02 15:04 MST"))
	}
	finding.Text = "maintenance mode is on, but no run needs it: " + origin + ". No one can deploy or change anything"
	finding.Next = model.Typed("maintenance off @" + c.Name)

	if switcher != nil && switcher.State == runs.Lost {
		// A lost run keeps this record until alsbot has cleaned its nodes. Until then, its command may still be running.
		_, mayRun, err := remoteFilesOf.Get(tx, switcher.ID)
		if err != nil {
			return err
		}
		if mayRun {
			finding.Text = "maintenance mode is on: " + origin +
				", and that run, whose outcome is unknown, may still need it. No one can deploy or change anything"
			finding.Next = model.Typed("run " + switcher.ID)
		}
	}

	return problemstore.NoteFinding(tx, c.Name, problemstore.MaintenanceLeft, finding)
}

// whoTurnedOn returns the run that turned a cluster's maintenance mode on, or nil, and when it did so. began is when the current check of
// the mode began. mayBeNeeded is true if a change is running or ended after began, because any change may need the mode.
func whoTurnedOn(tx store.Tx, cluster string, began time.Time) (switcher *runs.Run, since time.Time, mayBeNeeded bool, err error) {
	lastOff, _, err := seenOff.Get(tx, cluster)
	if err != nil {
		return nil, time.Time{}, false, err
	}

	// Runs come in the order of their requests, and an earlier request may have started later. The first match therefore doesn't
	// end the scan.
	searched := 0
	err = runs.Latest(tx, cluster, func(r runs.Run) bool {
		sawModeOff := r.Verdict != nil && r.Verdict.Data.Maintenance == "off"
		if sawModeOff && r.Ended.After(lastOff) {
			lastOff = r.Ended
		}
		if r.Effect == model.Read {
			return true
		}

		if r.State == runs.Running || r.Ended.After(began) {
			mayBeNeeded = true
		}
		if turnedOn, at := lastSwitch(r); at.After(since) {
			since = at
			switcher = nil
			if turnedOn {
				switcher = &r
			}
		}

		searched++
		return searched < maxChangesSearched && !mayBeNeeded
	})
	if err != nil {
		return nil, time.Time{}, false, err
	}

	if since.Before(lastOff) { // The mode was off after that run, so something else turned it on again.
		switcher = nil
	}
	return switcher, since, mayBeNeeded, nil
}

// lastSwitch returns a run's last successful switch of maintenance mode and its time, which is zero if there was none. A switch to off
// doesn't count if the mode was still on afterwards.
func lastSwitch(r runs.Run) (turnedOn bool, at time.Time) {
	isOnAfterRun := r.Verdict != nil && r.Verdict.Data.Maintenance == "on"
	for _, s := range r.Steps {
		turnsOn, isSwitch := probe.SetsMaintenance(s.Step)
		succeeded := s.Exit != nil && *s.Exit == 0
		if !isSwitch || !succeeded {
			continue
		}
		if turnsOn || !isOnAfterRun {
			turnedOn, at = turnsOn, s.Ended
		}
	}
	return turnedOn, at
}
