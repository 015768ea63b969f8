package app

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
)

// mostOfAYear is the number of days from which a freeze is more likely a mistake, such as a first and a last day that are swapped.
const mostOfAYear = 183

// freezes prints the days of each freeze of the config: the present ones, or else the next.
func (c *checker) freezes(cfg *config.Config) {
	for _, f := range cfg.Freezes {
		what := "freezes " + f.Reason
		now := time.Now().UTC()
		if i := slices.IndexFunc(cfg.Clusters, func(cl config.Cluster) bool { return f.Covers(cl.Name) }); i >= 0 {
			now = cfg.Clusters[i].Now()
		}

		begin, end := f.Next(now)
		if end.IsZero() {
			c.report("ok", what, "from %s to %s, which is over", f.From, f.To)
			continue
		}

		const day, form = 24 * time.Hour, "Mon 2 Jan 2006"
		days := int(end.Sub(begin).Round(day) / day)
		holds := "holds now"
		on := "all clusters"
		backups := "backups stop too"
		if now.Before(begin) {
			holds = "holds next"
		}
		if len(f.Clusters) > 0 {
			on = "@" + strings.Join(f.Clusters, ", @")
		}
		if f.AllowsBackups() {
			backups = "backups go on"
		}

		span := fmt.Sprintf("from %s to %s (%s)", begin.Format(form), end.Add(-time.Second).Format(form), pluralize(days, "day"))
		if f.Yearly() {
			span += " and every year"
		}
		c.report("ok", what, "%s, %s, on %s; %s", holds, span, on, backups)

		if days >= mostOfAYear {
			c.report("warn", what, "this freezes most of the year. Check that `from` (%s) is the first day and `to` (%s) is the last", f.From, f.To)
		}
	}
}
