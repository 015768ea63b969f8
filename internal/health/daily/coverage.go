package daily

import (
	"time"
)

// coverageLine returns a line that names the hosts on which the search for data without a backup failed, or "".
// It covers only failures that need nobody yet, and is "" if the search found such data on any host.
func (d Day) coverageLine(now time.Time) string {
	var unsearched []string
	for _, failure := range d.Coverage.Unsearched {
		if !failure.IsUnreachable && !failure.NeedsAttention(now) {
			unsearched = append(unsearched, failure.Host)
		}
	}

	if len(unsearched) > 0 && len(d.Coverage.Finds) == 0 {
		return "Not backed up: unknown " + onHosts(unsearched)
	}
	return ""
}
