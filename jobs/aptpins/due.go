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

// hostsDueForPins returns the hosts of a cluster whose apt pins have to be written, each with the bad versions that it must keep out.
// A machine that several clusters list is returned only for the first of them.
func (k *Keeper) hostsDueForPins(ctx context.Context, cluster string, p pass) (due []host, err error) {
	held := p.predicted
	// No run is about to change the list of held versions, so the stored list counts.
	if held == nil {
		if held, err = k.readHeldVersions(ctx); err != nil {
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
			isDue, err := p.needsPinUpdate(tx, &h, state)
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

// hostsOf returns the plain hosts whose apt pins are managed through a cluster. If several clusters of plain hosts list one machine,
// only the first of them gets it, so that its pins are written once.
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

// runsCovering returns the IDs of the runs that found a bad update whose versions are also held back on a given cluster.
func (k *Keeper) runsCovering(ctx context.Context, cluster string, held cases) (ids []string) {
	for _, update := range k.planner.SuspectsAmong(ctx, cluster, held) {
		ids = append(ids, update.Run)
	}
	return ids
}

// addHolds fills h.holds with the bad package versions that apt must keep out of a host, and h.keys with a key for each.
// held contains the records of bad updates by cluster. covering contains, for each of the host's clusters, the runs whose bad updates
// apply there. A version in pinned already has a pin on the host, and keeps it while any cluster holds the version back.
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
				// An installed version has no pin. It needs one once it is withdrawn, which means undone or downgraded by hand.
				// The changed key causes the host's pins to be written again.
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

// needsPinUpdate reports whether alsbot has to log in to a host and write its apt pins, given the host's stored state.
// It sets h.onlyAdds if pins may be added but not removed, because a run still relies on them.
func (p pass) needsPinUpdate(tx store.Tx, h *host, state machine.State) (isDue bool, err error) {
	// h.keys identifies the bad versions that the host must keep out. p.silent contains the hosts that just failed to answer.
	hasNoPinsToManage := len(h.keys) == 0 && !mayHaveOurPins(state)
	if hasNoPinsToManage || h.isAmong(p.silent) {
		return false, nil
	}

	last := state.Pinning
	isDue = p.isOutOfDate(*h, state)
	if !isDue && !last.OnlyAdded {
		return false, nil
	}

	// A run writes pins just before it ends and stores its bad versions, and an undo writes them while it runs.
	// During that time the pins are ahead of the stored list of held versions, and must not be removed to match it.
	_, isAhead, err := p.running(tx, last.Run)
	if err != nil {
		return false, err
	}
	// predicted is nil unless the caller is itself ending a run.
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
	// The last attempt left pins on the host, or found that they don't keep a version out.
	if len(last.Versions) > 0 || last.Leak.Lasts() {
		return true
	}
	if last.Silent { // A host whose answer was lost may have written its pins.
		return true
	}

	// Pins that were only seen on the host belong to another installation, unless this one held a version there or patched the host.
	hasWorkedOnHost := len(last.Holds) > 0 || !state.Worked.IsZero() || len(state.Kept) > 0
	return len(state.Pins) > 0 && hasWorkedOnHost
}

// isOutOfDate reports whether a host's apt pins may differ from the bad versions that it must keep out, given its stored state.
// h.keys identifies those versions now, and state.Pinning is the result of the last attempt to write the pins.
func (p pass) isOutOfDate(h host, state machine.State) bool {
	last := state.Pinning
	hasNewHold := slices.ContainsFunc(h.keys, func(key string) bool { return !slices.Contains(last.Holds, key) })
	hasPinsToLift := mayHaveOurPins(state) && len(h.keys) != len(last.Holds)
	if hasNewHold || hasPinsToLift || h.isAmong(p.stale) {
		return true
	}

	// The host didn't answer, or the file of pins couldn't be written. Only the work in the background tries such hosts again.
	lastCallFailed := last.Silent || last.Leak.Unwritten
	if lastCallFailed {
		return p.retries
	}

	// A later check of the host may have seen other pins than the last attempt left.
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
