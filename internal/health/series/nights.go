package series

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/backupstore"
	"alsbot/store"
)

// This file shows the last nights of each series, in signs that differ without colour too.

const nightsShown = 14

// The signs of a night.
const (
	nightGood    = "✓"
	nightPartial = "△"
	nightFailed  = "✗"
	nightEmpty   = "·"
)

// NightsLegend explains the signs.
const NightsLegend = "Last 14 nights (" + nightGood + " good, " + nightPartial + " incomplete, " + nightFailed + " failed, " +
	nightEmpty + " none)"

// Nights has a sign for each of the last nights of each series, the oldest first. The key is a host and the name of a file. Both are ""
// for the exports of an ALS cluster.
type Nights map[[2]string]string

// ReadNights reads the records of the last nights. A night is the 24 hours before the present time of day, so that the last sign is
// empty only if a backup is overdue. It is good if one of its backups was verified, even if retention has removed the file since.
func ReadNights(tx store.Tx, cluster string, now time.Time) (Nights, error) {
	const day = 24 * time.Hour
	signs := map[[2]string][]string{}
	err := backupstore.Scan(tx, backupstore.NewestFirst(cluster), backupstore.All, func(_ string, a backups.Archive) bool {
		night := nightsShown - 1 - int(max(now.Sub(a.Taken()), 0)/day)
		if night < 0 || a.File == "" && a.Operation != "export cluster" {
			return now.Sub(a.At) < nightsShown*day
		}

		key := [2]string{}
		if a.File != "" {
			s := stateOf(a, nil)
			key = [2]string{s.Host, s.Name}
		}

		if signs[key] == nil {
			signs[key] = slices.Repeat([]string{nightEmpty}, nightsShown)
		}
		if sign := signOf(a); slices.Index(signsByRank, sign) < slices.Index(signsByRank, signs[key][night]) {
			signs[key][night] = sign
		}

		return true
	})

	nights := Nights{}
	for key, some := range signs {
		nights[key] = strings.Join(some, "")
	}

	return nights, err
}

// signsByRank has the signs, the best first. The best backup of a night gives it its sign.
var signsByRank = []string{nightGood, nightPartial, nightFailed, nightEmpty}

func signOf(a backups.Archive) string {
	switch {
	case a.Verdict != backups.Verified, a.FailedRehearsal():
		return nightFailed
	case a.IsIncomplete():
		return nightPartial
	}
	return nightGood
}

// OfExports returns the signs of an ALS cluster's exports, or "".
func (n Nights) OfExports() string { return n[[2]string{}] }

// AddTo puts the signs of each series before the text of its row.
func (n Nights) AddTo(screen []model.Line, all []State) {
	signs := map[string]string{}
	for _, s := range all {
		signs[s.String()] = n[[2]string{s.Host, s.Name}]
	}

	for i, row := range screen {
		screen[i].Text = strings.TrimSpace(signs[row.Head] + " " + row.Text)
	}
}
