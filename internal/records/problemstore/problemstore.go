// Package problemstore keeps what the list of problems needs beside the other records: what checks have sighted, what people have muted,
// and what they have been told.
package problemstore

import (
	"time"

	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Itself takes the place of a cluster's name for the problems of alsbot itself.
const Itself = ""

// Backups has the facts about a cluster's backups that their own records lack.
type Backups struct {
	// Began is when alsbot first followed the cluster's problems. What was quiet by then stays quiet.
	Began time.Time `json:"began,omitzero"`
	// Ended has the last backup of each series whose end needs nobody, by the series' name.
	Ended map[string]string `json:"ended,omitempty"`
	// Rehearsals has the last rehearsal that has failed, by the name of its series. The name "" stands for all series.
	Rehearsals map[string]Failure `json:"rehearsals,omitempty"`
	// ExposedIfOwn has the hosts that have their only copies on the disk of their data, if alsbot runs on them.
	ExposedIfOwn []string `json:"exposed_if_own,omitempty"`
}

// Failure is a run that has failed.
type Failure struct {
	Run string    `json:"run"`
	At  time.Time `json:"at"`
	Why string    `json:"why,omitempty"`
}

var backupFacts = store.Bucket[Backups]{Name: clusterkeys.BackupFacts}

// BackupsOf returns the facts about a cluster's backups.
func BackupsOf(tx store.Tx, cluster string) (Backups, error) {
	b, _, err := backupFacts.Get(tx, cluster)
	return b, err
}

// UpdateBackups changes those facts. The maps that change gets aren't nil.
func UpdateBackups(tx store.Tx, cluster string, change func(*Backups)) error {
	b, err := BackupsOf(tx, cluster)
	if err != nil {
		return err
	}

	if b.Ended == nil {
		b.Ended = map[string]string{}
	}
	if b.Rehearsals == nil {
		b.Rehearsals = map[string]Failure{}
	}

	change(&b)
	return backupFacts.Put(tx, cluster, b)
}

// Outage is the time from the first message that a target of notify has missed to the next message that it gets.
type Outage struct {
	Since    time.Time `json:"since"`
	Notified time.Time `json:"told"`
	More     int       `json:"more,omitempty"` // More counts the messages missed since Notified.
	Why      string    `json:"why,omitempty"`
}

// Outages has the name of a target or of one of its recipients as its key.
var Outages = store.Bucket[Outage]{Name: "notify.outages"}

// RefusedTokens has a row for each token that Slack refuses, under its key in the config. Why is Slack's code for the error.
var RefusedTokens = store.Bucket[Outage]{Name: "slack.refused"}

// IsTokenRefused reports whether that bucket has a row.
func IsTokenRefused(tx store.Tx) (isRefused bool, err error) {
	err = RefusedTokens.Scan(tx, store.Range{}, func(string, Outage) bool { isRefused = true; return false })
	return isRefused, err
}
