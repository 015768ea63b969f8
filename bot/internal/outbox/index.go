package outbox

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/bot/internal/grace"
	"alsbot/bot/internal/slackapi"
	"alsbot/crashpoint"
	"alsbot/runs"
	"alsbot/store"
)

// messageIndex stores where each message is in Slack.
type messageIndex struct {
	st     store.Store
	engine Engine
}

// messages is the bot's bucket of messages: "run/ID" and "approval/ID" → where
// the message is.
var messages = store.Bucket[slackapi.MessageRef]{Name: "messages"}

// runKey and approvalKey return the keys of a run's message and of its approval
// request.
func runKey(id string) string      { return string(runs.TellRun) + "/" + id }
func approvalKey(id string) string { return string(runs.TellApproval) + "/" + id }

// find returns where a message is, and whether it was ever sent.
func (x messageIndex) find(ctx context.Context, key string) (at slackapi.MessageRef, ok bool, err error) {
	err = x.st.View(ctx, func(tx store.Tx) (err error) {
		at, ok, err = messages.Get(tx, key)
		return err
	})
	return at, ok, err
}

// lastPosted returns what the schedule of a run has posted last.
func (x messageIndex) lastPosted(ctx context.Context, r runs.Run) (what string, err error) {
	err = x.st.View(ctx, func(tx store.Tx) (err error) { what, _, err = lastAnswers.Get(tx, r.By.ID); return err })
	return what, err
}

// ackRows deletes the message's rows from the outbox and stores, in the same
// transaction, where the message is now and what goes with that. It retries
// until ctx ends: a message that Slack has and the store doesn't know would be
// sent again.
func (x messageIndex) ackRows(ctx context.Context, msg *message) error {
	if len(msg.rows) == 0 {
		return nil // no row asked for it
	}
	for {
		err := x.st.Update(ctx, func(tx store.Tx) error {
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
		})
		if err == nil {
			crashpoint.Point(crashpoint.AfterAck)
		}
		if err == nil || !grace.Sleep(ctx, storePause) {
			return err
		}
	}
}

const (
	sweepEvery = 24 * time.Hour
	sweepPage  = 200 // keys per transaction
)

// sweepDaily calls Sweep once a day, until ctx ends.
func (s *Sender) sweepDaily(ctx context.Context) {
	for grace.Sleep(ctx, sweepEvery) {
		if err := s.Sweep(ctx); err != nil && ctx.Err() == nil {
			s.log.Error("deleting the message records of old runs", "error", err)
		}
	}
}

// Sweep deletes the refs of all runs that are no longer on record.
func (s *Sender) Sweep(ctx context.Context) error {
	var keys []string
	err := s.st.View(ctx, func(tx store.Tx) error {
		return messages.Scan(tx, store.Range{}, func(key string, _ slackapi.MessageRef) bool { keys = append(keys, key); return true })
	})
	keys = slices.DeleteFunc(keys, func(key string) bool {
		_, run, _ := strings.Cut(key, "/")
		_, _, err := s.engine.Load(ctx, run)
		return !isUnknownRun(err)
	})
	for page := range slices.Chunk(keys, sweepPage) {
		if err := s.st.Update(ctx, func(tx store.Tx) error { return deleteLocations(tx, page) }); err != nil {
			return err
		}
	}
	return err
}

func deleteLocations(tx store.Tx, keys []string) (err error) {
	for _, key := range keys {
		err = errors.Join(err, messages.Delete(tx, key))
	}
	return err
}

// EachMessage calls visit with the run and the location of each message that was sent, until visit returns false.
func EachMessage(tx store.Tx, visit func(run string, at slackapi.MessageRef) bool) error {
	return messages.Scan(tx, store.Range{}, func(key string, at slackapi.MessageRef) bool {
		_, run, _ := strings.Cut(key, "/")
		return visit(run, at)
	})
}
