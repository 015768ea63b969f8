package slackapi

import (
	"log/slog"
	"sync"
	"time"
)

// countEvery is how often alsbot renews a socket to learn whether other programs have connected or left. Slack itself renews
// a socket only every five hours.
const countEvery = time.Hour

// SocketCount finds out whether other programs have sockets of the same Slack app. That is a mistake: Slack sends each delivery
// to only one socket, so each program gets only a part of what people type.
type SocketCount struct {
	mu      sync.Mutex
	started int       // how many of our sockets are open or being opened
	open    int       // how many of our sockets Slack has greeted
	since   time.Time // since when Slack has counted more sockets than ours, or zero
	shared  bool      // The surplus has lasted too long to come from stale sockets.
}

// AddOpening counts sockets that alsbot begins to open. A negative n counts sockets that have ended.
func (c *SocketCount) AddOpening(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.started += n
}

// AddGreeted counts sockets that Slack has greeted. A negative n counts sockets that have ended.
func (c *SocketCount) AddGreeted(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open += n
}

// Compare compares Slack's count of sockets with ours, and returns the time until the next count. A surplus is blamed on another
// program only after it has lasted for staleFor, because Slack counts the sockets of a crashed process for a while.
func (c *SocketCount) Compare(all int, staleFor time.Duration, log *slog.Logger) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()

	was := c.shared
	switch {
	case all <= c.open:
		c.since = time.Time{}
		c.shared = false
	case all > c.started && c.since.IsZero():
		c.since = time.Now()
	case all > c.started && time.Since(c.since) >= staleFor:
		c.shared = true
	}

	switch {
	case c.shared && !was:
		log.Warn(sharedAppWarning, "sockets", all, "own", c.started)
	case was && !c.shared:
		log.Info("no other program uses the Slack app any more")
	}

	if c.since.IsZero() || c.shared {
		return countEvery
	}
	return staleFor
}

// SharedAppWarning returns a warning if another program uses the same Slack app, and "" otherwise.
func (c *Client) SharedAppWarning() string {
	c.Sockets.mu.Lock()
	defer c.Sockets.mu.Unlock()
	if c.Sockets.shared {
		return sharedAppWarning
	}
	return ""
}

// sharedAppWarning warns that another program uses the same Slack app.
const sharedAppWarning = "another program, such as a second alsbot, uses this Slack app and gets part of what people type. " +
	"Stop it, or give it a Slack app of its own"
