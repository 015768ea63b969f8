package app

import (
	"errors"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/text/prose"
	"alsbot/jobs"
	"alsbot/jobs/schedule"
)

// checkSchedules reports the mistakes in the config's schedules, and when each valid schedule runs next.
func (c *checker) checkSchedules(cfg *config.Config) {
	for _, broken := range cfg.Broken {
		c.fail("schedules "+broken.Name, errors.New(broken.String()))
	}
	for _, entry := range cfg.SchedulesAsWritten() {
		c.checkSchedule(cfg, entry)
	}
}

// checkSchedule reports the next times of one entry of the config's schedules, and warns about its keys that have no effect.
// A schedule can be on a group of clusters, and then gets a line for each time zone of those clusters.
func (c *checker) checkSchedule(cfg *config.Config, entry config.Schedule) {
	what := "schedules " + entry.Name
	command := schedule.CommandOf(entry)

	// An entry on a group stands for one schedule on each cluster of the group.
	var members []config.Schedule
	for _, s := range cfg.Schedules {
		if s.Name == entry.Name {
			members = append(members, s)
		}
	}

	const timesShown = 3
	isZoneReported := map[string]bool{}
	for _, s := range members {
		if isZoneReported[s.Timezone] {
			continue
		}
		isZoneReported[s.Timezone] = true
		nextTimes := strings.Join(schedule.NextTimes(s, time.Now(), timesShown), ", ")
		c.report("ok", what, "`%s` runs next on %s, %s time%s", command, nextTimes, s.Timezone, describeMembersInZone(members, s.Timezone))
	}

	if entry.Ask > 0 {
		c.report("ok", what, "asks for approval %s before each time", prose.Duration(entry.Ask))
	}
	if entry.Ask > 0 && entry.CatchUp > 0 {
		c.report("warn", what, "`catch_up` has no effect with `ask`, because an approval is for its time. Remove the key")
	}

	if entry.TakesOneAtATime() && !members[0].IsMember() {
		c.report("warn", what, "`one_at_a_time` has no effect, because `%s` doesn't run on each cluster of a group. Remove the key",
			command)
	}
	if entry.TakesOneAtATime() && len(members) > 1 {
		c.report("ok", what, "takes one cluster at a time, and stops at the first that doesn't succeed")
	}
	if entry.OneAtATime == nil && jobs.InterruptsSeveral(cfg, members) {
		c.report("warn", what, "`%s` can restart services, and the zones or windows of its %d clusters differ, so none waits for another. "+
			"To stop at the first failure, set `one_at_a_time: true`. To end this warning, set it to `false`", command, len(members))
	}
}

// describeMembersInZone returns a text such as ", on @a, @b", with the clusters on which a schedule runs by the time zone zone.
// members contains the schedule once for each cluster of its group. The result is "" for a schedule that isn't on a group of clusters.
func describeMembersInZone(members []config.Schedule, zone string) string {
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
