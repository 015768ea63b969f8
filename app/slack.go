package app

import (
	"context"
	"errors"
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
	"Use `alsbot do`, and see docs/slack.md to connect it"

// noSlack takes the place of the bot if the config has no Slack. It empties the outbox, so that nothing piles up, and nothing old
// is posted when Slack comes.
type noSlack struct {
	store  store.Store
	ledger *runs.Ledger
	log    *slog.Logger
	clean  func(string) string
	logged map[uint64]bool // logged has the alerts that are in the log, and that the store has not yet removed.
}

func (*noSlack) Ready() error { return nil }
func (*noSlack) Posts() error { return nil }
func (*noSlack) Away() bool   { return false }

func (n *noSlack) RunWithoutListening(ctx context.Context) error { return n.Run(ctx) }

const (
	discardAtOnce = 500
	// discardPause lets the rows of a busy run share a commit, and is the wait after a failure of the store.
	discardPause = time.Second
)

// Run empties the outbox until ctx ends.
func (n *noSlack) Run(ctx context.Context) error {
	n.log.Info(noSlackNote)
	changed := n.ledger.OutboxChanged(ctx)
	for {
		if empty, err := n.discard(ctx); empty && err == nil {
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

// discard removes the first rows of the outbox. What would have been an alert in a channel goes into the log.
func (n *noSlack) discard(ctx context.Context) (empty bool, err error) {
	rows, err := n.ledger.Outbox(ctx, discardAtOnce)
	if err != nil || len(rows) == 0 {
		return true, err
	}

	for _, row := range rows { // The log comes first, so that a crash loses no alert.
		n.logAlert(ctx, row)
	}

	err = n.store.Update(ctx, func(tx store.Tx) (err error) {
		for _, row := range rows {
			err = errors.Join(err, n.ledger.Sent(tx, row))
		}
		return err
	})
	if err == nil {
		clear(n.logged)
	}

	return false, err
}

// logAlert logs an alert as a warning, and its end as information.
func (n *noSlack) logAlert(ctx context.Context, row runs.Outgoing) {
	if m, err := alert.MessageIn(row); row.Kind == alert.PostAlert && err == nil {
		row.Kind, row.Text = runs.PostChannel, m.Icon+" "+m.String()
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
