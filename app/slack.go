package app

import (
	"context"
	"log/slog"
	"time"

	"alsbot/internal/notify/alert"
	"alsbot/internal/runs"
	"alsbot/store"
)

// chat is what the other parts need of Slack. It is the bot, or noSlack.
type chat interface {
	Run(ctx context.Context) error
	RunWithoutListening(ctx context.Context) error
	Ready() error
	Posts() error
	Away() bool
}

// noSlackNote is what `check` and the log say about a config without Slack.
const noSlackNote = "alsbot runs without Slack, because the config has no Slack setting. " +
	"Use `alsbot do`, and see docs/guide/connect-slack.md to connect it"

// noSlack replaces the bot if the config has no Slack. It empties the outbox, so that nothing piles up, and nothing old
// is posted if Slack is set up later.
type noSlack struct {
	store  store.Store
	ledger *runs.Ledger
	log    *slog.Logger
	clean  func(string) string
	logged map[uint64]bool // logged contains the numbers of the alerts that were logged, and that are still in the outbox.
}

func (*noSlack) Ready() error { return nil }
func (*noSlack) Posts() error { return nil }
func (*noSlack) Away() bool   { return false }

func (n *noSlack) RunWithoutListening(ctx context.Context) error { return n.Run(ctx) }

const (
	discardBatchSize = 500
	// discardPause lets the rows of a busy run share a commit. It is also the wait after a failure of the store.
	discardPause = time.Second
)

// Run replaces the Slack bot in an alsbot without Slack. Until ctx ends, it empties the outbox, which is the stored queue of messages
// for Slack, and writes the alerts among them to the log.
func (n *noSlack) Run(ctx context.Context) error {
	n.log.Info(noSlackNote)
	changed := n.ledger.OutboxChanged(ctx)
	for {
		// After an error, the next try follows without waiting for a change.
		if isEmpty, err := n.discard(ctx); err == nil && isEmpty {
			select {
			case <-changed:
			case <-ctx.Done():
			}
		}

		select {
		case <-time.After(discardPause):
		case <-ctx.Done():
			return nil
		}
	}
}

// discard removes the first messages from the outbox, the queue for Slack, in an alsbot that has no Slack. A message that would have
// been an alert in a channel is logged instead. empty is true if the outbox contained no message.
func (n *noSlack) discard(ctx context.Context) (empty bool, err error) {
	rows, err := n.ledger.Outbox(ctx, discardBatchSize)
	if err != nil || len(rows) == 0 {
		return true, err
	}

	for _, row := range rows { // The log comes first, so that a crash loses no alert.
		n.logAlert(ctx, row)
	}

	err = n.store.Update(ctx, func(tx store.Tx) error {
		for _, row := range rows {
			if err := n.ledger.Sent(tx, row); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return false, err
	}

	clear(n.logged)
	return false, nil
}

// logAlert writes a message that was meant for Slack to the log: an alert as a warning, and the end of an alert as information.
// It ignores other messages, and those that it already logged.
func (n *noSlack) logAlert(ctx context.Context, row runs.Outgoing) {
	// This kind of row contains a structured message, which is first turned into plain text.
	if row.Kind == alert.PostAlert {
		if message, err := alert.MessageIn(row); err == nil {
			row.Kind = runs.PostChannel
			row.Text = message.Icon + " " + message.String()
		}
	}

	isAlert := row.Kind == runs.PostChannel || row.Kind == runs.PostAlarm || row.Kind == runs.PostFollowUp
	if !isAlert || n.logged[row.Seq] {
		return
	}

	level := slog.LevelWarn
	if row.Solved {
		level = slog.LevelInfo
	}

	n.log.Log(ctx, level, n.clean(row.Text), "cluster", row.Cluster)
	n.logged[row.Seq] = true
}
