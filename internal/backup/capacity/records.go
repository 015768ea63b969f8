package capacity

import (
	"path"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// Round is the new files of one backup, with the earlier records of their series.
type Round struct {
	files   []backups.Archive
	earlier map[string][]backups.Archive
}

// NewRound takes the new files, and the cluster's earlier records, the oldest first.
func NewRound(files, records []backups.Archive) Round {
	r := Round{files: files, earlier: map[string][]backups.Archive{}}
	for _, a := range records {
		r.earlier[a.Series()] = append(r.earlier[a.Series()], a)
	}
	return r
}

// series counts the backups per day over a week, so that neither a weekend nor one extra backup changes the forecast.
func (r Round) series(file backups.Archive) Series {
	const week = 7 * day
	s := Series{Size: file.Size, IsTree: file.Source != nil && !file.Source.Kind.HasServers()}
	recent := 0
	for _, a := range r.earlier[file.Series()] {
		s.IsRehearsed = s.IsRehearsed || !a.Restored.IsZero()
		if a.Scheduled && file.Taken().Sub(a.Taken()) < week {
			recent++
		}
	}

	s.Every = day / time.Duration(max(1, (recent+3)/7))
	return s
}

// Nodes returns the disks of the nodes whose free bytes after the backup are known. Nodes that mount the same share have one disk.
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
		disks[i].UsableSpace += file.Size
		for _, a := range r.earlier[file.Series()] {
			if a.OnNode() && a.Node == file.Node && path.Dir(a.Path) == path.Dir(file.Path) && !a.NamedByPerson() {
				disks[i].UsableSpace += a.Size
			}
		}
	}

	return disks
}

// Directory returns the disk of a directory of copies, which doesn't have the new files yet.
func (r Round) Directory(dir string, free int64) Disk {
	d := Disk{Name: dir, UsableSpace: free}
	for _, file := range r.files {
		d.Series = append(d.Series, r.series(file))
		for _, a := range r.earlier[file.Series()] {
			if one, has := archives.CopyIn(a, dir); has && one.Good() && !a.NamedByPerson() {
				d.UsableSpace += one.Size
			}
		}
	}
	return d
}
