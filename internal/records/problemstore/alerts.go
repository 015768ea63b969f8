package problemstore

import (
	"encoding/json"
	"time"

	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Voice says how people have heard of an alert.
type Voice string

// The voices.
const (
	Aloud    Voice = "aloud"  // The alert has its own message in the channel, and gets one when it ends.
	InThread Voice = "thread" // The alert is a reply to that of its cause, or to its own earlier one.
	ByRun    Voice = "run"    // The message of a run that has failed has said it.
	ByRead   Voice = "read"   // The answer to a read has said it.
)

// Alert is what people have been told of some problems that began together.
type Alert struct {
	ID string `json:"id"`
	// Thread is the ID of the alert whose message opens the thread.
	Thread string `json:"thread"`
	Voice  Voice  `json:"voice"`
	// Kind is that of its worst problem.
	Kind string `json:"kind"`
	// Open has the subjects of the problems that last, each with its stage. Gone has when each of the others has ended.
	Open map[string]int       `json:"open,omitempty"`
	Gone map[string]time.Time `json:"gone,omitempty"`
	// Since is when the first problem began, and Notified is the last message about them.
	Since    time.Time `json:"since"`
	Notified time.Time `json:"told"`
	// Returned is set while the problems continue the thread in which they had ended.
	Returned time.Time `json:"returned,omitzero"`
	// Informed has the targets of notify that have heard of the thread's cause.
	Informed []string `json:"mailed,omitempty"`
	// Sent has the targets that have got this alert, and so get its end.
	Sent []string `json:"sent,omitempty"`
	// Over says in a clause what is true when the problems have ended.
	Over string `json:"over,omitempty"`

	// About has the subjects with which the alert has begun. 1.6.0 didn't store them.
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

// AlertsBucket has the key cluster/ID. IDs are in the order of their alerts.
var AlertsBucket = store.Bucket[Alert]{Name: clusterkeys.Problems}

// Alerts returns the alerts of a cluster, the oldest first. Those that have just ended are among them.
func Alerts(tx store.Tx, cluster string) (all []Alert, err error) {
	err = AlertsBucket.Scan(tx, store.Range{Prefix: cluster + "/"}, func(_ string, a Alert) bool {
		all = append(all, a)
		return true
	})
	return all, err
}

// Suppression says why the failure of a run is no news. A run without a Suppression is announced as usual.
type Suppression struct {
	// Thread is the thread of the alert about the failure's cause, or the ID of the run that has met it first.
	// Without one, the run gets no message.
	Thread string `json:"thread,omitempty"`
	// Informed has the targets of notify that have heard of that cause.
	Informed []string `json:"mailed,omitempty"`
}

// Suppressions has the ID of a run as its key.
var Suppressions = store.Bucket[Suppression]{Name: "runs.hushed"}

// Mirror is the failure from which people have learnt that hosts can't refresh their package lists. It counts until its schedule works.
type Mirror struct {
	Suppression
	Schedule string `json:"schedule"`
}

// Mirrors has the key channel/ID, where the ID is empty without Slack.
var Mirrors = store.Bucket[Mirror]{Name: "schedules.mirror"}

// Again is a scheduled run that has failed, and that alsbot is going to make up.
type Again struct {
	Run string `json:"run"`
	// Slot is its scheduled time, and Since is when the first try was requested.
	Slot  time.Time `json:"slot"`
	Since time.Time `json:"since"`
	// Causes has the subjects of the problems that have to end first, and is empty for a read that is simply tried again.
	Causes []string `json:"causes,omitempty"`
	// Due is when to try again. It is zero while a cause lasts.
	Due time.Time `json:"due,omitzero"`
	// IsRequested is true once the next try has its run.
	IsRequested bool `json:"requested,omitempty"`
}

// IsDue reports whether the next try has to be requested.
func (a Again) IsDue(now time.Time) bool {
	return !a.IsRequested && !a.Due.IsZero() && !a.Due.After(now)
}

// FurtherTries has the key of a schedule.
var FurtherTries = store.Bucket[Again]{Name: "schedules.again"}
