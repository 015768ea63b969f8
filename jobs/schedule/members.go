package schedule

import (
	"errors"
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

// moveRecords gives each schedule the record that it had under another key. A key changes when a schedule goes from a cluster to
// a group or back, and when a member's cluster is renamed. The record keeps its slots, so that none runs twice or is lost.
func (sc *Scheduler) moveRecords(tx store.Tx, stored map[string][]runs.Schedule) error {
	keys := map[string]string{}
	for _, s := range sc.Config.Schedules {
		// A rename has already put the cluster's present name into the stored command.
		own := slices.DeleteFunc(slices.Clone(stored[s.Name]), func(old runs.Schedule) bool {
			return s.Cluster == "" || !strings.HasSuffix(old.Command, " @"+s.Cluster)
		})
		own = lastInUse(own)
		hasRecord := slices.ContainsFunc(own, func(old runs.Schedule) bool { return old.Name == s.Key() })
		if len(own) > 0 && !hasRecord {
			keys[own[0].Name] = s.Key()
		}
	}

	return runs.MoveSchedules(tx, keys)
}

// lastInUse returns the records that the previous config had. If it had none of them, it returns all.
func lastInUse(records []runs.Schedule) []runs.Schedule {
	if used := slices.DeleteFunc(slices.Clone(records), func(s runs.Schedule) bool { return s.Gone }); len(used) > 0 {
		return used
	}
	return records
}

// commonPause returns a schedule's pause if it was paused on all its clusters, and otherwise nil. A cluster that joins such a
// schedule begins paused, because people were told that the schedule won't run.
func commonPause(records []runs.Schedule) *runs.Vote {
	records = lastInUse(records)
	if len(records) == 0 || slices.ContainsFunc(records, func(s runs.Schedule) bool { return s.Paused == nil }) {
		return nil
	}
	return records[0].Paused
}

// othersAtWork reports whether another member of a schedule on a group has an open run.
func (sc *Scheduler) othersAtWork(tx store.Tx, s config.Schedule) (bool, error) {
	for _, other := range sc.Config.Schedules {
		if other.Name != s.Name || other.Cluster == s.Cluster {
			continue
		}
		st, _, err := runs.Schedules.Get(tx, other.Key())
		if st.Run == "" && err == nil {
			continue
		}
		if _, open, unread := runs.ActiveState(tx, st.Run); open || err != nil || unread != nil {
			return open, errors.Join(err, unread)
		}
	}

	return false, nil
}

// pingStart tells a schedule's monitor that a run starts. The runs of a group that overlap are one start, because monitors accept
// only a few pings a minute.
func (sc *Scheduler) pingStart(tx store.Tx, s config.Schedule, r runs.Run) error {
	if s.Ping == "" {
		return nil
	}
	if told, err := sc.othersAtWork(tx, s); told || err != nil {
		return err
	}
	return runs.Notify(tx, runs.Notification{Signal: runs.SignalStart, Run: r.ID, Cluster: s.Cluster,
		Text: "Started: " + r.Text + ", run " + r.ID}, runs.PingOf(s.Name))
}
