// Package problemstore keeps what the list of problems needs beside the other records: what checks found, what people muted, and what
// people were notified of.
package problemstore

import (
	"time"

	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Itself takes the place of a cluster's name for the problems of alsbot itself.
const Itself = ""

// Backups contains the facts about a cluster's backups that their own records lack.
type Backups struct {
	// Began is when alsbot first tracked the cluster's problems. What wasn't reported by then stays unreported.
	Began time.Time `json:"began,omitzero"`
	// Ended contains the last backup of each series that ended and needs nobody's attention, by the series' name.
	Ended map[string]string `json:"ended,omitempty"`
	// Rehearsals contains the last rehearsal that failed, by the name of its series. The name "" stands for all series.
	Rehearsals map[string]Failure `json:"rehearsals,omitempty"`
	// ExposedIfOwn contains the hosts that have their only copies on the same disk as their data, if alsbot runs on them.
	ExposedIfOwn []string `json:"exposed_if_own,omitempty"`
}

// Failure is a run that failed.
type Failure struct {
	Run string    `json:"run"`
	At  time.Time `json:"at"`
	Why string    `json:"why,omitempty"`
}

var backupFacts = store.Bucket[Backups]{Name: clusterkeys.BackupFacts}

// BackupsOf returns the facts about a cluster's backups.
func BackupsOf(tx store.Tx, cluster string) (Backups, error) {
	facts, _, err := backupFacts.Get(tx, cluster)
	return facts, err
}

// UpdateBackups changes the facts about a cluster's backups that their own records lack, such as the last failed test restore.
// The maps that change gets aren't nil.
func UpdateBackups(tx store.Tx, cluster string, change func(*Backups)) error {
	facts, err := BackupsOf(tx, cluster)
	if err != nil {
		return err
	}

	if facts.Ended == nil {
		facts.Ended = map[string]string{}
	}
	if facts.Rehearsals == nil {
		facts.Rehearsals = map[string]Failure{}
	}

	change(&facts)
	return backupFacts.Put(tx, cluster, facts)
}

// Outage is the time from the first message that a notification target missed to the next message that it gets.
type Outage struct {
	Since    time.Time `json:"since"`
	Notified time.Time `json:"told"`
	More     int       `json:"more,omitempty"` // More counts the messages missed since Notified.
	Why      string    `json:"why,omitempty"`
}

// Outages holds the present outages. The key is the name of a target, or of one of its recipients.
var Outages = store.Bucket[Outage]{Name: "notify.outages"}

// RefusedTokens contains a row for each token that Slack refuses, under its key in the config. Why is Slack's code for the error.
var RefusedTokens = store.Bucket[Outage]{Name: "slack.refused"}

// IsTokenRefused reports whether Slack refuses any of alsbot's tokens, according to RefusedTokens.
func IsTokenRefused(tx store.Tx) (isRefused bool, err error) {
	err = RefusedTokens.Scan(tx, store.Range{}, func(string, Outage) bool {
		isRefused = true
		return false
	})
	return isRefused, err
}
