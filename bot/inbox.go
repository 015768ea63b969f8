package bot

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	"alsbot/config"
)

// listener receives what Slack delivers, over Socket Mode or HTTP. All fields are required.
type listener struct {
	cfg    *config.Config
	client *Client
	log    *slog.Logger
	health *health // is told whether Slack can reach the bot
	timing timing

	// accept takes a delivery and has to acknowledge it. It must not block. It returns false if it is too busy.
	accept func(context.Context, delivery, ack) bool
}

// run receives deliveries in the mode that the config names, until ctx ends. It returns an error only if it can't listen
// on the HTTP address.
func (l listener) run(ctx context.Context) error {
	if l.cfg.Slack.Mode == "http" {
		return l.listen(ctx)
	}
	return l.connect(ctx)
}

// timing has the waits of Socket Mode. Tests shorten them.
type timing struct {
	idleTimeout    time.Duration // A socket that is silent for longer is half-open, because Slack pings more often.
	renewalOverlap time.Duration // A socket that Slack renews stays open this long beside its successor.
	stagger        time.Duration // The sockets start this far apart, so that Slack doesn't renew both at once.
	ghostsGone     time.Duration // Slack may count a socket this long after it ended without a close frame.
	retryFirst     time.Duration // The first retry comes after this wait. Later waits double.
}

// defaultTiming returns the waits that suit the real Slack.
func defaultTiming() timing {
	return timing{
		idleTimeout: 35 * time.Second, renewalOverlap: 30 * time.Second, stagger: 2 * time.Second, ghostsGone: 2 * time.Minute,
		retryFirst: time.Second,
	}
}

// ack acknowledges a delivery once, with a payload or without one (nil). It
// reports whether Slack got the payload.
type ack func(payload json.RawMessage) bool

// logIn returns the log for what concerns the delivery.
func (d delivery) logIn(log *slog.Logger) *slog.Logger {
	return log.With("delivery", d.id, "user", d.user)
}

// askLimit is how long the work on a command may take. Slack waits 3 seconds for the acknowledgement.
const askLimit = 2500 * time.Millisecond

// textBusy answers a delivery for which there is no room.
const textBusy = "Nothing started: alsbot is too busy. Try again in a minute."
