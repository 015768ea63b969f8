package bot

import (
	"context"
	"encoding/json"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/inbox"
	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/jobs/reply"
)

// These methods give the tests what they need of the bot's inside.

func (b *Bot) API() *slackapi.Client { return b.client }

// SetIdleTimeout makes sockets that are silent for d count as dead.
func (b *Bot) SetIdleTimeout(d time.Duration) { b.timing.IdleTimeout = d }

// SetRenewalOverlap keeps a socket that Slack renews for d beside its
// successor.
func (b *Bot) SetRenewalOverlap(d time.Duration) { b.timing.RenewalOverlap = d }

// SetStaleSockets makes the bot blame another program for surplus sockets that last longer than d.
func (b *Bot) SetStaleSockets(d time.Duration) { b.timing.StaleSockets = d }

// SetRetryFirst makes the first retry, of a message or a socket, come after d.
func (b *Bot) SetRetryFirst(d time.Duration) { b.timing.RetryFirst = d }

// SetStagger starts the second socket d after the first.
func (b *Bot) SetStagger(d time.Duration) { b.timing.Stagger = d }

// SetBacklog makes the bot handle presses and mentions one by one, with n
// waiting.
func (b *Bot) SetBacklog(n int) { b.others = newPool(1, n) }

func (b *Bot) AckPayload(a reply.Answer) (json.RawMessage, error) { return b.ackPayload(a) }

// Sweep deletes the message locations of runs that are no longer in the store.
func (b *Bot) Sweep(ctx context.Context) error {
	return b.sender().Sweep(ctx)
}

// Review returns the modal in which a person reads a request.
func (b *Bot) Review(ctx context.Context, run string) (slack.ModalViewRequest, error) {
	m, err := b.renderRequest(ctx, inbox.Delivery{User: "U0BEN"}, run)
	return view.Review(m, run), err
}
