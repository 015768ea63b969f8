package daily

import (
	"time"
)

// coverageLine returns the daily report's line about a search for data that has failed today, which needs nobody yet.
func (d Day) coverageLine(now time.Time) string {
	var unsearched []string
	for _, d := range d.Coverage.Unsearched {
		if !d.IsUnreachable && !d.NeedsYou(now) {
			unsearched = append(unsearched, d.Host)
		}
	}
	if len(unsearched) > 0 && len(d.Coverage.Finds) == 0 {
		return "Not backed up: unknown " + onHosts(unsearched)
	}
	return ""
}
