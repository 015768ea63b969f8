package aptpins

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file decides which hosts a pass calls, and with which holds.

// cases has the items about suspect updates, by cluster.
type cases = map[string][]machine.ClusterItem

// pass is one occasion to follow the list.
type pass struct {
	// only has the clusters to work on, and is nil for all.
	only []string
	// retries is true if the hosts that were silent are called again.
	retries bool
	// ending is the run that is about to end, if any, and foreseen is the list as that will leave it.
	ending    runs.Run
	predicted cases
	// stale has the hosts that are called although their holds are the same, and silent those that would only cost time.
	stale, silent map[machine.Name]bool
}

// host is a machine that is due. Of its names as a plain host, the first is the one that alsbot logs in to.
type host struct {
	names []machine.Name
	// holds has the case of each held version, and keys is what machine.Pinning keeps of them.
	holds    map[string]*machine.ClusterItem
	keys     []string
	onlyAdds bool
}

func (h host) isAmong(set map[machine.Name]bool) bool {
	return slices.ContainsFunc(h.names, func(name machine.Name) bool { return set[name] })
}

// dueOn returns the machines to call among those that have their first name in a cluster.
func (k *Keeper) dueOn(ctx context.Context, cluster string, p pass) (due []host, err error) {
	all := p.predicted
	if all == nil {
		if all, err = k.held(ctx); err != nil {
			return nil, err
		}
	}

	var hosts []host
	covering := map[string][]string{}
	for _, listed := range k.cfg.Machines().Of(cluster) {
		names := k.cfg.Machines().Names(listed.ID)
		isALS := func(name machine.Name) bool { return k.busy[name.Cluster] == nil }
		first := slices.IndexFunc(names, func(name machine.Name) bool { return !isALS(name) })
		if first < 0 || names[first] != (machine.Name{Cluster: cluster, Node: listed.Node}) {
			continue
		}

		h := host{names: slices.DeleteFunc(slices.Clone(names), isALS)}
		hosts = append(hosts, h)
		for _, name := range h.names {
			if _, isKnown := covering[name.Cluster]; !isKnown {
				covering[name.Cluster] = k.runsCovering(ctx, name.Cluster, all)
			}
		}
	}

	err = k.st.View(ctx, func(tx store.Tx) error {
		due = nil
		for _, h := range hosts {
			s, err := machinestore.Get(tx, h.names[0])
			if err != nil {
				return err
			}

			h.addHolds(all, covering, s.Pins)
			isDue, err := p.decide(tx, &h, s)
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

// runsCovering returns the runs whose cases count for a cluster.
func (k *Keeper) runsCovering(ctx context.Context, cluster string, all cases) (ids []string) {
	for _, u := range k.planner.SuspectsAmong(ctx, cluster, all) {
		ids = append(ids, u.Run)
	}
	return ids
}

// addHolds gives a host the holds that cover one of its clusters. A version that is pinned there stays so while any cluster holds it.
func (h *host) addHolds(all cases, covering map[string][]string, pinned []string) {
	h.holds = map[string]*machine.ClusterItem{}
	for _, cluster := range slices.Sorted(maps.Keys(all)) {
		for i, c := range all[cluster] {
			covers := slices.ContainsFunc(h.names, func(name machine.Name) bool { return slices.Contains(covering[name.Cluster], c.Run) })
			isFailedHost := slices.Contains(h.names, machine.Name{Cluster: cluster, Node: c.FailedHost})
			for _, version := range c.Subjects {
				if !c.IsAboutPackages() || !covers && !slices.Contains(pinned, version) {
					continue
				}
				key := c.Run + " " + version
				if isFailedHost && slices.Contains(c.Blame.Withdrawn, version) { // An installed version has no pin, so it needs one now.
					key += " withdrawn"
				}
				h.keys = append(h.keys, key)
				h.holds[version] = cmp.Or(h.holds[version], &all[cluster][i])
			}
		}
	}

	slices.Sort(h.keys)
	h.keys = slices.Compact(h.keys)
}

// decide reports whether the pass calls a host, and notes whether it may lift pins there.
func (p pass) decide(tx store.Tx, h *host, s machine.State) (isDue bool, err error) {
	last := s.Pinning
	// A host whose answer was lost may have written its pins.
	mayHavePins := len(last.Versions) > 0 || last.Leak.Lasts() || last.Silent

	// Pins that a reading has only seen are another installation's, unless this one has held a version there or has patched the host.
	mayHavePins = mayHavePins || len(s.Pins) > 0 && (len(last.Holds) > 0 || !s.Worked.IsZero() || len(s.Kept) > 0)
	if len(h.keys) == 0 && !mayHavePins || h.isAmong(p.silent) {
		return false, nil
	}

	isNew := slices.ContainsFunc(h.keys, func(key string) bool { return !slices.Contains(last.Holds, key) })
	isDue = isNew || mayHavePins && len(h.keys) != len(last.Holds) || h.isAmong(p.stale)
	if last.Silent || last.Leak.Unwritten {
		isDue = isDue || p.retries
	} else {
		isDue = isDue || s.PinStamp != last.Stamp || !slices.Equal(s.Pins, last.Versions)
	}

	if !isDue && !last.OnlyAdded {
		return false, nil
	}

	// Pins are ahead of the list while a run is about to end, and while an undo is at work.
	_, isAhead, err := p.running(tx, last.Run)
	if isAhead && p.predicted == nil {
		return false, err
	}

	h.onlyAdds = isAhead
	for _, name := range h.names {
		id, unread := runs.Holder(tx, name.Cluster, "")
		holder, isAtWork, unknown := p.running(tx, id)
		err = errors.Join(err, unread, unknown)
		h.onlyAdds = h.onlyAdds || isAtWork && osupdates.IsUndo(holder.Request)
	}

	return isDue || !h.onlyAdds && !last.Silent, err
}

// running reports whether an ID is that of a run at work, other than the one that is ending.
func (p pass) running(tx store.Tx, id string) (r runs.Run, isAtWork bool, err error) {
	if id != "" && id != p.ending.ID {
		r, _, err = runs.Head(tx, id)
	}
	return r, r.State == runs.Running, err
}
