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
	mu           sync.Mutex
	started      int       // how many of our sockets are open or being opened
	greeted      int       // how many of our sockets Slack has greeted
	surplusSince time.Time // surplusSince when Slack has counted more sockets than ours, or zero
	shared       bool      // The surplus has lasted too long to come from stale sockets.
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
	c.greeted += n
}

// Compare detects whether another program is connected with the same Slack app, and so takes some of what people type. It compares
// slackCount, the number of sockets in Slack's greeting, with alsbot's own count, and returns the time until the next count. A surplus
// is blamed on another program only after it has lasted for staleFor, because Slack counts the sockets of a crashed process for a while.
func (c *SocketCount) Compare(slackCount int, staleFor time.Duration, log *slog.Logger) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()

	wasShared := c.shared
	// A count between the greeted and the started sockets proves nothing, because Slack may count a socket that is still being opened.
	hasSurplus := slackCount > c.started
	switch {
	case slackCount <= c.greeted:
		c.surplusSince = time.Time{}
		c.shared = false
	case hasSurplus && c.surplusSince.IsZero():
		c.surplusSince = time.Now()
	case hasSurplus && time.Since(c.surplusSince) >= staleFor:
		c.shared = true
	}

	switch {
	case c.shared && !wasShared:
		log.Warn(sharedAppWarning, "sockets", slackCount, "own", c.started)
	case wasShared && !c.shared:
		log.Info("no other program uses the Slack app any more")
	}

	if c.surplusSince.IsZero() || c.shared {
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
