// Package daily writes the daily report: its message, its details, its table and its JSON. It also decides whether all is well.
// The facts and the problems of each cluster come from package report.
package daily

import (
	"slices"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Report is the content of a daily report: what happened between two times, and the state of the clusters at the end.
type Report struct {
	From     time.Time
	To       time.Time
	Late     time.Duration // Late is how long after its scheduled time the report was made.
	Clusters []Day
	Runs     []report.Run // Runs contains the runs that changed something or didn't succeed.
	Reads    int          // Reads counts the reads that succeeded.
	Slots    Slots
	Waiting  []report.Run   // Waiting contains the requests that wait for approval.
	Coming   []report.Event // Coming contains the waiting runs, and the next day's schedules and windows, in order.
	Audit    string         // Audit is the head of the audit log, as SEQ:HASH.
	Own      string         // Own says what is wrong with alsbot itself.
	// Snapshot describes the newest snapshot of alsbot's store, if store.snapshots has one.
	Snapshot string

	// Settled contains the IDs of unsuccessful runs, and the names of schedules with a missed time, that no longer need anybody.
	Settled []string
	// Lasting contains the successful runs that got no message, because people were already notified of their warning.
	// The field Why of each run contains the warning.
	Lasting []report.Run
	// Zone is the time zone of the report's texts. If it is nil, the zone of To is used.
	Zone *time.Location

	// OwnList contains the problems of alsbot itself.
	OwnList problem.List
}

// now returns the end of the report's day in the zone of its texts.
func (d Report) now() time.Time {
	if d.Zone == nil {
		return d.To
	}
	return d.To.In(d.Zone)
}

// Day is the part of a daily report about one cluster.
type Day struct {
	report.Cluster

	// These fields were read from the cluster. Each is nil or "" if it could not be read, and Unread says why.
	Roles       *model.RoleCount
	Patches     *model.PatchCount
	Maintenance string
	Others      []kato.Action // Others contains the kato commands that somebody ran without alsbot.
	Unread      []string

	Closed []string // Closed contains a clause for each of the cluster's channels that refuses messages.
}

// Slots counts the outcomes of the scheduled times. Came is the number of times according to the cron lines, so the other counts
// should add up to it.
type Slots struct {
	Came    int `json:"came"`
	Ran     int `json:"ran"`
	Skipped int `json:"skipped"`
	Missed  int `json:"missed"`
	Idle    int `json:"idle,omitzero"` // Idle counts runs that were requested in time and haven't begun.
	// Misses contains the schedules that missed a time.
	Misses []string `json:"misses,omitempty"`
	Paused []string `json:"paused,omitempty"` // Paused contains the names of the paused schedules.
}

// Count adds to d.Slots how often a schedule was due in the report's period, and whether it ran, was skipped or was missed each time.
// since is when the schedule's current cron line took effect. The caller derives d.Slots.Came, the number of due times,
// from that cron line. So Count adds only the times before since to Came.
func (d *Report) Count(tx store.Tx, schedule string, since time.Time) error {
	rows, err := runs.SlotsBetween(tx, schedule, d.From, d.To)
	if err != nil {
		return err
	}

	for _, row := range rows {
		times := 1 + row.More // A row also stands for earlier times that had the same outcome.
		if row.At.Before(since) {
			d.Slots.Came += times
		}

		var r runs.Run
		if row.Run != "" { // A skipped or missed time has no run.
			r, _, err = runs.Get(tx, row.Run)
			if err != nil {
				return err
			}
		}

		isChange := r.ID != "" && r.Effect != model.Read
		// Such a run still waits, or ended while it was waiting. A run that had nothing to do succeeds without a start.
		hasNotBegun := r.Started.IsZero() && r.State != runs.Succeeded
		switch {
		case isChange && hasNotBegun:
			d.Slots.Idle += times
		case row.Outcome == runs.SlotRan:
			d.Slots.Ran += times
		case row.Outcome == runs.SlotSkipped:
			d.Slots.Skipped += times
		case row.Outcome == runs.SlotMissed:
			d.Slots.Missed += times
			if !slices.Contains(d.Slots.Misses, schedule) {
				d.Slots.Misses = append(d.Slots.Misses, schedule)
			}
		}
	}

	return nil
}

// SeenSince returns the stored counts of the cluster's roles that are down, and of its waiting patches.
// Each is nil if it was read before at, or if the last attempt to read it failed.
func (d Day) SeenSince(at time.Time) (roles *model.RoleCount, patches *model.PatchCount) {
	isUsable := func(reading *report.LastRead) bool {
		// Failed is the ID of a later run that couldn't read the same again.
		return reading != nil && reading.Failed == "" && !reading.At.Before(at)
	}

	if isUsable(d.Cluster.Roles) {
		roles = d.Cluster.Roles.Data.Roles
	}
	if isUsable(d.Cluster.Patches) {
		patches = d.Cluster.Patches.Data.Patches
	}
	return roles, patches
}
