package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// This file compares the last export of an ALS cluster with those before it.

const (
	// UsualOf is how many backups the usual size and duration are the median of.
	UsualOf = 7
	// With fewer than minEarlierBackups backups before the last, nothing is compared.
	minEarlierBackups = 3
	// shortExport is the duration below which a change in an export's duration isn't reported.
	shortExport = time.Minute
	// defaultBand is the default of Cluster.Band.
	defaultBand = 0.5
)

// unusualFigures returns a clause if the last export's size is far from the usual size, and another for its duration. Each may be "".
func (c Cluster) unusualFigures() (size, duration string) {
	if last, usual, ok := c.UsualSize(); ok && c.IsUnusual(last, usual) {
		size = fmt.Sprintf("its last backup has %s, and %s are usual", prose.Size(last), prose.Size(usual))
	}

	last, usual, ok := c.lastAndMedian(exportDuration)
	isLong := time.Duration(max(last, usual)) > shortExport
	if ok && isLong && c.IsUnusual(last, usual) {
		duration = fmt.Sprintf("its last export took %s, and %s are usual", prose.Duration(time.Duration(last)),
			prose.Duration(time.Duration(usual)))
	}
	return size, duration
}

// UsualSize returns the size of the last backup, and the median size of the backups before it. ok is false if there are too few.
func (c Cluster) UsualSize() (last, median int64, ok bool) {
	return c.lastAndMedian(func(b runs.Backup) int64 { return b.Size })
}

// exportDuration returns how long an export took in nanoseconds, or 0 if that is unknown.
func exportDuration(b runs.Backup) int64 {
	if b.Begun.IsZero() {
		return 0
	}
	return int64(b.At.Sub(b.Begun))
}

// lastAndMedian returns a figure of the last export, and the median of that figure in up to UsualOf exports before it.
// The median is at least 1, so that callers can divide by it. ok is false if there are too few exports.
func (c Cluster) lastAndMedian(figureOf func(runs.Backup) int64) (last, median int64, ok bool) {
	var figures []int64
	first := max(len(c.Exports)-UsualOf-1, 0)
	for _, export := range c.Exports[first:] {
		// Somebody accepted this backup as the new normal, so earlier figures don't count.
		if export.AcceptedBy != "" {
			figures = nil
		}
		figures = append(figures, figureOf(export))
	}

	if len(figures) <= minEarlierBackups {
		return 0, 0, false
	}

	last = figures[len(figures)-1]
	earlier := figures[:len(figures)-1]
	slices.Sort(earlier)
	return last, max(earlier[len(earlier)/2], 1), true
}

// IsUnusual reports whether a figure is outside the band around the usual one.
func (c Cluster) IsUnusual(last, usual int64) bool {
	band := cmp.Or(c.Band, defaultBand)
	ratio := float64(last) / float64(usual)
	return ratio < band || ratio > 1/band
}
