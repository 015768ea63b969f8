package slackapi

import (
	"log/slog"
	"sync"
	"time"
)

// countEvery is how often alsbot renews a socket to learn whether other programs have connected or left. Slack itself renews
// a socket only every five hours.
const countEvery = time.Hour

// SocketCount knows whether other programs have sockets of the same Slack app.
// Slack hands each delivery to only one socket, so each program answers a part
// of what people type.
type SocketCount struct {
	mu      sync.Mutex
	started int       // our sockets that are open or being opened
	open    int       // those that Slack has greeted
	since   time.Time // when Slack first counted more than ours; zero: it doesn't
	shared  bool      // it has done so for longer than ghostsGone
}

func (c *SocketCount) AddOpening(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.started += n
}

func (c *SocketCount) AddGreeted(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open += n
}

// Compare takes how many sockets Slack counts, and returns when to have them counted
// again. A socket that is being opened may be among them.
func (c *SocketCount) Compare(all int, ghosts time.Duration, log *slog.Logger) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	was := c.shared
	switch {
	case all <= c.open:
		c.since, c.shared = time.Time{}, false
	case all > c.started && c.since.IsZero():
		c.since = time.Now()
	case all > c.started && time.Since(c.since) >= ghosts:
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
	return ghosts
}

// SharedAppWarning implements jobs.Directory.
func (c *Client) SharedAppWarning() string {
	c.Sockets.mu.Lock()
	defer c.Sockets.mu.Unlock()
	if c.Sockets.shared {
		return sharedAppWarning
	}
	return ""
}

// sharedAppWarning warns that another program uses the same Slack app.
const sharedAppWarning = "another program, such as a second alsbot, uses this Slack app and gets part of what people type. Stop it, or give it a Slack app of its own"
