package recovery

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/jobs/housekeeping/snapshots"
	"alsbot/store/installation"
)

// This file finds out which installation is the lost one. Several may share a location, and even the names of their clusters.

// lineage is an installation together with those that it has succeeded.
type lineage struct {
	installation.Identity
	files, nodes   int
	oldest, newest time.Time
}

func (r *recovery) isLost(name string) bool { return slices.Contains(r.lost, name) }

// chooseLost sets lost. It returns an error if only a person can tell.
func (r *recovery) chooseLost() error {
	all := r.lineages()
	r.lost = slices.Clone(r.own.id.Formerly)
	for _, name := range r.Installations {
		i := slices.IndexFunc(all, func(l *lineage) bool { return l.Includes(name) })
		if i < 0 && !r.own.id.Includes(name) {
			return fmt.Errorf("no location or node knows the installation %s, so nothing was changed. Run this without --installation", name)
		}
		if i >= 0 && all[i].Name == name {
			r.lost = append(r.lost, all[i].Formerly...)
		}
		r.lost = append(r.lost, name)
	}

	isOwn := func(l *lineage) bool { return l.Name == r.own.id.Name }
	// An installation that has written after this one began is no predecessor, unless it has nodes.
	var began time.Time
	if i := slices.IndexFunc(all, isOwn); i >= 0 {
		began = all[i].oldest
	}

	isEarlier := func(l *lineage) bool { return began.IsZero() || l.newest.Before(began) }
	all = slices.DeleteFunc(all, isOwn)
	holders := slices.DeleteFunc(slices.Clone(all), func(l *lineage) bool { return l.nodes == 0 })
	switch {
	case len(r.lost) > 0, len(all) == 0:
	case len(holders) == 0 && !slices.ContainsFunc(all, isEarlier):
		for _, l := range all {
			r.note(neighbour, "%s, until %s", l.Name, moment(l.newest))
		}
	case len(all) == 1:
		r.lost = append(slices.Clone(all[0].Formerly), all[0].Name)
	case len(holders) == 1 && holders[0].files > 0:
		r.lost = append(slices.Clone(holders[0].Formerly), holders[0].Name)
	default:
		return r.askWhich(all)
	}

	for _, n := range r.nodes {
		if name := n.holder.name; name != "" && name != r.own.id.Name && !r.isLost(name) {
			r.note(foreignNode, "%s belongs to %s", n.target.Name, name)
		}
	}

	return nil
}

func (r *recovery) askWhich(all []*lineage) error {
	rows := [][]string{{"INSTALLATION", "NODES", "FILES", "NEWEST FILE"}}
	for _, l := range all {
		newest := "-"
		if !l.newest.IsZero() {
			newest = moment(l.newest)
		}
		rows = append(rows, []string{l.Name, fmt.Sprint(l.nodes), fmt.Sprint(l.files), newest})
	}

	r.Table(rows)
	return fmt.Errorf("the locations and the nodes have %d installations of alsbot, so nothing was changed. "+
		"Name the lost one with --installation NAME. Repeat that flag if several are lost", len(all))
}

// lineages returns the installations that have one of the config's nodes, or have written files about its clusters.
func (r *recovery) lineages() []*lineage {
	byName := map[string]*lineage{}
	of := func(id installation.Identity) *lineage {
		if byName[id.Name] == nil {
			byName[id.Name] = &lineage{Identity: id}
		}
		if len(id.Formerly) > len(byName[id.Name].Formerly) {
			byName[id.Name].Formerly = id.Formerly
		}
		return byName[id.Name]
	}

	for _, n := range r.nodes {
		if n.holder.name != "" {
			of(installation.Identity{Name: n.holder.name}).nodes++
		}
	}

	for _, l := range r.locations {
		for _, f := range l.files {
			if id, at, ok := r.writerOf(f); ok {
				writer := of(id)
				writer.files++
				writer.oldest = slices.MinFunc([]time.Time{cmp.Or(writer.oldest, at), at}, time.Time.Compare)
				writer.newest = slices.MaxFunc([]time.Time{writer.newest, at}, time.Time.Compare)
			}
		}
	}

	names := slices.Sorted(maps.Keys(byName))
	for _, name := range names {
		for _, heir := range names {
			if l, h := byName[name], byName[heir]; l != nil && h != nil && l != h && h.Includes(name) {
				h.files += l.files
				h.nodes += l.nodes
				delete(byName, name)
			}
		}
	}

	return slices.SortedFunc(maps.Values(byName), func(a, b *lineage) int { return strings.Compare(a.Name, b.Name) })
}

// writerOf returns who has written a file, and when, if the file is about one of the config's clusters. The snapshot of an empty store
// doesn't count, because a new alsbot writes one at its first start.
func (r *recovery) writerOf(f *file) (_ installation.Identity, at time.Time, ok bool) {
	isKnown := func(name string) bool { _, known := r.Config.Cluster(name); return known }
	switch at, name, isSnapshot := snapshots.ParseName(f.name); {
	case f.record == nil:
		return installation.Identity{Name: name}, at, isSnapshot && !f.isOut
	case f.record.Snapshot != nil:
		return f.record.Identity, at, !f.record.Snapshot.Empty && slices.ContainsFunc(f.record.Snapshot.Clusters, isKnown)
	}
	return f.record.Identity, f.record.Backup.Time, r.clusterOf(f) != nil
}
