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

// This file removes the old packages that `os patch` has kept on hosts, and forgets suspect versions that have left the world.

var stepExpire = model.StepID{Key: "os-expire", Label: "remove the kept packages"}

// expireKept removes the sets that are older than os.undo_within, unless an update of their run is suspect.
// A host that doesn't answer is asked again next time.
func (hk *Housekeeper) expireKept(ctx context.Context, now time.Time) error {
	suspect, err := hk.currentSuspects(ctx, now)
	for _, c := range hk.cfg.Clusters {
		if err == nil && c.IsHosts() {
			err = hk.expireOn(ctx, c, now, suspect)
		}
	}
	return err
}

// currentSuspects returns the suspect versions that some host has or is offered. It releases the others when they are old.
func (hk *Housekeeper) currentSuspects(ctx context.Context, now time.Time) (current map[string]bool, err error) {
	current = map[string]bool{}
	var all map[string][]machine.ClusterItem
	err = hk.st.View(ctx, func(tx store.Tx) (err error) {
		all, err = machinestore.Suspects(tx)
		for cluster, items := range all {
			items, unread := machinestore.Current(tx, cluster, items)
			err = errors.Join(err, unread)
			for _, item := range items {
				for _, version := range item.Subjects {
					current[version] = true
				}
			}
		}

		return err
	})
	if err != nil || len(all) == 0 {
		return current, err
	}

	return current, hk.st.Update(ctx, func(tx store.Tx) error {
		return machinestore.ApplyEverywhere(tx, failedhost.Aged{At: now, Current: current})
	})
}

func (hk *Housekeeper) expireOn(ctx context.Context, c config.Cluster, now time.Time, suspect map[string]bool) error {
	due := map[string][]machine.KeptSet{}
	err := hk.st.View(ctx, func(tx store.Tx) error {
		states, err := machinestore.States(tx, c.Name)
		isOver := map[string]bool{}
		for host, s := range states {
			for _, set := range s.Kept {
				if now.Sub(set.At) <= c.OS.UndoWithin {
					continue
				}

				if _, known := isOver[set.Run]; !known {
					var unread error
					isOver[set.Run], unread = hk.needsNoUndo(tx, c, set, now, suspect)
					err = errors.Join(err, unread)
				}

				if isOver[set.Run] {
					due[host] = append(due[host], set)
				}
			}
		}

		return err
	})
	if err != nil || len(due) == 0 {
		return err
	}

	var steps []model.Step
	for host, sets := range due {
		var names []string
		for _, set := range sets {
			names = append(names, set.Name)
		}
		steps = append(steps, stepExpire.Probe(host, apt.ExpireCommand(names)).Tolerated())
	}

	results, err := hk.prober.Probe(ctx, model.Cluster{Name: c.Name, Kind: model.HostsCluster}, steps)
	return errors.Join(err, hk.st.Update(ctx, func(tx store.Tx) (err error) {
		for _, r := range results {
			isRemoved := func(set machine.KeptSet) bool { return r.OK() && slices.Contains(due[r.Node], set) }
			err = errors.Join(err, machinestore.Update(tx, machine.Name{Cluster: c.Name, Node: r.Node}, func(s *machine.State) {
				s.Kept = slices.DeleteFunc(slices.Clone(s.Kept), isRemoved)
			}))
		}
		return err
	}))
}

// needsNoUndo reports whether a set may go: the time of its run's own cluster is over too, none of the run's versions is suspect,
// and no change is under way that might use it.
func (hk *Housekeeper) needsNoUndo(tx store.Tx, c config.Cluster, set machine.KeptSet, now time.Time, suspect map[string]bool) (bool, error) {
	r, _, err := runs.Get(tx, set.Run)
	holder, unread := runs.Holder(tx, c.Name, "")
	own, _ := hk.cfg.Cluster(r.Request.Cluster)
	isSuspect := r.Plan != nil && slices.ContainsFunc(ops.SoftwareOf(*r.Plan), func(one model.Software) bool { return suspect[one.String()] })
	return now.Sub(set.At) > own.OS.UndoWithin && !isSuspect && holder == "", errors.Join(err, unread)
}
