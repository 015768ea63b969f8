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
	// UsableSpace is how many bytes the series may take: the free bytes, and those that the files of the series take now.
	UsableSpace int64
	Series      []Series
}

// Findings returns at most two warnings: one about the nodes, and one about the directories of copies, on which the backups that
// retention keeps won't fit.
func Findings(cfg config.Backup, nodes, directories []Disk) (findings model.Findings) {
	keep := backups.Keep(cfg.Keep)
	if keep.Off() {
		return nil
	}

	onNodes := policy{keep: keep, onHost: cfg.FilesOnHost()}
	if tooSmall := onNodes.overflows(nodes); len(tooSmall) > 0 {
		fix := fixOfNodes(cfg, onNodes, tooSmall)
		findings.Warn(onNodes.warning("on", tooSmall), fix.And(offerRestic(cfg, tooSmall)))
	}

	inCopies := policy{keep: keep}
	if tooSmall := inCopies.overflows(directories); len(tooSmall) > 0 {
		fix := keepLess(keep, tooSmall).Or(model.Advise("Make room there, or choose another backup.fetch."))
		findings.Warn(inCopies.warning("in", tooSmall), fix.And(offerRestic(cfg, tooSmall)))
	}

	return findings
}

// policy says what a disk keeps.
type policy struct {
	keep       backups.Keep
	onHost     int // onHost is backup.keep_on_host, or 0 if the disk keeps all that retention keeps.
	extraFiles int // extraFiles is how many more files of each series have to fit.
}

// need returns the most bytes that backups take on a disk, summed over its series, such as the dumps of one database.
// The peak is just after a backup, before retention removes the oldest file.
func (p policy) need(disk Disk) int64 {
	var bytes float64
	for _, series := range disk.Series {
		kept := generations(p.keep, cmp.Or(series.Every, day))
		// onHost is backup.keep_on_host, which limits the files on this disk. 0 is no limit.
		if p.onHost > 0 {
			kept = min(kept, p.onHost)
			// The last file that passed a test restore stays too.
			if series.IsRehearsed {
				kept++
			}
		}
		bytes += float64(series.Size) * float64(kept+1+p.extraFiles)
	}

	return int64(min(bytes, 1<<62)) // The limit prevents an overflow.
}

// overflows returns the disks that are too small for what the policy keeps.
func (p policy) overflows(disks []Disk) (tooSmall []Disk) {
	for _, disk := range disks {
		if p.need(disk) > max(disk.UsableSpace, 0) {
			tooSmall = append(tooSmall, disk)
		}
	}
	return tooSmall
}

// fits reports whether each of the disks is large enough for what the policy keeps.
func (p policy) fits(disks []Disk) bool { return len(p.overflows(disks)) == 0 }

// warning returns the text that names the disks that are too small, with the figures of the first disk. preposition is "on" for nodes,
// and "in" for directories.
func (p policy) warning(preposition string, tooSmall []Disk) string {
	var names []string
	for _, disk := range tooSmall {
		names = append(names, disk.Name)
	}

	first := tooSmall[0]
	text := "Retention won't fit " + preposition + " " + prose.UpToThree(names) + ": it needs " + prose.Size(p.need(first))
	if len(tooSmall) > 1 {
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

// generations estimates how many backups of one thing, such as a database, retention keeps in the long run. every is the time between
// two backups.
func generations(keep backups.Keep, every time.Duration) int {
	// Within contains years, months, days and hours.
	withinHours := float64(keep.Within[0])*year.Hours() + float64(keep.Within[1])*month.Hours() +
		float64(keep.Within[2])*day.Hours() + float64(keep.Within[3])
	withinFiles := int(math.Ceil(withinHours / every.Hours()))

	// Each rule keeps a file for each of count periods. It adds no files for the periods that the finer rules already cover.
	var files, coveredHours float64
	addRule := func(count int, period time.Duration) {
		periodHours := max(period, every).Hours()
		files += max(0, float64(count)-math.Ceil(coveredHours/periodHours))
		coveredHours = max(coveredHours, float64(count)*periodHours)
	}

	addRule(max(keep.Last, withinFiles), every)
	addRule(keep.Hourly, time.Hour)
	addRule(keep.Daily, day)
	addRule(keep.Weekly, 7*day)
	addRule(keep.Monthly, month)
	addRule(keep.Yearly, year)
	return int(files)
}
