package recovery

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/jobs/housekeeping/snapshots"
	"alsbot/store/installation"
)

// This file finds out which installation is the lost one. Several may share a location, and even the names of their clusters.

// lineage is an installation together with its predecessors.
type lineage struct {
	installation.Identity
	files, nodes   int       // These count the files that the lineage wrote, and the nodes that it owns.
	oldest, newest time.Time // These are the times of its files.
}

func (r *recovery) isLost(name string) bool { return slices.Contains(r.lost, name) }

// isForeign reports whether name is that of an installation which is neither this one nor a lost one.
func (r *recovery) isForeign(name string) bool {
	return name != "" && name != r.own.id.Name && !r.isLost(name)
}

// chooseLost decides which lost alsbot installations this recovery replaces, and sets r.lost to their names. Several installations may
// share a bucket. It reports the nodes of the other installations, and returns an error if only a person can decide.
func (r *recovery) chooseLost() error {
	lineages := r.lineages()
	r.lost = slices.Clone(r.own.id.Formerly)
	if err := r.addNamedAsLost(lineages); err != nil {
		return err
	}
	if len(r.lost) == 0 {
		if err := r.guessLost(lineages); err != nil {
			return err
		}
	}

	for _, n := range r.nodes {
		if r.isForeign(n.holder.name) {
			r.note(foreignNode, "%s belongs to %s", n.target.Name, n.holder.name)
		}
	}
	return nil
}

// addNamedAsLost adds the alsbot installations that the person named with --installation to r.lost. A lineage is an installation with
// the predecessors that it replaced. Naming the newest installation of a lineage also names those predecessors.
func (r *recovery) addNamedAsLost(lineages []*lineage) error {
	for _, name := range r.Installations {
		i := slices.IndexFunc(lineages, func(l *lineage) bool { return l.Includes(name) })
		if i < 0 && !r.own.id.Includes(name) {
			return fmt.Errorf("no location or node knows the installation %s, so nothing was changed. Run this without --installation", name)
		}

		if i >= 0 && lineages[i].Name == name {
			r.lost = append(r.lost, lineages[i].Formerly...)
		}
		r.lost = append(r.lost, name)
	}
	return nil
}

// guessLost decides which alsbot installation was lost, if the person named none. lineages contains the installations that the files and
// nodes show, each with its predecessors. It sets r.lost if only one other than this installation fits, and returns an error if several do.
func (r *recovery) guessLost(lineages []*lineage) error {
	var began time.Time // began is the time of this installation's first file.
	var others, nodeOwners []*lineage
	for _, l := range lineages {
		if l.Name == r.own.id.Name {
			began = l.oldest
			continue
		}
		others = append(others, l)
		if l.nodes > 0 {
			nodeOwners = append(nodeOwners, l)
		}
	}

	// An installation that wrote after this one began is no predecessor, unless it owns nodes.
	isEarlier := func(l *lineage) bool { return began.IsZero() || l.newest.Before(began) }
	hasPredecessor := len(nodeOwners) > 0 || slices.ContainsFunc(others, isEarlier)

	switch {
	case !hasPredecessor:
		for _, l := range others {
			r.note(neighbor, "%s, until %s", l.Name, moment(l.newest))
		}
	case len(others) == 1:
		r.lost = others[0].names()
	// Of several installations, only one owns nodes, and it has also written copies or snapshots.
	case len(nodeOwners) == 1 && nodeOwners[0].files > 0:
		r.lost = nodeOwners[0].names()
	default:
		return r.ambiguityError(others)
	}
	return nil
}

// names returns the names of the lineage's installations. The newest comes last.
func (l *lineage) names() []string { return append(slices.Clone(l.Formerly), l.Name) }

// ambiguityError prints a table of the alsbot installations that may be the lost one, and returns the error that asks the person to
// name it.
func (r *recovery) ambiguityError(lineages []*lineage) error {
	rows := [][]string{{"INSTALLATION", "NODES", "FILES", "NEWEST FILE"}}
	for _, l := range lineages {
		newest := "-"
		if !l.newest.IsZero() {
			newest = moment(l.newest)
		}
		rows = append(rows, []string{l.Name, fmt.Sprint(l.nodes), fmt.Sprint(l.files), newest})
	}

	r.Table(rows)
	return fmt.Errorf("the locations and the nodes have %d installations of alsbot, so nothing was changed. "+
		"Name the lost one with --installation NAME. Repeat that flag if several are lost", len(lineages))
}

// lineages returns the alsbot installations that own one of the config's nodes, or wrote copies or snapshots for its clusters, sorted by
// name. An installation that an earlier recovery replaced counts as part of its successor.
func (r *recovery) lineages() []*lineage {
	byName := map[string]*lineage{}
	lineageOf := func(id installation.Identity) *lineage {
		l := byName[id.Name]
		if l == nil {
			l = &lineage{Identity: id}
			byName[id.Name] = l
		}
		if len(id.Formerly) > len(l.Formerly) { // Not every file or node shows the predecessors.
			l.Formerly = id.Formerly
		}
		return l
	}

	for _, n := range r.nodes {
		if n.holder.name != "" {
			lineageOf(installation.Identity{Name: n.holder.name}).nodes++
		}
	}
	for _, l := range r.locations {
		for _, f := range l.files {
			if id, at, ok := r.writerOf(f); ok {
				lineageOf(id).addFile(at)
			}
		}
	}

	mergePredecessors(byName)
	return slices.SortedFunc(maps.Values(byName), func(a, b *lineage) int { return strings.Compare(a.Name, b.Name) })
}

// addFile counts a file that the lineage wrote at the given time.
func (l *lineage) addFile(at time.Time) {
	l.files++
	if l.oldest.IsZero() || at.Before(l.oldest) {
		l.oldest = at
	}
	if at.After(l.newest) {
		l.newest = at
	}
}

// mergePredecessors removes each alsbot installation that another one in byName has replaced, by an earlier recovery. It adds the counts
// of its files and nodes to that successor.
func mergePredecessors(byName map[string]*lineage) {
	names := slices.Sorted(maps.Keys(byName))
	for _, name := range names {
		for _, otherName := range names {
			other := byName[otherName] // other is nil if it was merged already.
			isSuccessor := other != nil && otherName != name && other.Includes(name)
			if isSuccessor {
				other.files += byName[name].files
				other.nodes += byName[name].nodes
				delete(byName, name)
				break
			}
		}
	}
}

// writerOf returns the alsbot installation that wrote a copy of a backup or a snapshot of the store, and when. ok is false unless the file
// is about one of the config's clusters. The snapshot of an empty store doesn't count, because a new alsbot writes one at its first start.
// Of the files that no record beside them describes, only snapshots count, because their names show the writer.
func (r *recovery) writerOf(f *file) (_ installation.Identity, at time.Time, ok bool) {
	at, name, isSnapshot := snapshots.ParseName(f.name)
	if f.record == nil {
		return installation.Identity{Name: name}, at, isSnapshot && !f.isExcluded
	}
	// The record describes the copy of a backup.
	if f.record.Snapshot == nil {
		return f.record.Identity, f.record.Backup.Time, r.clusterOf(f) != nil
	}

	hasKnownCluster := slices.ContainsFunc(f.record.Snapshot.Clusters, func(cluster string) bool {
		_, isKnown := r.Config.Cluster(cluster)
		return isKnown
	})
	return f.record.Identity, at, hasKnownCluster && !f.record.Snapshot.Empty
}
