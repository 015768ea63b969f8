package capacity

import (
	"path"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// Round contains the new files of one backup run, and the earlier records of their series.
type Round struct {
	files   []backups.Archive
	earlier map[string][]backups.Archive
}

// NewRound returns the round of the new files. records contains the cluster's earlier records, the oldest first.
func NewRound(files, records []backups.Archive) Round {
	r := Round{files: files, earlier: map[string][]backups.Archive{}}
	for _, record := range records {
		r.earlier[record.Series()] = append(r.earlier[record.Series()], record)
	}
	return r
}

// series returns what the forecast of disk space needs to know about backups like this new file: their size, and how often they are
// taken. It averages the scheduled backups per day over a week, so that neither a weekend nor one extra backup changes the forecast.
func (r Round) series(file backups.Archive) Series {
	const week = 7 * day
	// A tree is an archive of files, not a dump.
	series := Series{Size: file.Size, IsTree: file.Source != nil && !file.Source.Kind.HasServers()}
	inLastWeek := 0
	for _, earlier := range r.earlier[file.Series()] {
		if !earlier.Restored.IsZero() {
			series.IsRehearsed = true
		}
		if earlier.Scheduled && file.Taken().Sub(earlier.Taken()) < week {
			inLastWeek++
		}
	}

	perDay := max(1, (inLastWeek+3)/7) // rounded to the nearest number
	series.Every = day / time.Duration(perDay)
	return series
}

// Nodes returns the backup disks of the nodes for the forecast of disk space. free contains each node's free bytes after the backup.
// The space that the backups take now counts as usable, because retention replaces them. Nodes that mount the same share have one disk.
func (r Round) Nodes(free map[string]int64) (disks []Disk) {
	for _, file := range r.files {
		space, isKnown := free[file.Node]
		if !isKnown {
			continue
		}

		name := model.NodeName(file.Node)
		if file.Mount != nil && file.Mount.Remote() {
			name = file.Mount.Source
		}

		i := slices.IndexFunc(disks, func(d Disk) bool { return d.Name == name })
		if i < 0 {
			i = len(disks)
			disks = append(disks, Disk{Name: name, UsableSpace: space})
		}

		disks[i].Series = append(disks[i].Series, r.series(file))
		disks[i].UsableSpace += file.Size + r.earlierBytesBeside(file)
	}

	return disks
}

// earlierBytesBeside returns the size of the earlier backups of the same data that are in a new file's directory on its node.
// Files that a person named don't count, because retention never frees their space.
func (r Round) earlierBytesBeside(file backups.Archive) (bytes int64) {
	for _, earlier := range r.earlier[file.Series()] {
		isInSameDir := earlier.Node == file.Node && path.Dir(earlier.Path) == path.Dir(file.Path)
		if isInSameDir && earlier.OnNode() && !earlier.NamedByPerson() {
			bytes += earlier.Size
		}
	}
	return bytes
}

// Directory describes a directory of copies for the forecast of disk space: the backups that go there, and the space that they may take.
// free is its free bytes. The directory doesn't contain the new files yet.
func (r Round) Directory(dir string, free int64) Disk {
	disk := Disk{Name: dir, UsableSpace: free}
	for _, file := range r.files {
		disk.Series = append(disk.Series, r.series(file))

		// Retention frees the space of the earlier copies over time, unless a person named the backup.
		for _, earlier := range r.earlier[file.Series()] {
			earlierCopy, exists := archives.CopyIn(earlier, dir)
			hasGoodCopy := exists && earlierCopy.Good()
			if hasGoodCopy && !earlier.NamedByPerson() {
				disk.UsableSpace += earlierCopy.Size
			}
		}
	}
	return disk
}
