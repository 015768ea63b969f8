// Package capacity forecasts whether the backups that retention keeps will fit on their disks, and finds the config with which they do.
// It assumes that each series keeps its present size.
package capacity

import (
	"cmp"
	"math"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// Series is one series of backups.
type Series struct {
	Size int64 // Size is that of one file, in bytes.
	// Every is the time between two backups. Zero stands for a day.
	Every time.Duration
	// IsRehearsed is true if the last rehearsed file stays beside the newest ones.
	IsRehearsed bool
	// IsEstimate is true if there is no backup yet, and Size is that of the data.
	IsEstimate bool
	// IsTree is true for an archive of files on a plain host, which restic could take instead.
	IsTree bool
}

// Disk is the backup directory of a node, or a directory of copies.
type Disk struct {
	Name string
	// UsableSpace is how many bytes the series may take: the free ones, and those that their files have now.
	UsableSpace int64
	Series      []Series
}

// Findings returns one warning about the nodes, and one about the directories of copies, on which retention won't fit.
func Findings(b config.Backup, nodes, directories []Disk) (found model.Findings) {
	keep := backups.Keep(b.Keep)
	if keep.Off() {
		return nil
	}

	onNodes := policy{keep: keep, onHost: b.FilesOnHost()}
	if short := onNodes.overflows(nodes); len(short) > 0 {
		found.Warn(onNodes.warning("on", short), fixOfNodes(b, onNodes, short).And(offerRestic(b, short)))
	}

	inCopies := policy{keep: keep}
	if short := inCopies.overflows(directories); len(short) > 0 {
		found.Warn(inCopies.warning("in", short), keepLess(keep, short).Or(model.Advise("Make room there, or choose another backup.fetch.")).
			And(offerRestic(b, short)))
	}

	return found
}

// policy says what a disk keeps.
type policy struct {
	keep       backups.Keep
	onHost     int
	extraFiles int // extraFiles is how many more files of each series have to fit.
}

// need returns the most bytes that a disk's series take. That is just after a backup, before retention removes the oldest file.
func (p policy) need(d Disk) int64 {
	var bytes float64
	for _, s := range d.Series {
		files := generations(p.keep, cmp.Or(s.Every, day))
		if s.IsRehearsed && p.onHost > 0 {
			files = min(files, p.onHost) + 1
		} else if p.onHost > 0 {
			files = min(files, p.onHost)
		}
		bytes += float64(s.Size) * float64(files+1+p.extraFiles)
	}

	return int64(min(bytes, 1<<62))
}

func (p policy) overflows(disks []Disk) []Disk {
	return slices.DeleteFunc(slices.Clone(disks), func(d Disk) bool { return p.need(d) <= max(d.UsableSpace, 0) })
}

func (p policy) warning(preposition string, short []Disk) string {
	var names []string
	for _, d := range short {
		names = append(names, d.Name)
	}

	first := short[0]
	text := "Retention won't fit " + preposition + " " + prose.UpToThree(names) + ": it needs " + prose.Size(p.need(first))
	if len(short) > 1 {
		text += " " + preposition + " " + first.Name
	}
	if slices.ContainsFunc(first.Series, func(s Series) bool { return s.IsEstimate }) {
		text += " unless the files compress well"
	}

	return text + ", and there is room for " + prose.Size(max(first.UsableSpace, 0))
}

const (
	day   = 24 * time.Hour
	month = 30 * day
	year  = 365 * day
)

// generations returns about how many files of a series retention keeps in the end.
func generations(k backups.Keep, every time.Duration) int {
	within := float64(k.Within[0])*year.Hours() + float64(k.Within[1])*month.Hours() + float64(k.Within[2])*day.Hours() + float64(k.Within[3])
	var files, covered float64 // covered is how many hours the finer rules reach back.
	add := func(count int, period time.Duration) {
		hours := max(period, every).Hours()
		files += max(0, float64(count)-math.Ceil(covered/hours))
		covered = max(covered, float64(count)*hours)
	}

	add(max(k.Last, int(math.Ceil(within/every.Hours()))), every)
	add(k.Hourly, time.Hour)
	add(k.Daily, day)
	add(k.Weekly, 7*day)
	add(k.Monthly, month)
	add(k.Yearly, year)
	return int(files)
}
