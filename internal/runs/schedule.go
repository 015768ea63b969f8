package runs

import (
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
	// Failing names the first of the runs that failed in a row, and Failures counts those runs.
	Failing  string `json:"failing,omitempty"`
	Failures int    `json:"failures,omitempty"`
	// Good is when a run last succeeded. Missed counts the scheduled times for which alsbot was down or late. Early versions
	// recorded neither.
	Good   time.Time `json:"good,omitzero"`
	Missed int       `json:"missed,omitempty"`
	// AskedFor is the last slot for which the schedule requested approval, and Request is that run. A pause empties Request,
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

// MoveSchedules moves the records of schedules to other keys, all at once, together with their histories. keys maps each former key to
// the present one. A key is a schedule's name, followed by ` @CLUSTER` for one cluster of a group.
func MoveSchedules(tx store.Tx, keys map[string]string) error {
	// All old keys are deleted first, so that one schedule may take the key that another gives up.
	var moved []Schedule
	for from, to := range keys {
		schedule, _, err := Schedules.Get(tx, from)
		if err != nil {
			return err
		}
		if err := Schedules.Delete(tx, from); err != nil {
			return err
		}

		schedule.Name = to
		moved = append(moved, schedule)
	}

	for _, schedule := range moved {
		if err := Schedules.Put(tx, schedule.Name, schedule); err != nil {
			return err
		}
	}

	for _, bucket := range []string{slots.Name, "notify.failures", "messages.said"} { // Their keys begin with a schedule's key.
		if _, err := moveKeys(tx, bucket, keys); err != nil {
			return err
		}
	}

	return nil
}

// PutSlot writes the row of one scheduled time.
func PutSlot(tx store.Tx, schedule string, s Slot) error {
	return slots.Put(tx, schedule+"/"+TimeKey(s.At), s)
}

// LastSlot returns what happened at a schedule's latest recorded time: whether it ran, was skipped or was missed. ok is false if there
// is no such row. It skips the rows with times after Schedule.Last, which are from a clock that was ahead.
func LastSlot(tx store.Tx, schedule string) (slot Slot, ok bool, err error) {
	stored, _, err := Schedules.Get(tx, schedule)
	if err != nil {
		return Slot{}, false, err
	}

	err = slots.Scan(tx, store.Range{Prefix: schedule + "/", Reverse: true}, func(_ string, row Slot) bool {
		isFromFastClock := !stored.Last.IsZero() && row.At.After(stored.Last)
		if isFromFastClock {
			return true
		}
		slot, ok = row, true
		return false
	})
	return slot, ok, err
}

// SlotsBetween returns what happened at each scheduled time of a schedule, such as a run or a miss. It covers the times at or after
// from, and before to. The newest comes first.
func SlotsBetween(tx store.Tx, schedule string, from, to time.Time) (rows []Slot, err error) {
	err = slots.Scan(tx, store.Range{Prefix: schedule + "/", Reverse: true}, func(_ string, row Slot) bool {
		if row.At.Before(from) {
			return false
		}
		if row.At.Before(to) {
			rows = append(rows, row)
		}
		return true
	})
	return rows, err
}

// ForgetSlots trims a schedule's history, which has a row for each scheduled time, to the newest `keep` rows.
// One call removes at most `most` rows.
func ForgetSlots(tx store.Tx, schedule string, keep, most int) error {
	stored, _, err := Schedules.Get(tx, schedule)
	if err != nil {
		return err
	}
	lastKey := schedule + "/" + TimeKey(stored.Last)

	// No row is decoded, because other writes wait for this transaction.
	const newestFirst = true
	var oldKeys []string
	numCounted := 0
	if err := tx.Scan(slots.Name, schedule+"/", "", newestFirst, func(key string, _ []byte) bool {
		// The rows from a clock that was ahead don't count, so that they take no other row's place.
		isFromFastClock := !stored.Last.IsZero() && key > lastKey
		if !isFromFastClock {
			numCounted++
		}
		if numCounted > keep {
			oldKeys = append(oldKeys, key)
		}
		return len(oldKeys) < most
	}); err != nil {
		return err
	}

	for _, key := range oldKeys {
		if err := slots.Delete(tx, key); err != nil {
			return err
		}
	}

	return nil
}
