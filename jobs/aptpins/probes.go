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
	// callLimit leaves enough time to refresh a host's package lists.
	callLimit = 2 * time.Minute
	// hostsPerCommit keeps a transaction small.
	hostsPerCommit = 20
)

// updateClusterPins writes the apt pins on those hosts of one cluster where they are out of date, and stores the hosts' answers.
// It waits until no other call works on the cluster. It then selects the hosts again, because that other call may have done the work.
func (k *Keeper) updateClusterPins(ctx context.Context, cluster string, p pass) error {
	select {
	case k.busy[cluster] <- struct{}{}:
		defer func() { <-k.busy[cluster] }()
	case <-ctx.Done():
		return nil
	}

	due, err := k.hostsDueForPins(ctx, cluster, p)
	if err != nil {
		return err
	}

	c := model.Cluster{Name: cluster, Kind: model.HostsCluster}
	due = k.dropForeignHosts(ctx, c, due)
	steps, err := k.pinSteps(ctx, due)
	if err != nil {
		return err
	}

	results, err := k.prober.Probe(ctx, c, steps)
	if err != nil {
		return err
	}

	if errors.Is(ctx.Err(), context.DeadlineExceeded) { // The answers that came in time still count.
		ctx = context.WithoutCancel(ctx)
	}
	return k.recordAnswers(ctx, p, due, results)
}

// dropForeignHosts removes the hosts that belong to another installation of alsbot. It changes its argument.
func (k *Keeper) dropForeignHosts(ctx context.Context, c model.Cluster, hosts []host) []host {
	var nodes []string
	for _, h := range hosts {
		nodes = append(nodes, h.names[0].Node)
	}

	foreign := reach.Foreign(ctx, k.prober, c, nodes)
	return slices.DeleteFunc(hosts, func(h host) bool { return slices.Contains(foreign, h.names[0].Node) })
}

// recordAnswers stores what the hosts answered to the command that writes their apt pins, a few hosts in each transaction.
// results[i] is the answer of hosts[i].
func (k *Keeper) recordAnswers(ctx context.Context, p pass, hosts []host, results model.Results) error {
	for first := 0; first < len(hosts); first += hostsPerCommit {
		end := min(len(hosts), first+hostsPerCommit)
		err := k.st.Update(ctx, func(tx store.Tx) error {
			for i := first; i < end; i++ {
				if err := recordAnswer(tx, p, hosts[i], apt.Read(results[i])); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// pinSteps returns for each host, in the same order, the step that writes its apt pins. A pin keeps a bad package version out.
func (k *Keeper) pinSteps(ctx context.Context, due []host) (steps []model.Step, err error) {
	// A hold describes one bad version. Many hosts have the same holds, so each run is read once, and each hold is made once.
	runsByID := map[string]runs.Run{}
	holdsByKey := map[string]apt.Hold{}

	for _, h := range due {
		var holds []apt.Hold
		for _, version := range slices.Sorted(maps.Keys(h.holds)) {
			item := h.holds[version]
			runID := item.InstalledBy()
			if _, isRead := runsByID[runID]; !isRead {
				if runsByID[runID], err = k.readRun(ctx, runID); err != nil {
					return nil, err
				}
			}

			key := runID + version
			if _, isKnown := holdsByKey[key]; !isKnown {
				holdsByKey[key] = holdOf(version, *item, runsByID[runID])
			}
			holds = append(holds, holdsByKey[key])
		}

		command := apt.PinCommand(holds, h.onlyAdds)
		steps = append(steps, stepPin.Probe(h.names[0].Node, command).Tolerated().WithLimit(callLimit))
	}

	return steps, nil
}

// readRun returns the run with an ID, or an empty run if the store no longer contains it.
func (k *Keeper) readRun(ctx context.Context, id string) (r runs.Run, err error) {
	err = k.st.View(ctx, func(tx store.Tx) (err error) {
		r, _, err = runs.Get(tx, id)
		return err
	})
	return r, err
}

// holdOf returns what an apt pin needs to know about a bad version, which is written "NAME VERSION". That includes the good version that
// the failed host had before. item is the record of that host's failure, and r is the run that installed or undid the version.
// If r is empty, because it is no longer stored, the result lacks the good version.
func holdOf(version string, item machine.ClusterItem, r runs.Run) apt.Hold {
	name, badVersion, _ := strings.Cut(version, " ")
	nameWithoutArch, _, _ := strings.Cut(name, ":")
	hold := apt.Hold{Name: name, Version: badVersion, Source: cmp.Or(item.Blame.Sources[name], nameWithoutArch)}
	if r.Plan == nil {
		return hold
	}

	for _, update := range osupdates.UpdatesOf(r.Cluster, *r.Plan).On(item.FailedHost) {
		if update.Name != name {
			continue
		}

		switch badVersion {
		case update.New: // The run installed the bad version.
			hold.Old = update.Old
			hold.Source = cmp.Or(update.Span.Source, hold.Source)
		case update.Old: // The run undid it.
			hold.Old = update.New
		}
	}

	return hold
}

// recordAnswer stores a host's answer to the step that writes its apt pins, and audits the pins that were added or lifted.
// It also records since when the host has a leak, which means that apt would install a bad version in spite of the pins.
func recordAnswer(tx store.Tx, p pass, h host, answer apt.Output) error {
	name := h.names[0]
	before, err := machinestore.Get(tx, name)
	if err != nil {
		return err
	}

	if len(answer.Problems) > 0 { // Without a usable answer, the record keeps the pins of the attempt before.
		pinning := before.Pinning
		pinning.Holds = h.keys
		pinning.Run = p.ending.ID
		pinning.Silent = true
		if len(h.keys) == 0 { // No version is held back on this host, so no pin can fail.
			pinning.Leak = machine.Leak{}
		}
		return machinestore.Update(tx, name, func(s *machine.State) { s.Pinning = pinning })
	}

	pins := answer.Pins
	pinning := machine.Pinning{At: time.Now().UTC().Round(0), Holds: h.keys, Run: p.ending.ID, OnlyAdded: h.onlyAdds,
		Versions: pins.Versions, Stamp: pins.Stamp, Has: pins.Has, Leak: pins.Leak}
	if pinning.Leak.Lasts() {
		pinning.Leak.Since = cmp.Or(before.Pinning.Leak.Since, pinning.At)
	}

	if err := auditPins(tx, name, "pinned", without(pinning.Versions, before.Pinning.Versions)); err != nil {
		return err
	}
	pinnedBefore := prose.Unique(slices.Concat(before.Pinning.Versions, before.Pins))
	if err := auditPins(tx, name, "unpinned", without(pinnedBefore, pinning.Versions)); err != nil {
		return err
	}

	return machinestore.Update(tx, name, func(s *machine.State) {
		s.Pinning = pinning
		s.Pins, s.PinStamp = pinning.Versions, pinning.Stamp
	})
}

// auditPins writes to the audit log that versions were pinned or unpinned on a host, unless there are no versions.
func auditPins(tx store.Tx, name machine.Name, action string, versions []string) error {
	if len(versions) == 0 {
		return nil
	}
	return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: action, Cluster: name.Cluster,
		Detail: name.Node + ": " + prose.JoinAll(versions)})
}

// without returns the versions that aren't among the unwanted versions.
func without(versions, unwanted []string) (rest []string) {
	for _, version := range versions {
		if !slices.Contains(unwanted, version) {
			rest = append(rest, version)
		}
	}
	return rest
}
