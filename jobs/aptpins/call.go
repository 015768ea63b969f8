package aptpins

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// This file calls the hosts that are due, and records their answers.

var stepPin = model.StepID{Key: "os-pin", Label: "pin the held versions out"}

const (
	// callLimit leaves the time to refresh a host's package lists.
	callLimit = 2 * time.Minute
	// hostsPerCommit keeps a transaction small.
	hostsPerCommit = 20
)

// followOn makes a pass over one cluster. It decides anew once it is alone there.
func (k *Keeper) followOn(ctx context.Context, cluster string, p pass) error {
	select {
	case k.busy[cluster] <- struct{}{}:
		defer func() { <-k.busy[cluster] }()
	case <-ctx.Done():
		return nil
	}
	due, err := k.dueOn(ctx, cluster, p)
	if err != nil {
		return err
	}
	c := model.Cluster{Name: cluster, Kind: model.HostsCluster}
	var nodes []string
	for _, h := range due {
		nodes = append(nodes, h.names[0].Node)
	}
	foreign := reach.Foreign(ctx, k.prober, c, nodes)
	due = slices.DeleteFunc(due, func(h host) bool { return slices.Contains(foreign, h.names[0].Node) })
	steps, err := k.stepsFor(ctx, due)
	if err != nil {
		return err
	}
	results, err := k.prober.Probe(ctx, c, steps)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) { // The answers that came in time still count.
		ctx = context.WithoutCancel(ctx)
	}

	for first := 0; first < len(due) && err == nil; first += hostsPerCommit {
		err = k.st.Update(ctx, func(tx store.Tx) error {
			for i := first; i < min(len(due), first+hostsPerCommit); i++ {
				if err := record(tx, p, due[i], apt.Read(results[i])); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return err
}

// stepsFor returns the call of each host.
func (k *Keeper) stepsFor(ctx context.Context, due []host) (steps []model.Step, err error) {
	plans := map[string]runs.Run{}
	holds := map[string]apt.Hold{}
	for _, h := range due {
		var own []apt.Hold
		for _, version := range slices.Sorted(maps.Keys(h.holds)) {
			c := h.holds[version]
			id := c.InstalledBy()
			if _, isRead := plans[id]; !isRead {
				err = errors.Join(err, k.st.View(ctx, func(tx store.Tx) (err error) {
					plans[id], _, err = runs.Get(tx, id)
					return err
				}))
			}

			if _, isKnown := holds[id+version]; !isKnown {
				holds[id+version] = holdOf(version, *c, plans[id])
			}

			own = append(own, holds[id+version])
		}

		steps = append(steps, stepPin.Probe(h.names[0].Node, apt.PinCommand(own, h.onlyAdds)).Tolerated().WithLimit(callLimit))
	}

	return steps, err
}

// holdOf returns a held version with the one that its victim had before. r has installed or undone it, and is empty if it isn't kept.
func holdOf(version string, c machine.ClusterItem, r runs.Run) apt.Hold {
	name, bad, _ := strings.Cut(version, " ")
	bare, _, _ := strings.Cut(name, ":")
	h := apt.Hold{Name: name, Version: bad, Source: cmp.Or(c.Blame.Sources[name], bare)}
	if r.Plan == nil {
		return h
	}

	for _, p := range osupdates.UpdatesOf(r.Cluster, *r.Plan).On(c.FailedHost) {
		switch {
		case p.Name == name && p.New == bad:
			h.Old, h.Source = p.Old, cmp.Or(p.Span.Source, h.Source)
		case p.Name == name && p.Old == bad:
			h.Old = p.New
		}
	}

	return h
}

// record stores a host's answer with its entries in the audit log.
func record(tx store.Tx, p pass, h host, read apt.Output) error {
	name := h.names[0]
	before, err := machinestore.Get(tx, name)
	now, facts := before.Pinning, read.Pins
	now.Holds, now.Run = h.keys, p.ending.ID
	now.Silent = len(read.Problems) > 0
	if now.Silent {
		if len(h.keys) == 0 {
			now.Leak = machine.Leak{}
		}
		return errors.Join(err, machinestore.Update(tx, name, func(s *machine.State) { s.Pinning = now }))
	}

	now = machine.Pinning{At: time.Now().UTC().Round(0), Holds: h.keys, Run: p.ending.ID, OnlyAdded: h.onlyAdds,
		Versions: facts.Versions, Stamp: facts.Stamp, Has: facts.Has, Leak: facts.Leak}
	if now.Leak.Lasts() {
		now.Leak.Since = cmp.Or(before.Pinning.Leak.Since, now.At)
	}

	note := func(action string, versions []string) error {
		if len(versions) == 0 {
			return nil
		}
		return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: action, Cluster: name.Cluster,
			Detail: name.Node + ": " + prose.JoinAll(versions)})
	}

	return errors.Join(err,
		note("pinned", without(now.Versions, before.Pinning.Versions)),
		note("unpinned", without(prose.Unique(slices.Concat(before.Pinning.Versions, before.Pins)), now.Versions)),
		machinestore.Update(tx, name, func(s *machine.State) {
			s.Pinning = now
			s.Pins, s.PinStamp = now.Versions, now.Stamp
		}))
}

func without(list, unwanted []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(one string) bool { return slices.Contains(unwanted, one) })
}
