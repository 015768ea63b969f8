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
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file removes the old packages that `os patch` kept on hosts, and forgets suspect versions that no host has or is offered.

var stepExpire = model.StepID{Key: "os-expire", Label: "remove the kept packages"}

// removeExpiredPackages removes the old package files and images that hosts keep for an undo, once they are older than os.undo_within.
// They stay while an update of their run is suspected of breaking a host. A host that doesn't answer is asked again next time.
func (hk *Housekeeper) removeExpiredPackages(ctx context.Context, now time.Time) error {
	isSuspect, err := hk.currentSuspects(ctx, now)
	if err != nil {
		return err
	}

	for _, c := range hk.cfg.Clusters {
		if !c.IsHosts() {
			continue
		}
		if err := hk.expireClusterPackages(ctx, c, now, isSuspect); err != nil {
			return err
		}
	}
	return nil
}

// currentSuspects returns the suspect package versions, with which a host failed, that some host still has or is offered by apt.
// It also stops holding back the other suspect versions, once they are old.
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

// expireClusterPackages deletes from a cluster's hosts the old package files that were kept for an undo and are no longer needed.
// isSuspect contains the versions that are suspected of breaking a host, whose undo must remain possible.
func (hk *Housekeeper) expireClusterPackages(ctx context.Context, c config.Cluster, now time.Time, isSuspect map[string]bool) error {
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
		steps = append(steps, expiryOf(host, sets)...)
	}

	// The removals that succeeded are recorded in spite of an error.
	results, probeErr := hk.prober.Probe(ctx, model.Cluster{Name: c.Name, Kind: model.HostsCluster}, steps)
	recordErr := hk.st.Update(ctx, func(tx store.Tx) error {
		for _, result := range results {
			isRemoved := func(set machine.KeptSet) bool {
				return slices.Contains(expired[result.Node], set) && hasRemoved(result, set)
			}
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

// expiryOf returns the steps that remove some sets of old packages and images from a host.
func expiryOf(host string, sets []machine.KeptSet) (steps []model.Step) {
	var packageSets, runsWithImages []string
	for _, set := range sets {
		if set.IsOfImages {
			runsWithImages = append(runsWithImages, set.Run)
		} else {
			packageSets = append(packageSets, set.Name)
		}
	}

	if len(packageSets) > 0 {
		steps = append(steps, stepExpire.Probe(host, apt.ExpireCommand(packageSets)).Tolerated())
	}
	if len(runsWithImages) > 0 {
		steps = append(steps, stacks.ExpireProbe(host, runsWithImages))
	}
	return steps
}

// hasRemoved reports whether the result of one of those steps shows that a set is gone.
func hasRemoved(result model.Result, set machine.KeptSet) bool {
	if set.IsOfImages {
		return stacks.HasExpired(result, set.Run)
	}
	return result.Key == stepExpire.Key && result.OK()
}

// expiredSets returns, by host, the sets of old package files that patches kept for an undo and that may be deleted. They are older than
// the cluster's os.undo_within, and no undo needs them. isSuspect contains the versions that are suspected of breaking a host.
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
			mayBeRepair := set.IsOfImages && state.Left.IsOut()
			if now.Sub(set.At) <= c.OS.UndoWithin || mayBeRepair {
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

// needsNoUndo reports whether the old package files that a patch kept on a host of c may be deleted. Three things must be true.
// The time os.undo_within is over also for the cluster on which the patch was requested. None of the versions that the patch installed is
// suspected of breaking a host. No run holds the queue of c, because it might use the files.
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
