package runs

import (
	"errors"
	"time"

	"alsbot/store"
)

// Schedule is what the store knows of a schedule of the config.
type Schedule struct {
	Name string `json:"name"`
	Line string `json:"line"` // cron line and zone; a new one starts over
	// Command is the schedule's, with its cluster; "" by an early version. What became of
	// another one says nothing of it.
	Command string    `json:"command,omitempty"`
	From    time.Time `json:"from,omitzero"`  // when it got another command
	Since   time.Time `json:"since,omitzero"` // its slots count from here on
	Last    time.Time `json:"last"`           // every slot up to this time is on the ledger
	Paused  *Decision `json:"paused,omitempty"`
	Run     string    `json:"run,omitempty"`  // the last run
	Gone    bool      `json:"gone,omitempty"` // the config no longer has it
	// Failing names the first of the runs that have failed in a row; Failures
	// counts them.
	Failing  string `json:"failing,omitempty"`
	Failures int    `json:"failures,omitempty"`
	// Good is when a run last succeeded. Missed counts the scheduled times that
	// alsbot was down or late for. Early versions recorded neither.
	Good   time.Time `json:"good,omitzero"`
	Missed int       `json:"missed,omitempty"`
}

// Outcome is what happened at a scheduled time.
type Outcome string

// The outcomes of a slot.
const (
	SlotRan     Outcome = "ran"
	SlotSkipped Outcome = "skipped" // paused, or the last run was still active
	SlotMissed  Outcome = "missed"  // alsbot was down or late
)

// Slot is one row of the slot ledger: the outcome of one scheduled time.
type Slot struct {
	At      time.Time `json:"at"`
	Outcome Outcome   `json:"outcome"`
	Run     string    `json:"run,omitempty"`
	Why     string    `json:"why,omitempty"`
	More    int       `json:"more,omitempty"` // earlier slots with the same outcome and no row of their own
	// Frozen is true if a freeze has skipped it, of which the channel knows.
	Frozen bool `json:"frozen,omitempty"`
}

// The buckets of schedules. The scheduler writes them, and
// the end of a scheduled run.
var (
	Schedules = store.Bucket[Schedule]{Name: "schedules"} // name
	slots     = store.Bucket[Slot]{Name: "slots"}         // name/time
)

// PutSlot writes the row of one scheduled time.
func PutSlot(tx store.Tx, schedule string, s Slot) error {
	return slots.Put(tx, schedule+"/"+TimeKey(s.At), s)
}

// LastSlot returns the newest row of a schedule; ok is false if there is none.
func LastSlot(tx store.Tx, schedule string) (s Slot, ok bool, err error) {
	err = slots.Scan(tx, store.Range{Prefix: schedule + "/", Reverse: true}, func(_ string, row Slot) bool {
		s, ok = row, true
		return false
	})
	return s, ok, err
}

// SlotsBetween returns the rows of a schedule from one time up to, but not at,
// another one, newest first.
func SlotsBetween(tx store.Tx, schedule string, from, to time.Time) (rows []Slot, err error) {
	err = slots.Scan(tx, store.Range{Prefix: schedule + "/", Reverse: true}, func(_ string, row Slot) bool {
		if row.At.Before(to) && !row.At.Before(from) {
			rows = append(rows, row)
		}
		return !row.At.Before(from)
	})
	return rows, err
}

// ForgetSlots removes all but the newest keep rows of a schedule, at most most
// at once.
func ForgetSlots(tx store.Tx, schedule string, keep, most int) error {
	var old []string
	err := tx.Scan(slots.Name, schedule+"/", "", true, func(key string, _ []byte) bool { // no row is decoded: other writes wait
		if keep--; keep < 0 {
			old = append(old, key)
		}
		return len(old) < most
	})
	for _, key := range old {
		err = errors.Join(err, slots.Delete(tx, key))
	}
	return err
}
