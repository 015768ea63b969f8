package upkeep

import (
	"context"
	"errors"
	"maps"
	"slices"

	"alsbot/internal/apt"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/text/prose"
	"alsbot/runs"
	"alsbot/store"
)

// This file makes the pins on hosts follow the list of held versions.

const liftingPins = "lifting the pins of released versions"

var stepUnpin = model.StepID{Key: "os-unpin", Label: "lift the pins of released versions"}

// liftPins lifts alsbot's pins of the versions that are no longer held. A host that doesn't answer is asked again next time.
func (u *Upkeep) liftPins(ctx context.Context) (err error) {
	for _, c := range u.cfg.Clusters {
		if c.IsHosts() {
			err = errors.Join(err, u.liftPinsOn(ctx, c.Name))
		}
	}
	return err
}

func (u *Upkeep) liftPinsOn(ctx context.Context, cluster string) error {
	var due map[string][]string
	err := u.st.View(ctx, func(tx store.Tx) (err error) {
		due, err = releasedPins(tx, cluster)
		return err
	})
	if err != nil || len(due) == 0 {
		return err
	}
	var steps []model.Step
	for _, host := range slices.Sorted(maps.Keys(due)) {
		steps = append(steps, stepUnpin.Probe(host, apt.UnpinCommand(due[host])).Tolerated())
	}
	results, err := u.prober.Probe(ctx, model.Cluster{Name: cluster, Kind: model.HostsCluster}, steps)
	return errors.Join(err, u.st.Update(ctx, func(tx store.Tx) (err error) {
		for _, r := range results {
			if !r.OK() {
				continue
			}
			entry := runs.Entry{By: runs.System, Action: "unpinned", Cluster: cluster, Detail: r.Node + ": " + prose.JoinAll(due[r.Node])}
			err = errors.Join(err, runs.Note(tx, entry), machinestore.Update(tx, machine.Name{Cluster: cluster, Node: r.Node}, func(s *machine.State) {
				s.Pins = slices.DeleteFunc(slices.Clone(s.Pins), func(version string) bool { return slices.Contains(due[r.Node], version) })
			}))
		}
		return err
	}))
}

// releasedPins returns, by host, the pinned versions that are no longer held. It returns none while a change is at work on the cluster,
// because an undo writes its pins before its versions are on the list.
func releasedPins(tx store.Tx, cluster string) (map[string][]string, error) {
	if holder, err := runs.Holder(tx, cluster, ""); holder != "" || err != nil {
		return nil, err
	}
	all, err := machinestore.Suspects(tx)
	held := map[string]bool{}
	for _, item := range slices.Concat(slices.Collect(maps.Values(all))...) {
		for _, version := range item.Subjects {
			held[version] = true
		}
	}
	states, unread := machinestore.States(tx, cluster)
	due := map[string][]string{}
	for host, s := range states {
		for _, version := range s.Pins {
			if !held[version] {
				due[host] = append(due[host], version)
			}
		}
	}
	return due, errors.Join(err, unread)
}
