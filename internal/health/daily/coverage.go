package daily

import (
	"time"
)

// coverageLine returns a line such as "Not backed up: unknown on web1", or "". alsbot searches hosts for data that no backup covers,
// and the line names the reachable hosts on which that search failed. It covers only failures that need nobody yet,
// and is "" if the search found such data on any host.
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
