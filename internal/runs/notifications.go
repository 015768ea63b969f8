package runs

import (
	"context"
	"time"

	"alsbot/store"
)

// Notification is a message for a target outside Slack. It is committed together with the change that it reports. Each target has
// its own rows, so no target waits for another target or for Slack.
type Notification struct {
	Seq     uint64    `json:"seq"`
	To      string    `json:"to"`               // To is a target's name in the config, or a result of RecipientOf or PingOf.
	Signal  Signal    `json:"signal,omitempty"` // Signal is set only for pings.
	Run     string    `json:"run,omitempty"`
	Cluster string    `json:"cluster,omitempty"`
	Text    string    `json:"text"`
	Report  string    `json:"report,omitempty"` // Report is a text of many lines, such as the daily report. Text is then its title.
	Detail  string    `json:"detail,omitempty"` // Detail follows Text in a mail: the next steps.
	At      time.Time `json:"at"`

	// HasOutput is true if the run's record contains details that the notification leaves out, such as the end of a journal.
	HasOutput bool `json:"has_output,omitempty"`
}

// Signal is what a ping reports about a scheduled run.
type Signal string

// The signals.
const (
	SignalStart   Signal = "start"
	SignalSuccess Signal = "success"
	SignalFail    Signal = "fail"
)

// PingOf returns the target name for the pings of a schedule. It can't collide with a name in the config, which has no colon.
func PingOf(schedule string) string { return "ping:" + schedule }

// RecipientOf returns the target name for one address of a mail target.
func RecipientOf(target, address string) string { return target + ":" + address }

var notifications = store.Bucket[Notification]{Name: "notifications"} // The key is target/sequence.

// Notify stores a copy of a notification for each target. Each copy gets a sequence number, and the present time if n has no time.
func Notify(tx store.Tx, n Notification, targets ...string) (err error) {
	for _, target := range targets {
		n.To = target
		if n.Seq, err = nextSeq(tx, notifications.Name, n.To+"/"); err != nil {
			return err
		}

		if n.At.IsZero() {
			n.At = time.Now()
		}

		if err := notifications.Put(tx, n.key(), n); err != nil {
			return err
		}
	}

	return nil
}

func (n Notification) key() string { return n.To + "/" + outboxKey(n.Seq) }

// Notified deletes a notification that was sent, or that alsbot gave up sending.
func Notified(tx store.Tx, n Notification) error { return notifications.Delete(tx, n.key()) }

// EachNotification calls fn with the unsent notifications of a target, oldest first, until fn returns false. An empty target selects
// all targets.
func EachNotification(tx store.Tx, target string, fn func(n Notification) bool) error {
	if target != "" {
		target += "/"
	}
	return notifications.Scan(tx, store.Range{Prefix: target}, func(_ string, n Notification) bool { return fn(n) })
}

// NotificationsChanged returns a channel that receives a value whenever there may be new notifications, until ctx ends.
func NotificationsChanged(ctx context.Context, st store.Store) <-chan struct{} {
	return st.Watch(ctx, notifications.Name)
}
