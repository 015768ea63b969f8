package series

import (
	"cmp"
	"fmt"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/snapshotstore"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// snapshotLimit is how old the newest snapshot of alsbot's store may be. It allows a daily snapshot the usual margin.
const snapshotLimit = 24*time.Hour + margin

// Snapshots is the state of the snapshots of alsbot's store.
type Snapshots struct {
	Overview
	why string // why is the reason why the first failing location failed.
}

// ReadSnapshots returns the state of the snapshots of alsbot's own store, in the form of a backup series, so that the same rules judge it.
// The result has no series if the config has no snapshots. The snapshots count as failed only if all their locations fail.
func ReadSnapshots(tx store.Tx, cfg *config.Config, now time.Time) (Snapshots, error) {
	snapshots := Snapshots{Now: now, Limit: snapshotLimit}
	if len(cfg.Store.Snapshots.To) == 0 {
		return snapshots, nil
	}

	// The series is returned together with any error, because the metrics report it even if its record can't be read.
	status, err := snapshotstore.Get(tx)

	state := State{Name: "alsbot's store", Last: backups.Failed, Due: cmp.Or(status.Since, now).Add(margin)}
	for _, place := range cfg.Store.Snapshots.To {
		location := status.Locations[place]
		state.Locations = append(state.Locations, Location{Place: place, Newest: location.Good, Missing: location.Failing})
		snapshots.why = cmp.Or(snapshots.why, location.Why)
		if location.Failing.IsZero() {
			state.Last = backups.Verified
		}

		isNewest := state.Good == nil || location.Good.After(state.Good.At)
		if !location.Good.IsZero() && isNewest {
			state.Good = &backups.Archive{At: location.Good, Size: location.Size, Verdict: backups.Verified}
			state.Due = location.Good.Add(snapshotLimit)
		}
	}

	snapshots.Series = []State{state}
	return snapshots, err
}

// Trouble says, as a clause, what is wrong with the snapshots; "" if nothing.
func (s Snapshots) Trouble() string {
	fault, affected := s.Worst()
	if fault == Fine {
		return ""
	}

	lastGood := "there is no good one"
	if good := affected[0].Good; good != nil {
		lastGood = "the last good one is " + prose.Age(s.Now, good.At) + " old"
	}

	switch fault {
	case Failed:
		return fmt.Sprintf("the snapshot of its store has failed, and %s (%s)", lastGood, s.why)
	// Some locations work, and at least one has failed for too long.
	case Uncopied:
		return fmt.Sprintf("the snapshot of its store is missing in %s (%s)", affected[0].Behind(s.Now)[0].Place, s.why)
	default:
		return "the snapshot of its store is overdue, and " + lastGood
	}
}

// Newest returns the newest good snapshot, or nil.
func (s Snapshots) Newest() *backups.Archive {
	if len(s.Series) == 0 {
		return nil
	}
	return s.Series[0].Good
}

// Words gives the age and the size of the newest good snapshot of alsbot's store, and counts the working locations. It is "" without one.
func (s Snapshots) Words() string {
	good := s.Newest()
	if good == nil {
		return ""
	}

	// Behind ignores failures that are younger than copiesWithin. Asking about a later time makes those count too.
	state := s.Series[0]
	working := len(state.Locations) - len(state.Behind(s.Now.Add(copiesWithin)))
	return fmt.Sprintf("%s old, %s, read back in %d of %s", prose.Age(s.Now, good.At), prose.Size(good.Size),
		working, prose.Count(len(state.Locations), "location"))
}
