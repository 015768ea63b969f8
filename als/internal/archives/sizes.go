package archives

import (
	"cmp"
	"slices"

	"alsbot/als/internal/kernel"
)

const halfBand = 0.5 // the default of Cluster.Band

// LeastSize returns the size below which an archive is suspect: a part of the median of earlier ones.
func LeastSize(c kernel.Cluster) int64 {
	return int64(float64(UsualSize(c.History)) * cmp.Or(c.Band, halfBand))
}

// UsualSize returns the median of the earlier sizes; 0 if there are none.
func UsualSize(h kernel.History) int64 {
	if len(h.Sizes) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(h.Sizes))[len(h.Sizes)/2]
}
