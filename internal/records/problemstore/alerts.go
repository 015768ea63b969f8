package problemstore

import (
	"encoding/json"
	"time"

	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Voice says how people were notified of an alert.
type Voice string

// The voices.
const (
	Aloud    Voice = "aloud"  // The alert has its own message in the channel, and gets one when it ends.
	InThread Voice = "thread" // The alert is a reply in the thread of its cause, or of its own earlier alert.
	ByRun    Voice = "run"    // The message of a failed run reported the problem.
	ByRead   Voice = "read"   // The answer to a read reported the problem.
)

// Alert is the record of the notifications about some problems that began together.
type Alert struct {
	ID string `json:"id"`
	// Thread is the ID of the alert whose message opens the thread.
	Thread string `json:"thread"`
	Voice  Voice  `json:"voice"`
	// Kind is the kind of the alert's worst problem.
	Kind string `json:"kind"`
	// Open contains the subjects of the problems that last, each with its stage. Gone contains when each of the others ended.
	Open map[string]int       `json:"open,omitempty"`
	Gone map[string]time.Time `json:"gone,omitempty"`
	// Since is when the first problem began, and Notified is the time of the last message about the problems.
	Since    time.Time `json:"since"`
	Notified time.Time `json:"told"`
	// Returned is set while problems that had ended are back, and continue their earlier thread.
	Returned time.Time `json:"returned,omitzero"`
	// Informed contains the notification targets that were notified of the thread's cause.
	Informed []string `json:"mailed,omitempty"`
	// Sent contains the targets that got this alert, and so are notified of its end.
	Sent []string `json:"sent,omitempty"`
	// Over says in a clause what is true when the problems have ended.
	Over string `json:"over,omitempty"`

	// About contains the subjects with which the alert began. Release 1.6.0 didn't store them.
	About []string `json:"about,omitempty"`
	// Shown is the message in Slack that follows the problems, in JSON. It is empty once that message needs no further edit.
	Shown json.RawMessage `json:"shown,omitempty"`
	// Posted counts the alert's messages.
	Posted int `json:"posted,omitempty"`
}

// IsOpen reports whether one of the alert's problems lasts.
func (a Alert) IsOpen() bool { return len(a.Open) > 0 }

// HasThread reports whether the alert has a message in Slack.
func (a Alert) HasThread() bool { return a.Voice == Aloud || a.Voice == InThread }

// AlertsBucket holds the alerts. The key is cluster/ID, and the IDs sort in the order of their alerts.
var AlertsBucket = store.Bucket[Alert]{Name: clusterkeys.Problems}

// Alerts returns the alerts of a cluster, the oldest first. That includes alerts that just ended.
func Alerts(tx store.Tx, cluster string) (alerts []Alert, err error) {
	err = AlertsBucket.Scan(tx, store.Range{Prefix: cluster + "/"}, func(_ string, a Alert) bool {
		alerts = append(alerts, a)
		return true
	})
	return alerts, err
}

// Suppression says why people needn't be notified of a run's failure. A run without a Suppression is announced as usual.
type Suppression struct {
	// Thread is the thread of the alert about the failure's cause, or the ID of the first run that failed for that cause.
	// If Thread is empty, the run gets no message.
	Thread string `json:"thread,omitempty"`
	// Informed contains the notification targets that were already notified of that cause.
	Informed []string `json:"mailed,omitempty"`
}

// Suppressions holds the suppression of each run that has one. The key is the run's ID.
var Suppressions = store.Bucket[Suppression]{Name: "runs.hushed"}

// Mirror is the failure by which people were notified that hosts can't refresh their package lists. It counts until its schedule
// succeeds again.
type Mirror struct {
	Suppression
	Schedule string `json:"schedule"`
}

// Mirrors holds those failures. The key is channel/ID, where the ID is empty without Slack.
var Mirrors = store.Bucket[Mirror]{Name: "schedules.mirror"}

// Again is a scheduled run that failed, and on which alsbot is going to catch up.
type Again struct {
	Run string `json:"run"`
	// Slot is the run's scheduled time, and Since is when the first try was requested.
	Slot  time.Time `json:"slot"`
	Since time.Time `json:"since"`
	// Causes contains the subjects of the problems that have to end first. It is empty for a read that is simply tried again.
	Causes []string `json:"causes,omitempty"`
	// Due is when to try again. It is zero while a cause lasts.
	Due time.Time `json:"due,omitzero"`
	// IsRequested is true once the next try has its run.
	IsRequested bool `json:"requested,omitempty"`
}

// IsDue reports whether the next try has to be requested.
func (a Again) IsDue(now time.Time) bool {
	hasCome := !a.Due.IsZero() && !a.Due.After(now)
	return hasCome && !a.IsRequested
}

// FurtherTries holds the failed runs on which alsbot is going to catch up. The key is that of their schedule.
var FurtherTries = store.Bucket[Again]{Name: "schedules.again"}
