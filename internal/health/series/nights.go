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

// This file shows the last nights of each series, in signs that differ without color too.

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

// Nights contains a sign for each of the last nights of each series, the oldest first. The key is a host and the name of a file.
// Both are "" for the exports of an ALS cluster.
type Nights map[[2]string]string

// ReadNights returns a row of signs, such as ✓✓✗✓, for each thing that a cluster backs up, with one sign for each of the last nights.
// A night is the 24 hours before the present time of day, so that the last sign is empty only if a backup is overdue.
// A night is good if one of its backups was verified, even if retention has removed the file since.
func ReadNights(tx store.Tx, cluster string, now time.Time) (Nights, error) {
	const day = 24 * time.Hour

	signsBySeries := map[[2]string][]string{}
	err := backupstore.Scan(tx, backupstore.NewestFirst(cluster), backupstore.All, func(_ string, backup backups.Archive) bool {
		nightsAgo := int(max(now.Sub(backup.Taken()), 0) / day)
		belongsToSeries := backup.File != "" || backup.Operation == "export cluster"
		if nightsAgo >= nightsShown || !belongsToSeries {
			return now.Sub(backup.At) < nightsShown*day // Stop at the first such backup that also ended before the nights.
		}

		// The exports of an ALS cluster have no File, and keep the empty key.
		key := [2]string{}
		if backup.File != "" {
			state := stateOf(backup, nil)
			key = [2]string{state.Host, state.Name}
		}
		if signsBySeries[key] == nil {
			signsBySeries[key] = slices.Repeat([]string{nightEmpty}, nightsShown)
		}

		signs := signsBySeries[key]
		night := nightsShown - 1 - nightsAgo
		signs[night] = betterSign(signs[night], signOf(backup))
		return true
	})

	// After an error, the nights that were read so far are still returned, so that a screen can show them.
	nights := Nights{}
	for key, signs := range signsBySeries {
		nights[key] = strings.Join(signs, "")
	}
	return nights, err
}

// signsByRank contains the signs, the best first. The best backup of a night gives the night its sign.
var signsByRank = []string{nightGood, nightPartial, nightFailed, nightEmpty}

// betterSign returns the better of two signs.
func betterSign(a, b string) string {
	if slices.Index(signsByRank, b) < slices.Index(signsByRank, a) {
		return b
	}
	return a
}

// signOf returns the sign for a backup in the row of the last nights: failed, incomplete or good. A failed test restore counts as failed.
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

// AddTo puts the signs of the last nights, such as ✓✓✗✓, before the text of each backup's row on a screen.
// states lists the things that are backed up, whose names are the heads of the rows.
func (n Nights) AddTo(screen []model.Line, states []State) {
	signs := map[string]string{}
	for _, s := range states {
		signs[s.String()] = n[[2]string{s.Host, s.Name}]
	}

	for i, row := range screen {
		screen[i].Text = strings.TrimSpace(signs[row.Head] + " " + row.Text)
	}
}
