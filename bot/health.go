package bot

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
)

// health records whether Slack can reach the bot, and what failed last.
type health struct {
	connections atomic.Int32 // connected sockets, or listening HTTP servers
	mu          sync.Mutex
	self        error // why Slack doesn't say who the bot is
	lastTrouble error // why a connection failed
	sender      error // why messages can't be sent
}

// note sets one of h's errors.
func (h *health) note(which *error, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	*which = err
}

func (h *health) trouble(err error)  { h.note(&h.lastTrouble, err) }
func (h *health) identity(err error) { h.note(&h.self, err) }
func (h *health) sending(err error)  { h.note(&h.sender, err) }
func (h *health) down()              { h.connections.Add(-1) }

func (h *health) up() {
	h.connections.Add(1)
	h.trouble(nil)
}

// ready returns nil if there is a connection. A message that can't be sent now
// waits in the outbox, which is no reason to take the bot out of service; a
// token that Slack refuses is.
func (h *health) ready() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.connections.Load() == 0 && h.lastTrouble != nil:
		return fmt.Errorf("not connected to Slack: %w", h.lastTrouble)
	case h.connections.Load() == 0:
		return errors.New("not connected to Slack yet")
	case h.self != nil && lasts(h.self):
		return h.self
	case h.sender != nil && lasts(h.sender):
		return fmt.Errorf("messages are waiting in the outbox: %w", h.sender)
	}
	return nil
}

// away reports whether there is no connection, or Slack takes no message. Without
// messages, alsbot learns only in socket mode that Slack can't be reached.
func (h *health) away() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.connections.Load() == 0 || h.self != nil || h.sender != nil
}
