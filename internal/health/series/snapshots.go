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

// snapshotLimit is how old the newest snapshot of alsbot's store may be. It allows a daily one the usual margin.
const snapshotLimit = 24*time.Hour + margin

// Snapshots is how the snapshots of alsbot's store stand.
type Snapshots struct {
	Overview
	why string // why is the reason for which a location has failed.
}

// ReadSnapshots returns the standing of the snapshots. It has one series, or none if the config wants no snapshots.
func ReadSnapshots(tx store.Tx, cfg *config.Config, now time.Time) (Snapshots, error) {
	all := Snapshots{Now: now, Limit: snapshotLimit}
	if len(cfg.Store.Snapshots.To) == 0 {
		return all, nil
	}

	status, err := snapshotstore.Get(tx)
	s := State{Name: "alsbot's store", Last: backups.Failed, Due: cmp.Or(status.Since, now).Add(margin)}
	for _, where := range cfg.Store.Snapshots.To {
		l := status.Locations[where]
		s.Locations = append(s.Locations, Location{Place: where, Newest: l.Good, Missing: l.Failing})
		all.why = cmp.Or(all.why, l.Why)
		if l.Failing.IsZero() {
			s.Last = backups.Verified
		}
		if !l.Good.IsZero() && (s.Good == nil || l.Good.After(s.Good.At)) {
			s.Good = &backups.Archive{At: l.Good, Size: l.Size, Verdict: backups.Verified}
			s.Due = l.Good.Add(snapshotLimit)
		}
	}

	all.Series = []State{s}
	return all, err
}

// Trouble says, as a clause, what is wrong with the snapshots; "" if nothing.
func (s Snapshots) Trouble() string {
	fault, found := s.Worst()
	if fault == Fine {
		return ""
	}

	last := "there is no good one"
	if good := found[0].Good; good != nil {
		last = "the last good one is " + prose.Age(s.Now, good.At) + " old"
	}

	switch fault {
	case Failed:
		return fmt.Sprintf("the snapshot of its store has failed, and %s (%s)", last, s.why)
	case Uncopied:
		return fmt.Sprintf("the snapshot of its store is missing in %s (%s)", found[0].Behind(s.Now)[0].Place, s.why)
	default:
		return "the snapshot of its store is overdue, and " + last
	}
}

// Newest returns the newest good snapshot, or nil.
func (s Snapshots) Newest() *backups.Archive {
	if len(s.Series) == 0 {
		return nil
	}
	return s.Series[0].Good
}

// Words describes the newest good snapshot; "" if there is none.
func (s Snapshots) Words() string {
	good := s.Newest()
	if good == nil {
		return ""
	}
	return fmt.Sprintf("%s old, %s, read back in %d of %s", prose.Age(s.Now, good.At), prose.Size(good.Size),
		len(s.Series[0].Locations)-len(s.Series[0].Behind(s.Now.Add(copiesWithin))), prose.Count(len(s.Series[0].Locations), "location"))
}
