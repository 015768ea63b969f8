package app

import (
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/text/prose"
	"alsbot/jobs"
	"alsbot/jobs/schedule"
)

// schedules reports the mistakes in schedules, and prints the next times of the others. A schedule on a group gets a line for each
// time zone of its clusters.
func (c *checker) schedules(cfg *config.Config) {
	for _, b := range cfg.Broken {
		c.fail("schedules "+b.Name, errors.New(b.String()))
	}

	for _, entry := range cfg.SchedulesAsWritten() {
		members := slices.DeleteFunc(slices.Clone(cfg.Schedules), func(s config.Schedule) bool { return s.Name != entry.Name })
		what := "schedules " + entry.Name
		command := schedule.CommandOf(entry)

		told := map[string]bool{}
		for _, s := range members {
			if !told[s.Timezone] {
				c.report("ok", what, "`%s` runs next on %s, %s time%s", command, strings.Join(schedule.NextTimes(s, time.Now(), 3), ", "),
					s.Timezone, membersIn(members, s.Timezone))
			}
			told[s.Timezone] = true
		}

		if entry.Ask > 0 {
			c.report("ok", what, "asks for approval %s before each time", prose.Duration(entry.Ask))
		}
		if entry.Ask > 0 && entry.CatchUp > 0 {
			c.report("warn", what, "`catch_up` has no effect with `ask`, because an approval is for its time. Remove the key")
		}

		if entry.TakesOneAtATime() && !members[0].IsMember() {
			c.report("warn", what, "`one_at_a_time` has no effect, because `%s` doesn't run on each cluster of a group. Remove the key", command)
		}
		if entry.TakesOneAtATime() && len(members) > 1 {
			c.report("ok", what, "takes one cluster at a time, and stops at the first that doesn't succeed")
		}
		if entry.OneAtATime == nil && jobs.InterruptsSeveral(cfg, members) {
			c.report("warn", what, "`%s` can restart services, and the zones or windows of its %d clusters differ, so none waits for another. "+
				"To stop at the first failure, set `one_at_a_time: true`. To end this warning, set it to `false`", command, len(members))
		}
	}
}

// membersIn names the clusters on which a schedule on a group uses a time zone. It returns "" for any other schedule.
func membersIn(members []config.Schedule, zone string) string {
	var names []string
	for _, s := range members {
		if s.IsMember() && s.Timezone == zone {
			names = append(names, "@"+s.Cluster)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return ", on " + strings.Join(names, ", ")
}
