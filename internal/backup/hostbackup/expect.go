package hostbackup

import (
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// This file says what a new backup is compared with. That follows the data, because a series gets a new name with a new server,
// a new host or another list of paths.

// expect notes what a series' new backup should be like, from the last verified backups of its data.
// Among all databases of a server, one that has never had tables is normal.
func (l *listing) expect(work *model.SeriesWork, c model.Cluster, orphans []backups.Archive) {
	const compared = 7
	work.HasData = work.Part.Database == "" || slices.ContainsFunc(sourcesOn(c, work.Node), func(s source.Source) bool {
		return len(s.Names) > 0 && s.Covers(work.Part)
	})
	earlier := l.earlierBackups(work.Part, orphans)
	if len(earlier) > 0 {
		work.AcceptedGaps = earlier[0].AcceptedGaps
	}
	if len(earlier) > 0 && earlier[0].Rows != nil {
		work.Rows, work.RowsAt = *earlier[0].Rows, earlier[0].At
	}

	// An archive is compressed, and the size of a snapshot is that of its files.
	if last := slices.IndexFunc(earlier, func(a backups.Archive) bool { return archives.SnapshotOf(a) != nil }); work.Part.Snapshot == nil &&
		last >= 0 {
		earlier = earlier[:last]
	}
	layout := &work.Part.Layout
	if len(earlier) > 0 && !work.Part.Kind.HasServers() {
		layout.Accepted = earlier[0].Source.Layout.Accepted
		if earlier[0].AcceptedBy != "" {
			layout.Accepted = &source.Accepted{Size: archives.DataSize(earlier[0]), IsEmpty: isEmpty(earlier[0])}
		}
	}
	// An archive that had what another series has now is no measure.
	earlier = slices.DeleteFunc(earlier, func(a backups.Archive) bool {
		return slices.ContainsFunc(layout.Apart, func(label string) bool { return !slices.Contains(a.Source.Layout.Apart, label) })
	})
	c.History.Sizes = nil
	for _, a := range earlier[:min(len(earlier), compared)] {
		work.HasData = !isEmpty(earlier[0])
		c.History.Sizes = append(c.History.Sizes, archives.DataSize(a))
		if a.AcceptedBy != "" || a.Source.Layout.BeginsAnew { // Sizes from before such a backup no longer count.
			break
		}
	}
	// Files may come and go, as in an inbox. So for them, an accepted size stays normal.
	if accepted := layout.Accepted; accepted != nil {
		c.History.Sizes = []int64{min(archives.UsualSize(c.History), accepted.Size)}
		work.HasData = work.HasData && !accepted.IsEmpty
	}
	work.HasData = work.HasData && !l.followsServer(work.Part) && len(layout.Apart) == 0
	work.MinSize = archives.MinSize(c)
}

// orphansOf returns the recent backups of the databases that the config no longer has on their hosts, the newest first.
func orphansOf(c model.Cluster) (orphans []backups.Archive) {
	const moveTakes = 30 * 24 * time.Hour // After that, a database of the same name is probably another one.
	for _, a := range c.History.Archives {
		isRecent := a.Verdict == backups.Verified && c.Asked.Sub(a.At) < moveTakes
		if isRecent && a.Source != nil && a.Source.Database != "" && !archives.IsConfigured(c, a) {
			orphans = append(orphans, a)
		}
	}
	return orphans
}

// earlierBackups returns the verified backups of a part, the newest first. If the part has had no data yet, and takes the place of a
// series that has ended, it returns the backups of that series.
func (l *listing) earlierBackups(part source.Part, orphans []backups.Archive) (own []backups.Archive) {
	name := part.Name()
	for _, a := range l.verified {
		if a.File == name {
			own = append(own, a)
		}
	}

	if len(own) > 0 && (!isEmpty(own[0]) || own[0].AcceptedBy != "") {
		return own
	}

	all := l.verified
	if len(own) == 0 { // A host that has had its own database all along doesn't replace one that leaves.
		all = slices.Concat(all, orphans)
	}

	i := slices.IndexFunc(all, func(a backups.Archive) bool {
		return l.continues(part, *a.Source) && (a.Node != l.host.host || !l.backsUp(a.File))
	})
	if i < 0 || isEmpty(all[i]) || (len(own) > 0 && own[0].Taken().After(all[i].Taken())) {
		return own
	}
	return slices.DeleteFunc(slices.Clone(all), func(a backups.Archive) bool { return a.Series() != all[i].Series() })
}

// continues reports whether a part should have the data of an older one: it is a database of the same name, or has all its paths.
// A container that still has a source keeps its own data, because two stacks may use one name for their databases.
func (l *listing) continues(part, old source.Part) bool {
	if part.Container() != old.Container() && old.Container() != "" && len(l.serversOf(old.Kind, old.Container())) > 0 {
		return false
	}
	lacksPath := slices.ContainsFunc(old.Paths, func(path string) bool { return !slices.Contains(part.Paths, path) })
	return part.Kind.StandsFor(old.Kind) && !old.Accounts && part.Database == old.Database && !lacksPath
}

// backsUp reports whether the series with a name gets a new file.
func (l *listing) backsUp(name string) bool {
	return slices.ContainsFunc(l.series, func(work model.SeriesWork) bool { return work.Blocker == "" && work.Part.Name() == name })
}

// hasMoved reports whether a database of the last backup has appeared on another server of the host.
func (l *listing) hasMoved(old source.Part) bool {
	return slices.ContainsFunc(l.series, func(work model.SeriesWork) bool {
		return l.continues(work.Part, old) && !slices.ContainsFunc(l.last, func(p source.Part) bool { return p.Name() == work.Part.Name() })
	})
}

// ifEmpty returns the option that tells measure.sh how to judge a path without files. A path that has had none needs no option.
func (l *listing) ifEmpty(path string) []string {
	if slices.ContainsFunc(l.verified, func(a backups.Archive) bool { return a.Notes.Has(source.MayBeEmpty, path) }) {
		return []string{"--may-be-empty"}
	}

	i := slices.IndexFunc(l.verified, func(a backups.Archive) bool {
		return a.Source.Kind == source.Paths && slices.Contains(a.Source.Paths, path) && !a.Notes.Has(source.NoPath, path)
	})
	switch {
	case i < 0 || l.verified[i].Notes.Has(source.Empty, path):
		return nil
	case l.verified[i].Notes.Has(source.Emptied, path):
		return []string{"--had-files"}
	case archives.SnapshotOf(l.verified[i]) != nil:
		if !slices.ContainsFunc(l.verified[i].Source.Layout.Places, func(p source.Subtree) bool {
			return p.HasFiles && (p.Link == path || source.IsWithin(p.Path, path))
		}) {
			return nil
		}
		return []string{"--had-files"}
	}

	// Adopted records and those of 1.4.0 don't note empty paths, so only the archive can tell.
	return []string{"--compare=" + l.verified[i].Path}
}
