package runs

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// Kind is the subject of an outbox row.
type Kind string

// The kinds of outbox rows.
const (
	PostRun      Kind = "run"      // Update the run's message.
	PostApproval Kind = "approval" // Update the message of the approval request.
	PostSheet    Kind = "sheet"    // Post the table of all hosts as a file in the run's thread.
	PostOutput   Kind = "output"   // Post the run's output in its thread.
	PostFile     Kind = "file"     // Send the file of the run's verdict to the requester.
	PostPlan     Kind = "plan"     // Post the whole plan as a file in the thread of the approval request.
	PostFollowUp Kind = "followup" // Post Text in the thread of a run that ended.
	PostNotice   Kind = "notice"   // Mention the requester in the run's thread.
	PostFailure  Kind = "failure"  // Mention those responsible for a run that failed unattended. Text may replace its result.
	PostReminder Kind = "reminder" // Mention the approvers in the request's thread.
	PostAlarm    Kind = "alarm"    // Post Text where approvers read, and mention them and the requester.
	PostChannel  Kind = "channel"  // Post Text in the cluster's channel.
	PostChanges  Kind = "changes"  // Send a person the list of changes that Text describes.
)

// Outgoing is one row of the outbox: a message to send, committed together with the change that it reports. The sender deletes the
// row once the message is sent.
type Outgoing struct {
	Seq     uint64    `json:"seq"`
	Kind    Kind      `json:"kind"`
	Run     string    `json:"run,omitempty"`
	Cluster string    `json:"cluster,omitempty"`
	Origin  Origin    `json:"origin,omitzero"`
	Text    string    `json:"text,omitempty"`
	At      time.Time `json:"at"`
	// Solved is true if Text says that a problem is over.
	Solved bool `json:"solved,omitempty"`
}

var outbox = store.Bucket[Outgoing]{Name: "outbox"} // The key is the sequence number.

// Post adds a row to the outbox and gives it its sequence number and time.
func Post(tx store.Tx, row Outgoing) (err error) {
	if row.Seq, err = nextSeq(tx, outbox.Name, ""); err != nil {
		return err
	}
	row.At = time.Now()
	return outbox.Put(tx, outboxKey(row.Seq), row)
}

// Alarm notifies a run's requester and approvers in Slack, and the given targets outside Slack.
func Alarm(tx store.Tx, r *Run, text string, targets []string) error {
	if err := Post(tx, Outgoing{Kind: PostAlarm, Run: r.ID, Cluster: r.Request.Cluster, Text: text}); err != nil {
		return err
	}
	return Notify(tx, Notification{Run: r.ID, Cluster: r.Request.Cluster, Text: text}, targets...)
}

// nextSeq returns a sequence number above those in a bucket's keys that begin with prefix. The number is at least the present time
// in nanoseconds, so that no number is used again after the bucket was empty.
func nextSeq(tx store.Tx, bucket, prefix string) (uint64, error) {
	fromClock := uint64(time.Now().UnixNano())

	const lastKeyFirst = true
	lastKey := ""
	if err := tx.Scan(bucket, prefix, "", lastKeyFirst, func(key string, _ []byte) bool {
		lastKey = key
		return false
	}); err != nil {
		return 0, err
	}
	if lastKey == "" {
		return fromClock, nil
	}

	last, err := strconv.ParseUint(lastKey[len(prefix):], 16, 64)
	if err != nil {
		return 0, err
	}
	return max(fromClock, last+1), nil
}

// outboxKey renders a sequence number as a key that sorts by the number.
func outboxKey(seq uint64) string { return fmt.Sprintf("%016x", seq) }

// Sent deletes a row from the outbox. The caller records in the same transaction where it sent the message.
func (l *Ledger) Sent(tx store.Tx, row Outgoing) error { return outbox.Delete(tx, outboxKey(row.Seq)) }

// Unsent counts the rows of the outbox, and returns when the oldest was added.
func Unsent(tx store.Tx) (n int, since time.Time, err error) {
	err = outbox.Scan(tx, store.Range{}, func(_ string, row Outgoing) bool {
		n++
		if n == 1 {
			since = row.At
		}
		return true
	})
	return n, since, err
}

// EachUnsent calls fn with the rows of one kind that wait in the outbox.
func EachUnsent(tx store.Tx, kind Kind, fn func(Outgoing)) error {
	return outbox.Scan(tx, store.Range{}, func(_ string, row Outgoing) bool {
		if row.Kind == kind {
			fn(row)
		}
		return true
	})
}

// approvalsWithin is how far Outbox searches for approval requests, as a multiple of the number of rows that the caller wants.
const approvalsWithin = 20

// Outbox returns the first n unsent Slack messages, oldest first, followed by the approval requests among the next ones. A backlog in
// one channel must not delay approvals in another channel.
func (l *Ledger) Outbox(ctx context.Context, n int) ([]Outgoing, error) {
	var rows []Outgoing
	err := l.st.View(ctx, func(tx store.Tx) error {
		var decodeErr error
		numRead := 0
		if err := tx.Scan(outbox.Name, "", "", false, func(_ string, raw []byte) bool {
			numRead++
			if numRead <= n || Kind(auditlog.Field(raw, "kind")) == PostApproval {
				var row Outgoing
				if decodeErr = json.Unmarshal(raw, &row); decodeErr != nil {
					return false
				}
				rows = append(rows, row)
			}
			return numRead < n*approvalsWithin
		}); err != nil {
			return err
		}
		return decodeErr
	})

	return rows, err
}

// OutboxChanged returns a channel that receives a value whenever rows may have been added, until ctx ends.
func (l *Ledger) OutboxChanged(ctx context.Context) <-chan struct{} {
	return l.st.Watch(ctx, outbox.Name)
}

// timestampAfter is the age from which a message needs a timestamp.
const timestampAfter = 10 * time.Minute

// AsOf returns a timestamp to append to a message that is sent late, or "" if the message is still fresh.
func AsOf(at time.Time) string {
	if time.Since(at) <= timestampAfter {
		return ""
	}
	return " (As of " + at.UTC().Format("2006-01-02 15:04 MST") + ".)"
}
