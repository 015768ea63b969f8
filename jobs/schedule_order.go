package jobs

import (
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/model"
	"alsbot/jobs/policy"
)

// withDefaultOrder returns an entry of the config's schedules with the default of one_at_a_time, which makes a group's clusters go one
// after the other. That default is true for a command that interrupts the service of several clusters. It applies only if the clusters
// share a time zone, so that no scheduled time moves, and if no cluster would miss its maintenance window.
func withDefaultOrder(cfg *config.Config, commands model.Catalogue, entry config.Schedule) config.Schedule {
	members := cfg.Expand(entry)
	if entry.OneAtATime != nil || !interruptsSeveral(cfg, commands, members) {
		return entry
	}

	zone := members[0].Timezone
	hasOtherZone := func(s config.Schedule) bool { return s.Timezone != zone }
	if slices.ContainsFunc(members, hasOtherZone) || !windowsOpenInOrder(policy.Rules{Config: cfg, Commands: commands}, members) {
		return entry
	}

	entry.OneAtATime = new(true)
	entry.Timezone = zone // Otherwise the group's first cluster would set the zone, even if the schedule leaves that cluster out.
	return entry
}

// InterruptsSeveral reports whether the members of one schedule are several clusters, and its command can interrupt their service.
func InterruptsSeveral(cfg *config.Config, members []config.Schedule) bool {
	commands, _ := Commands(cfg) // Loading the config already reported the mistakes.
	return interruptsSeveral(cfg, commands, members)
}

// interruptsSeveral reports whether a schedule covers several clusters, and its command can interrupt their service, as a restart does.
// members contains the schedule's entry for each cluster.
func interruptsSeveral(cfg *config.Config, commands model.Catalogue, members []config.Schedule) bool {
	if len(members) < 2 {
		return false
	}

	rules := policy.Rules{Config: cfg, Commands: commands}
	for _, member := range members {
		r, err := policy.ScheduledRun(cfg, commands, member)
		if err != nil || r.Request.Dry {
			continue
		}
		// A command that brings service back must not wait for another cluster. A command that destroys data takes no group.
		if r.Effect == model.Restart && !rules.OperationOf(r.Request).Resumes {
			return true
		}
	}
	return false
}

// slotsCompared is the number of scheduled times at which windowsOpenInOrder compares the windows. They cover a week of an hourly line.
const slotsCompared = 7 * 24

// windowsOpenInOrder reports whether the maintenance windows of a schedule's clusters open in the order of those clusters. members contains
// the schedule's entry for each cluster. If they go one at a time, a cluster whose window opens before that of an earlier cluster would
// spend each of its windows waiting.
func windowsOpenInOrder(rules policy.Rules, members []config.Schedule) bool {
	times, err := timetable.Parse(members[0].Cron, members[0].Timezone)
	if err != nil {
		return false // The config reports that mistake.
	}

	var clusters []config.Cluster
	for _, s := range members {
		clusters = append(clusters, rules.WithWindows(s.Cluster))
	}

	// The day is fixed, so that each start of alsbot and each replica gets the same answer.
	slot := times.Next(time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC))
	for i := 0; i < slotsCompared && !slot.IsZero(); i++ {
		var waits []time.Duration
		for _, c := range clusters {
			// This is the time from the cron time until the window opens.
			waits = append(waits, c.Opens(slot))
		}
		if !slices.IsSorted(waits) {
			return false
		}
		slot = times.Next(slot)
	}
	return true
}
