package report

import (
	"errors"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/als/kato"
	"alsbot/runs"
	"alsbot/store"
)

// Daily is what a daily report tells: what happened between two times, and what is known of the
// clusters at its end.
type Daily struct {
	From     time.Time     `json:"from"`
	To       time.Time     `json:"to"`
	Late     time.Duration `json:"late,omitzero"` // that the report comes after its time
	Clusters []Day         `json:"clusters"`
	Runs     []Run         `json:"runs"`  // that changed something or did not end well
	Looks    int           `json:"looks"` // that ended well
	Slots    Slots         `json:"slots"`
	Waiting  []Run         `json:"waiting"`       // requests that wait for approval
	Coming   []Event       `json:"coming"`        // the runs that wait, and the schedules and windows of the next day, in order
	Audit    string        `json:"audit"`         // the head of the audit log, as SEQ:HASH
	Own      string        `json:"own,omitempty"` // says what is wrong with alsbot itself

	// Zone is that of the times in the report's texts; nil means the zone of To.
	Zone *time.Location `json:"-"`
}

// now returns the end of the report's day in the zone of its texts.
func (d Daily) now() time.Time {
	if d.Zone == nil {
		return d.To
	}
	return d.To.In(d.Zone)
}

// Day is what a daily report tells of one cluster.
type Day struct {
	Cluster

	// What a look has found. Each is nil or "" if it could not be read; Unread says why.
	Roles       *als.RoleCount  `json:"roles"`
	Patches     *als.PatchCount `json:"patches"`
	Maintenance string          `json:"maintenance"`
	Others      []kato.Action   `json:"others"` // kato's commands that alsbot has not run
	Unread      []string        `json:"unread,omitempty"`

	Closed []string `json:"closed,omitempty"` // says, each as a clause, which of its channels take no messages
}

// Slots counts what became of the scheduled times. Came is how many the cron lines have, so the
// others should add up to it.
type Slots struct {
	Came    int `json:"came"`
	Ran     int `json:"ran"`
	Skipped int `json:"skipped"`
	Missed  int `json:"missed"`
	Idle    int `json:"idle,omitzero"` // requested in time, but the command hasn't begun
	// Misses has the schedules that missed a time.
	Misses []string `json:"misses,omitempty"`
	Paused []string `json:"paused,omitempty"` // schedules
}

// Count counts what became of a schedule's times. Those before since are of a cron line that it has no longer.
func (d *Daily) Count(tx store.Tx, schedule string, since time.Time) error {
	rows, err := runs.SlotsBetween(tx, schedule, d.From, d.To)
	for _, row := range rows {
		n := 1 + row.More
		if row.At.Before(since) {
			d.Slots.Came += n
		}
		var r runs.Run
		if row.Run != "" { // the others have none
			var bad error
			r, _, bad = runs.Get(tx, row.Run)
			err = errors.Join(err, bad)
		}
		switch {
		case r.ID != "" && r.Effect != als.Read && r.Started.IsZero(): // it waits, or ended before its turn
			d.Slots.Idle += n
		case row.Outcome == runs.SlotRan:
			d.Slots.Ran += n
		case row.Outcome == runs.SlotSkipped:
			d.Slots.Skipped += n
		case row.Outcome == runs.SlotMissed:
			d.Slots.Missed += n
			if !slices.Contains(d.Slots.Misses, schedule) {
				d.Slots.Misses = append(d.Slots.Misses, schedule)
			}
		}
	}
	return err
}

// SeenSince returns the roles and patches that were read since a time, each nil if the last attempt failed.
func (d Day) SeenSince(at time.Time) (roles *als.RoleCount, patches *als.PatchCount) {
	if l := d.Cluster.Roles; l != nil && l.Failed == "" && !l.At.Before(at) {
		roles = l.Data.Roles
	}
	if l := d.Cluster.Patches; l != nil && l.Failed == "" && !l.At.Before(at) {
		patches = l.Data.Patches
	}
	return roles, patches
}
