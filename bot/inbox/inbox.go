// Package inbox receives what Slack delivers, over Socket Mode or HTTP. It verifies and parses each payload into a Delivery,
// and passes that on together with a function that acknowledges it. What a delivery means is decided by the caller.
//
// socket.go serves the sockets itself, because slack-go's client drops a socket without closing it, which loses presses.
package inbox

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	"alsbot/bot/slackapi"
	"alsbot/internal/config"
)

// Listener receives what Slack delivers, over Socket Mode or HTTP. All fields are required.
type Listener struct {
	Config *config.Config
	Client *slackapi.Client
	Log    *slog.Logger
	Health *slackapi.Health // records whether Slack can reach the bot
	Timing Timing

	// Accept takes a delivery and has to acknowledge it. It must not block. It returns false if it is too busy.
	Accept func(context.Context, Delivery, Ack) bool
}

// Run receives deliveries in the mode that the config names, until ctx ends. It returns an error only if it can't listen
// on the HTTP address.
func (l Listener) Run(ctx context.Context) error {
	if l.Config.Slack.Mode == "http" {
		return l.listen(ctx)
	}
	return l.connect(ctx)
}

// Timing contains the waits of Socket Mode. Tests shorten them.
type Timing struct {
	IdleTimeout    time.Duration // A socket that is silent for longer is half-open, because Slack pings more often.
	RenewalOverlap time.Duration // A socket that Slack renews stays open this long beside its successor.
	Stagger        time.Duration // The sockets start this far apart, so that Slack doesn't renew both at once.
	StaleSockets   time.Duration // Slack may count a socket this long after it ended without a close frame.
	RetryFirst     time.Duration // The first retry comes after this wait. Later waits double.
}

// DefaultTiming returns the waits that suit the real Slack.
func DefaultTiming() Timing {
	return Timing{
		IdleTimeout: 35 * time.Second, RenewalOverlap: 30 * time.Second, Stagger: 2 * time.Second, StaleSockets: 2 * time.Minute,
		RetryFirst: time.Second,
	}
}

// Ack acknowledges a delivery once, with a payload or without one (nil). It
// reports whether Slack got the payload.
type Ack func(payload json.RawMessage) bool

// AskLimit is how long the work on a command may take. Slack waits 3 seconds for the acknowledgement.
const AskLimit = 2500 * time.Millisecond

// TextBusy is the answer to a delivery that is refused because too many are waiting.
const TextBusy = "Nothing started: alsbot is too busy. Try again in a minute."
