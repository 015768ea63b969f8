package outbox

import (
	"context"
	"slices"
	"strings"
	"time"

	"alsbot/bot/grace"
	"alsbot/bot/slackapi"
	"alsbot/internal/runs"
	"alsbot/store"
	"alsbot/store/crashpoint"
)

// messageIndex stores where each message is in Slack.
type messageIndex struct {
	st     store.Store
	engine Engine
}

// messages is the bucket that maps the keys "run/ID" and "approval/ID" to the location of the message.
var messages = store.Bucket[slackapi.MessageRef]{Name: "messages"}

// runKey and approvalKey return the keys of a run's message and of its approval request.
func runKey(id string) string      { return string(runs.PostRun) + "/" + id }
func approvalKey(id string) string { return string(runs.PostApproval) + "/" + id }

// find returns where a message is, and whether it was ever sent. If Slack refused the message, the location has no TS.
func (x messageIndex) find(ctx context.Context, key string) (location slackapi.MessageRef, ok bool, err error) {
	err = x.st.View(ctx, func(tx store.Tx) (err error) {
		location, ok, err = messages.Get(tx, key)
		return err
	})
	return location, ok, err
}

// lastPosted returns the digest of the answer that a schedule posted last, or "" if it posted none.
func (x messageIndex) lastPosted(ctx context.Context, schedule string) (digest string, err error) {
	err = x.st.View(ctx, func(tx store.Tx) (err error) {
		digest, _, err = lastAnswers.Get(tx, schedule)
		return err
	})
	return digest, err
}

// ackRows records in one transaction that Slack has a message: it stores where the message is, and deletes its rows from the outbox.
// It retries until ctx ends, because a message that Slack has but the store doesn't know of would be sent again.
func (x messageIndex) ackRows(ctx context.Context, msg *message) error {
	if len(msg.rows) == 0 {
		return nil // A progress update has no rows.
	}

	for {
		err := x.st.Update(ctx, func(tx store.Tx) error { return x.recordSent(tx, msg) })
		if err == nil {
			crashpoint.Point(crashpoint.AfterAck)
			return nil
		}

		if !grace.Sleep(ctx, storePause) {
			return err
		}
	}
}

// recordSent updates the store after Slack accepted a message. It stores the message's location (at) if that is new, and makes the further
// writes that sending asked for (inTx). It then deletes the outbox rows that the message covered.
func (x messageIndex) recordSent(tx store.Tx, msg *message) error {
	if msg.at != nil {
		if err := messages.Put(tx, msg.key, *msg.at); err != nil {
			return err
		}
	}

	if msg.inTx != nil {
		if err := msg.inTx(tx); err != nil {
			return err
		}
	}

	for _, row := range msg.rows {
		if err := x.engine.Sent(tx, row); err != nil {
			return err
		}
	}

	return nil
}

const (
	sweepEvery = 24 * time.Hour
	sweepPage  = 200 // how many keys one transaction deletes
)

// sweepDaily calls Sweep once a day, until ctx ends.
func (s *Sender) sweepDaily(ctx context.Context) {
	for grace.Sleep(ctx, sweepEvery) {
		if err := s.Sweep(ctx); err != nil && ctx.Err() == nil {
			s.log.Error("deleting the message records of old runs", "error", err)
		}
	}
}

// runsBucket contains a record for each run. Sweep only checks whether a record exists, because decoding all runs would take long.
const runsBucket = "runs"

// Sweep cleans up the records of where messages are in Slack. It deletes those whose runs or alerts are no longer in the store.
func (s *Sender) Sweep(ctx context.Context) error {
	keys, err := s.keysWithoutRun(ctx)
	if err != nil {
		return err
	}

	// The messages of runs are swept even if sweeping the alerts fails.
	alertsErr := s.st.Update(ctx, sweepAlerts)
	for page := range slices.Chunk(keys, sweepPage) {
		if err := s.st.Update(ctx, func(tx store.Tx) error { return deleteLocations(tx, page) }); err != nil {
			return err
		}
	}

	return alertsErr
}

// keysWithoutRun returns the keys of the messages whose runs are no longer in the store. A run that can't be read counts as present.
func (s *Sender) keysWithoutRun(ctx context.Context) ([]string, error) {
	const reverse = false

	var keys []string
	err := s.st.View(ctx, func(tx store.Tx) error {
		return tx.Scan(messages.Name, "", "", reverse, func(key string, _ []byte) bool {
			_, run, _ := strings.Cut(key, "/")
			if record, err := tx.Get(runsBucket, run); err == nil && record == nil {
				keys = append(keys, key)
			}
			return true
		})
	})
	return keys, err
}

func deleteLocations(tx store.Tx, keys []string) error {
	for _, key := range keys {
		if err := messages.Delete(tx, key); err != nil {
			return err
		}
	}
	return nil
}

// EachMessage calls visit with the run and the location of each message that was sent, until visit returns false.
func EachMessage(tx store.Tx, visit func(run string, at slackapi.MessageRef) bool) error {
	return messages.Scan(tx, store.Range{}, func(key string, at slackapi.MessageRef) bool {
		_, run, _ := strings.Cut(key, "/")
		return visit(run, at)
	})
}
