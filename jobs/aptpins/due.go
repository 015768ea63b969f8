package aptpins

import (
	"context"
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file decides which hosts a pass calls, and with which holds.

// cases contains the items about suspect updates, by cluster. It is the list of held versions.
type cases = map[string][]machine.ClusterItem

// pass is one attempt to make the pins follow the list of held versions.
type pass struct {
	// only contains the clusters to work on. If it is nil, the pass works on all clusters.
	only []string
	// retries is true if the hosts that were silent are called again.
	retries bool
	// ending is the run that is about to end, if any, and predicted is the list as the end of that run will leave it.
	ending    runs.Run
	predicted cases
	// stale contains the hosts that are called although their holds are unchanged.
	// silent contains the hosts that aren't called, because they just failed to answer and would only cost time.
	stale, silent map[machine.Name]bool
}

// host is a machine that a pass may call. names contains its names as a plain host, and alsbot logs in under the first.
type host struct {
	names []machine.Name
	// holds contains the case of each held version, and keys identifies these holds in machine.Pinning.
	holds map[string]*machine.ClusterItem
	keys  []string
	// onlyAdds is true if the call may add pins, but must not lift any.
	onlyAdds bool
}

// isAmong reports whether a set contains any of the host's names.
func (h host) isAmong(set map[machine.Name]bool) bool {
	return slices.ContainsFunc(h.names, func(name machine.Name) bool { return set[name] })
}

// dueOn returns the hosts that a pass has to call, among the machines that have their first name in a cluster.
func (k *Keeper) dueOn(ctx context.Context, cluster string, p pass) (due []host, err error) {
	held := p.predicted
	if held == nil {
		if held, err = k.readHeldCases(ctx); err != nil {
			return nil, err
		}
	}

	hosts := k.hostsOf(cluster)
	covering := map[string][]string{}
	for _, h := range hosts {
		for _, name := range h.names {
			if _, isKnown := covering[name.Cluster]; !isKnown {
				covering[name.Cluster] = k.runsCovering(ctx, name.Cluster, held)
			}
		}
	}

	err = k.st.View(ctx, func(tx store.Tx) error {
		due = nil
		for _, h := range hosts {
			state, err := machinestore.Get(tx, h.names[0])
			if err != nil {
				return err
			}

			h.addHolds(held, covering, state.Pins)
			isDue, err := p.decide(tx, &h, state)
			if err != nil {
				return err
			}

			if isDue {
				due = append(due, h)
			}
		}

		return nil
	})

	return due, err
}

// hostsOf returns the machines whose first name as a plain host is in a cluster. So a machine with several names belongs to one cluster.
func (k *Keeper) hostsOf(cluster string) (hosts []host) {
	for _, listed := range k.cfg.Machines().Of(cluster) {
		var names []machine.Name
		for _, name := range k.cfg.Machines().Names(listed.ID) {
			isPlainHost := k.busy[name.Cluster] != nil
			if isPlainHost {
				names = append(names, name)
			}
		}

		nameInCluster := machine.Name{Cluster: cluster, Node: listed.Node}
		if len(names) > 0 && names[0] == nameInCluster {
			hosts = append(hosts, host{names: names})
		}
	}

	return hosts
}

// runsCovering returns the IDs of the runs whose held versions apply to a cluster.
func (k *Keeper) runsCovering(ctx context.Context, cluster string, held cases) (ids []string) {
	for _, update := range k.planner.SuspectsAmong(ctx, cluster, held) {
		ids = append(ids, update.Run)
	}
	return ids
}

// addHolds gives a host the holds that apply to one of its clusters. covering contains the result of runsCovering for each of these
// clusters. A version that is already pinned on the host stays pinned while any cluster holds it.
func (h *host) addHolds(held cases, covering map[string][]string, pinned []string) {
	h.holds = map[string]*machine.ClusterItem{}
	for _, cluster := range slices.Sorted(maps.Keys(held)) {
		for i, item := range held[cluster] {
			if !item.IsAboutPackages() {
				continue
			}

			isCoveredName := func(name machine.Name) bool { return slices.Contains(covering[name.Cluster], item.Run) }
			coversHost := slices.ContainsFunc(h.names, isCoveredName)
			isFailedHost := slices.Contains(h.names, machine.Name{Cluster: cluster, Node: item.FailedHost})
			for _, version := range item.Subjects {
				if !coversHost && !slices.Contains(pinned, version) {
					continue
				}

				key := item.Run + " " + version
				// An installed version has no pin. Once it is withdrawn it needs one, and the new key makes the host due.
				if isFailedHost && slices.Contains(item.Blame.Withdrawn, version) {
					key += " withdrawn"
				}
				h.keys = append(h.keys, key)

				if h.holds[version] == nil {
					h.holds[version] = &held[cluster][i]
				}
			}
		}
	}

	slices.Sort(h.keys)
	h.keys = slices.Compact(h.keys)
}

// decide reports whether the pass calls a host, given the host's stored state. It sets h.onlyAdds if the call must not lift pins.
func (p pass) decide(tx store.Tx, h *host, state machine.State) (isDue bool, err error) {
	hasNoPinsToManage := len(h.keys) == 0 && !mayHaveOurPins(state)
	if hasNoPinsToManage || h.isAmong(p.silent) {
		return false, nil
	}

	last := state.Pinning
	isDue = p.isOutOfDate(*h, state)
	if !isDue && !last.OnlyAdded {
		return false, nil
	}

	// Pins are ahead of the list while a run is about to end, and while an undo is running.
	_, isAhead, err := p.running(tx, last.Run)
	if err != nil {
		return false, err
	}
	if isAhead && p.predicted == nil {
		return false, nil
	}

	isUndoing, err := p.isUndoRunning(tx, *h)
	if err != nil {
		return false, err
	}
	h.onlyAdds = isAhead || isUndoing

	// If the host isn't due, its last call only added pins. It is called again as soon as pins may be lifted.
	canLiftNow := !h.onlyAdds && !last.Silent
	return isDue || canLiftNow, nil
}

// mayHaveOurPins reports whether a host may have pins that this installation of alsbot wrote.
func mayHaveOurPins(state machine.State) bool {
	last := state.Pinning
	if len(last.Versions) > 0 || last.Leak.Lasts() {
		return true
	}
	if last.Silent { // A host whose answer was lost may have written its pins.
		return true
	}

	// Pins that a reading only saw belong to another installation, unless this one held a version there or patched the host.
	hasWorkedOnHost := len(last.Holds) > 0 || !state.Worked.IsZero() || len(state.Kept) > 0
	return len(state.Pins) > 0 && hasWorkedOnHost
}

// isOutOfDate reports whether the pins of a host may differ from its holds, given the host's stored state.
func (p pass) isOutOfDate(h host, state machine.State) bool {
	last := state.Pinning
	hasNewHold := slices.ContainsFunc(h.keys, func(key string) bool { return !slices.Contains(last.Holds, key) })
	hasPinsToLift := mayHaveOurPins(state) && len(h.keys) != len(last.Holds)
	if hasNewHold || hasPinsToLift || h.isAmong(p.stale) {
		return true
	}

	lastCallFailed := last.Silent || last.Leak.Unwritten
	if lastCallFailed {
		return p.retries
	}

	// A reading may have seen other pins than the last call left.
	return state.PinStamp != last.Stamp || !slices.Equal(state.Pins, last.Versions)
}

// isUndoRunning reports whether `os undo` is running on any of a host's clusters. The run that is about to end doesn't count.
func (p pass) isUndoRunning(tx store.Tx, h host) (isUndoing bool, err error) {
	for _, name := range h.names {
		id, err := runs.Holder(tx, name.Cluster, "")
		if err != nil {
			return false, err
		}

		holder, isRunning, err := p.running(tx, id)
		if err != nil {
			return false, err
		}
		if isRunning && osupdates.IsUndo(holder.Request) {
			isUndoing = true
		}
	}

	return isUndoing, nil
}

// running returns the run with an ID, and reports whether it is running. An empty ID and the run that is about to end count as not running.
func (p pass) running(tx store.Tx, id string) (r runs.Run, isRunning bool, err error) {
	if id == "" || id == p.ending.ID {
		return runs.Run{}, false, nil
	}

	r, _, err = runs.Head(tx, id)
	return r, r.State == runs.Running, err
}
