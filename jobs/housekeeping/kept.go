package housekeeping

import (
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file removes the old packages that `os patch` kept on hosts, and forgets suspect versions that no host has or is offered.

var stepExpire = model.StepID{Key: "os-expire", Label: "remove the kept packages"}

// expireKept removes the kept sets of old packages that are older than os.undo_within, unless an update of their run is suspect.
// A host that doesn't answer is asked again next time.
func (hk *Housekeeper) expireKept(ctx context.Context, now time.Time) error {
	isSuspect, err := hk.currentSuspects(ctx, now)
	if err != nil {
		return err
	}

	for _, c := range hk.cfg.Clusters {
		if !c.IsHosts() {
			continue
		}
		if err := hk.expireOn(ctx, c, now, isSuspect); err != nil {
			return err
		}
	}
	return nil
}

// currentSuspects returns the set of suspect versions that some host has or is offered. It releases the others when they are old.
func (hk *Housekeeper) currentSuspects(ctx context.Context, now time.Time) (current map[string]bool, err error) {
	current = map[string]bool{}
	var itemsByCluster map[string][]machine.ClusterItem
	err = hk.st.View(ctx, func(tx store.Tx) (err error) {
		if itemsByCluster, err = machinestore.Suspects(tx); err != nil {
			return err
		}

		for cluster, items := range itemsByCluster {
			currentItems, err := machinestore.Current(tx, cluster, items)
			if err != nil {
				return err
			}
			for _, item := range currentItems {
				for _, version := range item.Subjects {
					current[version] = true
				}
			}
		}
		return nil
	})
	if err != nil || len(itemsByCluster) == 0 {
		return current, err
	}

	return current, hk.st.Update(ctx, func(tx store.Tx) error {
		return machinestore.ApplyEverywhere(tx, failedhost.Aged{At: now, Current: current})
	})
}

// expireOn removes the expired sets of old packages from the hosts of one cluster. isSuspect comes from currentSuspects.
func (hk *Housekeeper) expireOn(ctx context.Context, c config.Cluster, now time.Time, isSuspect map[string]bool) error {
	var expired map[string][]machine.KeptSet
	err := hk.st.View(ctx, func(tx store.Tx) (err error) {
		expired, err = hk.expiredSets(tx, c, now, isSuspect)
		return err
	})
	if err != nil || len(expired) == 0 {
		return err
	}

	var steps []model.Step
	for host, sets := range expired {
		var names []string
		for _, set := range sets {
			names = append(names, set.Name)
		}
		steps = append(steps, stepExpire.Probe(host, apt.ExpireCommand(names)).Tolerated())
	}

	// The removals that succeeded are recorded in spite of an error.
	results, probeErr := hk.prober.Probe(ctx, model.Cluster{Name: c.Name, Kind: model.HostsCluster}, steps)
	recordErr := hk.st.Update(ctx, func(tx store.Tx) error {
		for _, result := range results {
			isRemoved := func(set machine.KeptSet) bool { return result.OK() && slices.Contains(expired[result.Node], set) }
			err := machinestore.Update(tx, machine.Name{Cluster: c.Name, Node: result.Node}, func(state *machine.State) {
				state.Kept = slices.DeleteFunc(slices.Clone(state.Kept), isRemoved)
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
	return errors.Join(probeErr, recordErr)
}

// expiredSets returns, by host, the kept sets of a cluster that are older than its os.undo_within and that no undo needs.
func (hk *Housekeeper) expiredSets(tx store.Tx, c config.Cluster, now time.Time,
	isSuspect map[string]bool) (map[string][]machine.KeptSet, error) {
	states, err := machinestore.States(tx, c.Name)
	if err != nil {
		return nil, err
	}

	expired := map[string][]machine.KeptSet{}
	mayRemove := map[string]bool{} // The key is the ID of the run that kept the sets.
	for host, state := range states {
		for _, set := range state.Kept {
			if now.Sub(set.At) <= c.OS.UndoWithin {
				continue
			}

			if _, isDecided := mayRemove[set.Run]; !isDecided {
				if mayRemove[set.Run], err = hk.needsNoUndo(tx, c, set, now, isSuspect); err != nil {
					return nil, err
				}
			}
			if mayRemove[set.Run] {
				expired[host] = append(expired[host], set)
			}
		}
	}

	return expired, nil
}

// needsNoUndo reports whether a kept set on a host of c may be removed: os.undo_within of its run's own cluster is over too, none of the
// run's versions is suspect, and no run that might use the set is running on c.
func (hk *Housekeeper) needsNoUndo(tx store.Tx, c config.Cluster, set machine.KeptSet, now time.Time,
	isSuspect map[string]bool) (bool, error) {
	r, _, err := runs.Get(tx, set.Run)
	if err != nil {
		return false, err
	}

	const exceptNoRun = ""
	holder, err := runs.Holder(tx, c.Name, exceptNoRun)
	if err != nil {
		return false, err
	}

	clusterOfRun, _ := hk.cfg.Cluster(r.Request.Cluster)
	isTooLateForUndo := now.Sub(set.At) > clusterOfRun.OS.UndoWithin
	isSuspectVersion := func(software model.Software) bool { return isSuspect[software.String()] }
	installedSuspect := r.Plan != nil && slices.ContainsFunc(ops.SoftwareOf(*r.Plan), isSuspectVersion)
	return isTooLateForUndo && !installedSuspect && holder == "", nil
}
