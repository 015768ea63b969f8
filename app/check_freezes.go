package app

import (
	"fmt"
	"strings"
	"time"

	"alsbot/internal/config"
)

// mostOfAYear is the length, in days, from which a freeze is probably a mistake, such as a first and a last day that are swapped.
const mostOfAYear = 183

// checkFreezes reports the days of each freeze of the config, which is a span of days on which no change starts. A freeze may repeat
// every year, so the report is about its current period, or else its next period.
func (c *checker) checkFreezes(cfg *config.Config) {
	for _, freeze := range cfg.Freezes {
		what := "freezes " + freeze.Reason

		// The days are counted in the time zone of the first cluster that the freeze covers.
		now := time.Now().UTC()
		for _, cl := range cfg.Clusters {
			if freeze.Covers(cl.Name) {
				now = cl.Now()
				break
			}
		}

		begin, end := freeze.Next(now)
		if end.IsZero() {
			c.report("ok", what, "from %s to %s, which is over", freeze.From, freeze.To)
			continue
		}

		status := "holds now"
		if now.Before(begin) {
			status = "holds next"
		}
		scope := "all clusters"
		if len(freeze.Clusters) > 0 {
			scope = "@" + strings.Join(freeze.Clusters, ", @")
		}
		backupsNote := "backups stop too"
		if freeze.AllowsBackups() {
			backupsNote = "backups go on"
		}

		const day, layout = 24 * time.Hour, "Mon 2 Jan 2006"
		days := int(end.Sub(begin).Round(day) / day)
		lastDay := end.Add(-time.Second)
		span := fmt.Sprintf("from %s to %s (%s)", begin.Format(layout), lastDay.Format(layout), pluralize(days, "day"))
		if freeze.Yearly() {
			span += " and every year"
		}
		c.report("ok", what, "%s, %s, on %s; %s", status, span, scope, backupsNote)

		if days >= mostOfAYear {
			c.report("warn", what, "this freezes most of the year. Check that `from` (%s) is the first day and `to` (%s) is the last",
				freeze.From, freeze.To)
		}
	}
}
