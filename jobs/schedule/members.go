package schedule

import (
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file keeps the records of schedules in step with the groups of the config.

// storedSchedules returns all records of schedules, by the name that the config gives them.
func storedSchedules(tx store.Tx) (map[string][]runs.Schedule, error) {
	byName := map[string][]runs.Schedule{}
	err := runs.Schedules.Scan(tx, store.Range{}, func(key string, s runs.Schedule) bool {
		name, _, _ := strings.Cut(key, " @")
		byName[name] = append(byName[name], s)
		return true
	})
	return byName, err
}

// moveRecords gives each schedule the stored record that it had under another key. A key changes when a schedule goes from a cluster to
// a group or back, and when a cluster in its group is renamed. The record keeps its past times, so that none runs twice or is lost.
func (sc *Scheduler) moveRecords(tx store.Tx, stored map[string][]runs.Schedule) error {
	newKeys := map[string]string{}
	for _, schedule := range sc.Config.Schedules {
		if schedule.Cluster == "" {
			continue
		}

		// A rename has already put the cluster's present name into the stored command.
		var records []runs.Schedule
		for _, record := range stored[schedule.Name] {
			if strings.HasSuffix(record.Command, " @"+schedule.Cluster) {
				records = append(records, record)
			}
		}
		records = lastInUse(records)

		hasRightKey := slices.ContainsFunc(records, func(record runs.Schedule) bool { return record.Name == schedule.Key() })
		if len(records) > 0 && !hasRightKey {
			newKeys[records[0].Name] = schedule.Key()
		}
	}

	return runs.MoveSchedules(tx, newKeys)
}

// lastInUse returns those stored records of schedules that the previous config contained. If it contained none of them, it returns all.
func lastInUse(records []runs.Schedule) []runs.Schedule {
	var inUse []runs.Schedule
	for _, record := range records {
		if !record.Gone {
			inUse = append(inUse, record)
		}
	}

	if len(inUse) == 0 {
		return records
	}
	return inUse
}

// commonPause returns a schedule's pause if it was paused on all its clusters, and otherwise nil. A cluster that joins such a
// schedule begins paused, because people were notified that the schedule won't run.
func commonPause(records []runs.Schedule) *runs.Vote {
	records = lastInUse(records)
	isActive := func(record runs.Schedule) bool { return record.Paused == nil }
	if len(records) == 0 || slices.ContainsFunc(records, isActive) {
		return nil
	}
	return records[0].Paused
}

// isOtherMemberBusy takes the part of a group's schedule that belongs to one cluster. It reports whether the same schedule has an
// unfinished run on another cluster of the group.
func (sc *Scheduler) isOtherMemberBusy(tx store.Tx, schedule config.Schedule) (bool, error) {
	for _, other := range sc.Config.Schedules {
		if other.Name != schedule.Name || other.Cluster == schedule.Cluster {
			continue
		}

		state, _, err := runs.Schedules.Get(tx, other.Key())
		if err != nil {
			return false, err
		}
		if state.Run == "" {
			continue
		}

		if _, isOpen, err := runs.ActiveState(tx, state.Run); err != nil || isOpen {
			return isOpen, err
		}
	}

	return false, nil
}

// pingStart notifies a schedule's monitor that a run starts. The runs of a group that overlap count as one start, because monitors accept
// only a few pings a minute.
func (sc *Scheduler) pingStart(tx store.Tx, s config.Schedule, r runs.Run) error {
	if s.Ping == "" {
		return nil
	}
	if wasPinged, err := sc.isOtherMemberBusy(tx, s); err != nil || wasPinged {
		return err
	}

	return runs.Notify(tx, runs.Notification{Signal: runs.SignalStart, Run: r.ID, Cluster: s.Cluster,
		Text: "Started: " + r.Text + ", run " + r.ID}, runs.PingOf(s.Name))
}
