package runs

import (
	"errors"
	"time"

	"alsbot/store"
)

// Schedule is what the store knows of a schedule of the config.
type Schedule struct {
	Name string `json:"name"`
	Line string `json:"line"` // Line is the cron line with its zone. If it changes, the schedule starts over.
	// Command is the schedule's command with its cluster. Early versions left it empty. If it changes, the results of earlier runs
	// no longer count.
	Command string    `json:"command,omitempty"`
	From    time.Time `json:"from,omitzero"`  // From is when Command last changed.
	Since   time.Time `json:"since,omitzero"` // Since is the time from which slots count.
	Last    time.Time `json:"last"`           // Every slot up to Last is recorded.
	Paused  *Vote     `json:"paused,omitempty"`
	Run     string    `json:"run,omitempty"`  // Run is the ID of the last run.
	Gone    bool      `json:"gone,omitempty"` // Gone is true if the config no longer has the schedule.
	// Failing names the first of the runs that have failed in a row; Failures
	// counts them.
	Failing  string `json:"failing,omitempty"`
	Failures int    `json:"failures,omitempty"`
	// Good is when a run last succeeded. Missed counts the scheduled times that
	// alsbot was down or late for. Early versions recorded neither.
	Good   time.Time `json:"good,omitzero"`
	Missed int       `json:"missed,omitempty"`
	// AskedFor is the last time for which the schedule has requested approval, and Request is that run. A pause empties Request,
	// which withdraws the run.
	AskedFor time.Time `json:"asked_for,omitzero"`
	Request  string    `json:"request,omitempty"`
}

// SlotOutcome is what happened at a scheduled time.
type SlotOutcome string

// The outcomes of a slot.
const (
	SlotRan     SlotOutcome = "ran"
	SlotSkipped SlotOutcome = "skipped" // The schedule was paused, or its last run was still open.
	SlotMissed  SlotOutcome = "missed"  // alsbot was down or late, or nobody approved the run.
)

// Slot is one row of the slot ledger: the outcome of one scheduled time.
type Slot struct {
	At      time.Time   `json:"at"`
	Outcome SlotOutcome `json:"outcome"`
	Run     string      `json:"run,omitempty"`
	Why     string      `json:"why,omitempty"`
	More    int         `json:"more,omitempty"` // More counts earlier slots that had the same outcome and have no row.
	// Frozen is true if a freeze caused the skip. The channel already knows about the freeze.
	Frozen bool `json:"frozen,omitempty"`
	// Paused is true if the schedule was paused.
	Paused bool `json:"paused,omitempty"`
}

// The buckets of schedules are written by the scheduler, and at the end of a scheduled run.
var (
	Schedules = store.Bucket[Schedule]{Name: "schedules"} // The key is the schedule's name, with ` @CLUSTER` for a member.
	slots     = store.Bucket[Slot]{Name: "slots"}         // The key is name/time.
)

// MoveSchedules moves the records of schedules to other keys, all at once. keys maps each former key to the present one.
func MoveSchedules(tx store.Tx, keys map[string]string) (err error) {
	var moved []Schedule
	for from, to := range keys {
		s, _, unread := Schedules.Get(tx, from)
		s.Name = to
		moved = append(moved, s)
		err = errors.Join(err, unread, Schedules.Delete(tx, from))
	}

	for _, s := range moved {
		err = errors.Join(err, Schedules.Put(tx, s.Name, s))
	}

	for _, bucket := range []string{slots.Name, "notify.failures", "messages.said"} { // Their keys begin with a schedule's key.
		_, bad := moveKeys(tx, bucket, keys)
		err = errors.Join(err, bad)
	}

	return err
}

// PutSlot writes the row of one scheduled time.
func PutSlot(tx store.Tx, schedule string, s Slot) error {
	return slots.Put(tx, schedule+"/"+TimeKey(s.At), s)
}

// LastSlot returns the row of a schedule that was written last; ok is false if there is none. Rows with later times are from a clock that
// was ahead.
func LastSlot(tx store.Tx, schedule string) (s Slot, ok bool, err error) {
	known, _, unread := Schedules.Get(tx, schedule)
	err = slots.Scan(tx, store.Range{Prefix: schedule + "/", Reverse: true}, func(_ string, row Slot) bool {
		if known.Last.IsZero() || !row.At.After(known.Last) {
			s, ok = row, true
		}
		return !ok
	})
	return s, ok, errors.Join(err, unread)
}

// SlotsBetween returns the rows of a schedule whose time is at or after from, and before to. The newest comes first.
func SlotsBetween(tx store.Tx, schedule string, from, to time.Time) (rows []Slot, err error) {
	err = slots.Scan(tx, store.Range{Prefix: schedule + "/", Reverse: true}, func(_ string, row Slot) bool {
		if row.At.Before(to) && !row.At.Before(from) {
			rows = append(rows, row)
		}
		return !row.At.Before(from)
	})
	return rows, err
}

// ForgetSlots removes the rows of a schedule except for the newest keep. One call removes no more than most.
func ForgetSlots(tx store.Tx, schedule string, keep, most int) error {
	var old []string
	known, _, unread := Schedules.Get(tx, schedule)
	last := schedule + "/" + TimeKey(known.Last)

	// No row is decoded, because other writes wait for this transaction.
	err := tx.Scan(slots.Name, schedule+"/", "", true, func(key string, _ []byte) bool {
		if known.Last.IsZero() || key <= last { // The rows from a clock that was ahead take no other row's place.
			keep--
		}
		if keep < 0 {
			old = append(old, key)
		}
		return len(old) < most
	})

	err = errors.Join(err, unread)
	for _, key := range old {
		err = errors.Join(err, slots.Delete(tx, key))
	}

	return err
}
