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
	// With fewer than usualLeast backups, nothing is compared.
	usualLeast = 3
	// shortExport is the duration below which a change in an export's duration isn't reported.
	shortExport = time.Minute
	// halfBand is the default of Cluster.Band.
	halfBand = 0.5
)

// unusualFigures returns a clause about an unusual size, and one about an unusual duration. Each may be "".
func (c Cluster) unusualFigures() (size, duration string) {
	if last, usual, ok := c.UsualSize(); ok && c.IsUnusual(last, usual) {
		size = fmt.Sprintf("its last backup has %s, and %s are usual", prose.Size(last), prose.Size(usual))
	}
	if last, usual, ok := c.usual(took); ok && time.Duration(max(last, usual)) > shortExport && c.IsUnusual(last, usual) {
		duration = fmt.Sprintf("its last export took %s, and %s are usual", prose.Duration(time.Duration(last)),
			prose.Duration(time.Duration(usual)))
	}
	return size, duration
}

// UsualSize returns the size of the last backup, and the median size of the backups before it.
func (c Cluster) UsualSize() (last, median int64, ok bool) {
	return c.usual(func(b runs.Backup) int64 { return b.Size })
}

// took returns how long an export took, or 0 if that is unknown.
func took(b runs.Backup) int64 {
	if b.Begun.IsZero() {
		return 0
	}
	return int64(b.At.Sub(b.Begun))
}

// usual returns a figure of the last backup, and the median of that figure in the backups before it.
func (c Cluster) usual(of func(runs.Backup) int64) (last, median int64, ok bool) {
	var all []int64
	for _, b := range c.Exports[max(len(c.Exports)-UsualOf-1, 0):] {
		// Somebody has accepted this backup as the new baseline, so earlier figures don't count.
		if b.AcceptedBy != "" {
			all = nil
		}
		all = append(all, of(b))
	}

	if len(all) <= usualLeast {
		return 0, 0, false
	}

	last = all[len(all)-1]
	all = all[:len(all)-1]
	slices.Sort(all)
	return last, max(all[len(all)/2], 1), true
}

// IsUnusual reports whether a figure is outside the band around the usual one.
func (c Cluster) IsUnusual(last, usual int64) bool {
	band := cmp.Or(c.Band, halfBand)
	part := float64(last) / float64(usual)
	return part < band || part > 1/band
}
