package hostbackup

import (
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// This file says what a new backup is compared with. The comparison follows the data rather than the name of the series, because
// a series gets a new name with a new server, a new host or another list of paths.

// expect sets the limits beyond which a new backup of a database or of files is marked as suspect. They are: whether it must contain data,
// its minimum size, its earlier number of rows, and the omissions that somebody accepted. They come from the last verified backups of the
// same data. orphans contains the recent backups of databases that may have moved here from other hosts.
func (l *listing) expect(work *model.SeriesWork, c model.Cluster, orphans []backups.Archive) {
	// If a source takes all databases of a server, it is normal that one of them has never had tables.
	namesDatabase := func(s source.Source) bool { return len(s.Names) > 0 && s.Covers(work.Part) }
	work.HasData = work.Part.Database == "" || slices.ContainsFunc(sourcesOn(c, work.Node), namesDatabase)

	earlier := l.earlierBackups(work.Part, orphans)
	if len(earlier) > 0 {
		newest := earlier[0]
		work.AcceptedGaps = newest.AcceptedGaps
		if newest.Rows != nil {
			work.Rows, work.RowsAt = *newest.Rows, newest.At
		}
	}

	// An archive can't be compared with a snapshot: an archive is compressed, and the size of a snapshot is that of its files.
	newestSnapshot := slices.IndexFunc(earlier, func(a backups.Archive) bool { return archives.SnapshotOf(a) != nil })
	if work.Part.Snapshot == nil && newestSnapshot >= 0 {
		earlier = earlier[:newestSnapshot]
	}

	layout := &work.Part.Layout
	if len(earlier) > 0 && !work.Part.Kind.HasServers() {
		layout.Accepted = acceptedSizeAfter(earlier[0])
	}

	// An old archive can't be compared either if it contains files that now have a separate backup. layout.Apart names those files.
	earlier = slices.DeleteFunc(earlier, func(a backups.Archive) bool { return !leavesOutAll(a.Source.Layout, layout.Apart) })
	if len(earlier) > 0 {
		work.HasData = !isEmpty(earlier[0])
	}
	work.ComparesUnpacked = len(earlier) > 0 && hasOtherCompression(*work, earlier[0])
	c.History.Sizes = comparableSizes(*work, earlier)

	// Files may come and go, as in an inbox. So for them, an accepted size stays normal.
	if accepted := layout.Accepted; accepted != nil {
		c.History.Sizes = []int64{min(archives.UsualSize(c.History), accepted.Size)}
		work.HasData = work.HasData && !accepted.IsEmpty
	}

	mayBeEmpty := l.takesWhateverExists(work.Part) || len(layout.Apart) > 0
	work.HasData = work.HasData && !mayBeEmpty
	work.MinSize = archives.MinSize(c)
}

// acceptedSizeAfter returns the unusually small size that somebody last accepted as normal for some files, as with `backups accept`.
// It is the size of the given backup if that was accepted, or else the one that earlier backups passed on. It is nil if there is none.
func acceptedSizeAfter(a backups.Archive) *source.Accepted {
	if a.AcceptedBy != "" {
		return &source.Accepted{Size: archives.DataSize(a), IsEmpty: isEmpty(a)}
	}
	return a.Source.Layout.Accepted
}

// leavesOutAll reports whether an archive omitted all these paths or database servers, because they had separate backups.
func leavesOutAll(layout source.Layout, labels []string) bool {
	for _, label := range labels {
		if !slices.Contains(layout.Apart, label) {
			return false
		}
	}
	return true
}

// comparableSizes returns the recent sizes by which a new backup is judged as too small. earlier contains the backups of the same data,
// the newest first. The list ends where the data shrank for a known reason: somebody accepted the size, or whole folders were removed.
// It also ends at a file that can't be compared, because it has another compression.
func comparableSizes(work model.SeriesWork, earlier []backups.Archive) (sizes []int64) {
	const maxCompared = 7
	for _, a := range earlier[:min(len(earlier), maxCompared)] {
		if hasOtherCompression(work, a) && !work.ComparesUnpacked {
			break
		}

		sizes = append(sizes, comparedSize(work, a))
		if a.AcceptedBy != "" || a.Source.Layout.BeginsAnew { // Sizes from before such a backup no longer count.
			break
		}
	}
	return sizes
}

// hasOtherCompression reports whether an earlier backup is compressed in another way than a planned dump or archive.
func hasOtherCompression(work model.SeriesWork, earlier backups.Archive) bool {
	return work.Part.Snapshot == nil && source.CompressionOf(earlier.Path) != source.CompressionOf(work.Path)
}

// comparedSize returns the size of a backup in the same measure as the MinSize of a planned one.
func comparedSize(work model.SeriesWork, a backups.Archive) int64 {
	if work.ComparesUnpacked {
		return a.Unpacked
	}
	return archives.DataSize(a)
}

// orphansOf returns the recent verified backups of the databases that are no longer configured on their hosts, the newest first.
// Such a database may have moved to another host.
func orphansOf(c model.Cluster) (orphans []backups.Archive) {
	const maxMoveTime = 30 * 24 * time.Hour // After that, a database of the same name is probably another one.
	for _, a := range c.History.Archives {
		isRecent := a.Verdict == backups.Verified && c.Asked.Sub(a.At) < maxMoveTime
		isOfDatabase := a.Source != nil && a.Source.Database != ""
		if isRecent && isOfDatabase && !archives.IsConfigured(c, a) {
			orphans = append(orphans, a)
		}
	}
	return orphans
}

// earlierBackups returns the verified backups with which a new backup of a database or of some paths is compared, the newest first.
// Those are usually its own. If it has had no data yet, it inherits those of its predecessor, such as the same database before an upgrade
// of PostgreSQL. That exposes a move that left the data behind. orphans contains the backups of databases that left their hosts' config.
func (l *listing) earlierBackups(part source.Part, orphans []backups.Archive) []backups.Archive {
	var ownBackups []backups.Archive
	name := part.Name()
	for _, a := range l.verified {
		if a.File == name {
			ownBackups = append(ownBackups, a)
		}
	}

	hasOwnBackups := len(ownBackups) > 0
	if hasOwnBackups {
		if newest := ownBackups[0]; !isEmpty(newest) || newest.AcceptedBy != "" {
			return ownBackups
		}
	}

	candidates := l.verified
	if !hasOwnBackups { // A database that this host has had all along is no successor of a database that leaves another host.
		candidates = slices.Concat(candidates, orphans)
	}

	predecessor, ok := l.predecessorOf(part, candidates)
	if !ok || isEmpty(predecessor) {
		return ownBackups
	}
	if hasOwnBackups && ownBackups[0].Taken().After(predecessor.Taken()) {
		return ownBackups
	}

	var inherited []backups.Archive
	for _, a := range candidates {
		if a.Series() == predecessor.Series() {
			inherited = append(inherited, a)
		}
	}
	return inherited
}

// predecessorOf finds the backup of a database or of some paths from before they moved or were configured anew. It returns the first
// candidate whose data part should contain now, and that is from another host or gets no new backup under its old name.
func (l *listing) predecessorOf(part source.Part, candidates []backups.Archive) (backups.Archive, bool) {
	for _, a := range candidates {
		if !l.continues(part, *a.Source) {
			continue
		}
		if a.Node != l.host.host || !l.backsUp(a.File) {
			return a, true
		}
	}
	return backups.Archive{}, false
}

// continues reports whether a planned backup (part) should contain the data of an earlier one (old). That holds for a database of the same
// name, even on another server, and for a list of paths that includes all the old ones.
// A container that still has a source keeps its own data, because two stacks may use one name for their databases.
func (l *listing) continues(part, old source.Part) bool {
	wasInOtherContainer := old.Container() != "" && old.Container() != part.Container()
	if wasInOtherContainer && len(l.serversOf(old.Kind, old.Container())) > 0 {
		return false
	}

	lacksPath := slices.ContainsFunc(old.Paths, func(path string) bool { return !slices.Contains(part.Paths, path) })
	hasSameData := part.Database == old.Database && !lacksPath
	return part.Kind.StandsFor(old.Kind) && !old.Accounts && hasSameData
}

// backsUp reports whether the series with a name gets a new file.
func (l *listing) backsUp(name string) bool {
	return slices.ContainsFunc(l.series, func(work model.SeriesWork) bool { return work.Blocker == "" && work.Part.Name() == name })
}

// hasMoved reports whether a database of the last backup has appeared on another server of the host.
func (l *listing) hasMoved(old source.Part) bool {
	for _, work := range l.series {
		if !l.continues(work.Part, old) {
			continue
		}

		wasInLastBackup := slices.ContainsFunc(l.last, func(p source.Part) bool { return p.Name() == work.Part.Name() })
		if !wasInLastBackup {
			return true
		}
	}
	return false
}

// emptyPathOptions returns the option that tells the backup script measure.sh whether it is a loss if a configured path contains no files.
// That depends on what earlier backups found there. A path that had no files in its last verified backup needs no option.
func (l *listing) emptyPathOptions(path string) []string {
	// The note MayBeEmpty says that somebody accepted this path as empty. Empty marks a harmless lack of files, and Emptied a loss.
	mayBeEmpty := slices.ContainsFunc(l.verified, func(a backups.Archive) bool { return a.Notes.Has(source.MayBeEmpty, path) })
	if mayBeEmpty {
		return []string{"--may-be-empty"}
	}

	i := slices.IndexFunc(l.verified, func(a backups.Archive) bool {
		listsPath := a.Source.Kind == source.Paths && slices.Contains(a.Source.Paths, path)
		return listsPath && !a.Notes.Has(source.NoPath, path)
	})
	if i < 0 {
		return nil
	}

	switch newest := l.verified[i]; {
	case newest.Notes.Has(source.Empty, path):
		return nil
	case newest.Notes.Has(source.Emptied, path):
		return []string{"--had-files"}
	case archives.SnapshotOf(newest) == nil:
		// Adopted records and those of 1.4.0 don't note empty paths, so the script has to read the archive.
		return []string{"--compare=" + newest.Path}
	case hasFilesAt(newest.Source.Layout, path):
		return []string{"--had-files"}
	default:
		return nil
	}
}

// hasFilesAt reports whether a backup's layout records any files at or below a configured path, which may be a link.
func hasFilesAt(layout source.Layout, path string) bool {
	return slices.ContainsFunc(layout.Places, func(place source.Subtree) bool {
		isAtPath := place.Link == path || source.IsWithin(place.Path, path)
		return isAtPath && place.HasFiles
	})
}
