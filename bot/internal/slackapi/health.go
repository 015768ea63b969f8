package slackapi

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
)

// Health records whether Slack can reach the bot, and what failed last.
type Health struct {
	connections   atomic.Int32 // connected sockets, or listening HTTP servers
	mu            sync.Mutex
	identityErr   error // why Slack doesn't say who the bot is
	connectionErr error // why a connection failed
	sendErr       error // why messages can't be sent
}

// set sets one of h's errors.
func (h *Health) set(which *error, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	*which = err
}

func (h *Health) SetConnectionError(err error) { h.set(&h.connectionErr, err) }
func (h *Health) SetIdentityError(err error)   { h.set(&h.identityErr, err) }
func (h *Health) SetSendError(err error)       { h.set(&h.sendErr, err) }
func (h *Health) Disconnected()                { h.connections.Add(-1) }

func (h *Health) Connected() {
	h.connections.Add(1)
	h.SetConnectionError(nil)
}

// Ready returns nil if there is a connection. A message that can't be sent now
// waits in the outbox, which is no reason to take the bot out of service; a
// token that Slack refuses is.
func (h *Health) Ready() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.connections.Load() == 0 && h.connectionErr != nil:
		return fmt.Errorf("not connected to Slack: %w", h.connectionErr)
	case h.connections.Load() == 0:
		return errors.New("not connected to Slack yet")
	case h.identityErr != nil && IsPermanent(h.identityErr):
		return h.identityErr
	case h.sendErr != nil && IsPermanent(h.sendErr):
		return fmt.Errorf("messages are waiting in the outbox: %w", h.sendErr)
	}
	return nil
}

// Away reports whether there is no connection, or Slack takes no message. Without
// messages, alsbot learns only in socket mode that Slack can't be reached.
func (h *Health) Away() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.connections.Load() == 0 || h.identityErr != nil || h.sendErr != nil
}
