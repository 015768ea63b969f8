package slackapi

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
)

// Health records whether Slack can reach the bot, and what failed last.
type Health struct {
	connections   atomic.Int32 // the number of connected sockets or listening HTTP servers
	mu            sync.Mutex
	identityErr   error // why Slack doesn't say who the bot is
	connectionErr error // why a connection failed
	sendErr       error // why messages can't be sent
}

// set stores err in one of h's fields.
func (h *Health) set(field *error, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	*field = err
}

// SetConnectionError records why a connection failed.
func (h *Health) SetConnectionError(err error) { h.set(&h.connectionErr, err) }

// SetIdentityError records why Slack doesn't say who the bot is. nil clears the error.
func (h *Health) SetIdentityError(err error) { h.set(&h.identityErr, err) }

// SetSendError records why messages can't be sent. nil clears the error.
func (h *Health) SetSendError(err error) { h.set(&h.sendErr, err) }

// Disconnected records the end of a connection.
func (h *Health) Disconnected() { h.connections.Add(-1) }

// Connected records a new connection, and clears the connection error.
func (h *Health) Connected() {
	h.connections.Add(1)
	h.SetConnectionError(nil)
}

// Ready returns nil if there is a connection and Slack accepts the token. Messages that wait in the outbox for other reasons
// don't take the bot out of service.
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

// Away reports whether there is no connection, or Slack accepts no messages. In HTTP mode, alsbot notices an outage only when it
// has a message to send.
func (h *Health) Away() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.connections.Load() == 0 || h.identityErr != nil || h.sendErr != nil
}
