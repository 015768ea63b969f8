package bot

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gorilla/websocket"
	"golang.org/x/sync/errgroup"
)

const (
	sockets        = 2                      // one is open while the other is renewed
	stagger        = 2 * time.Second        // between the starts of the sockets: Slack then renews them that far apart
	stableAfter    = 10 * time.Second       // a socket that lived this long is replaced at once
	refusedPause   = time.Minute            // between attempts if Slack refuses the token
	renewalOverlap = 30 * time.Second       // for Slack to close what it has announced to close
	idleTimeout    = 35 * time.Second       // Slack pings more often, so a socket that is silent for longer is half-open
	closeLimit     = 200 * time.Millisecond // for Slack's answer to a close frame
	maxFrame       = 4 << 20                // bytes of one message from Slack
)

// connect keeps sockets to Slack open until ctx ends. No error of Slack or the
// network makes it return.
func (b *Bot) connect(ctx context.Context) error {
	var g errgroup.Group
	for i := range sockets {
		g.Go(func() error {
			if pause(ctx, time.Duration(i)*b.timing.stagger) {
				b.keepConnected(ctx)
			}
			return nil
		})
	}
	return g.Wait()
}

// keepConnected opens one socket after the other. If Slack announces the end of
// a socket, it opens the next one before that. It replaces the first socket
// that ends at once, because people are typing; after sockets that end early it
// waits longer each time.
func (b *Bot) keepConnected(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	retire, wait := func() {}, time.Duration(0)
	for {
		began := time.Now()
		life, end := context.WithCancel(ctx)
		s := &socket{Bot: b, stop: ctx.Done(), hello: make(chan time.Duration), leaving: make(chan error, 1)}
		all.Go(func() { defer end(); s.leave(s.serve(life)) })
		var err error
		select {
		case recount := <-s.hello:
			time.AfterFunc(b.timing.renewalOverlap, retire) // Slack may deliver to the last socket until it closes it
			retire = end
			select {
			case err = <-s.leaving:
			case <-time.After(recount): // the next greeting has the next count
			}
		case err = <-s.leaving:
			if ctx.Err() == nil {
				b.client.outage.failure(err)
			}
		}
		if err != nil {
			b.health.trouble(err)
		}
		if time.Since(began) >= stableAfter {
			wait = 0
		}
		if !pause(ctx, pauseAfter(err, wait)) {
			return
		}
		wait = min(max(wait*2, b.timing.retryFirst), retryMax)
	}
}

// pauseAfter returns how long to wait after an error; rest is for errors that
// don't say.
func pauseAfter(err error, rest time.Duration) time.Duration {
	switch t := classify(err); {
	case t.fate == limited:
		return t.after
	case lasts(err):
		return refusedPause
	case rest > 0:
		return rest/2 + rand.N(rest/2+1) //nolint:gosec // spreads tries, keeps no secret
	}
	return 0
}

// socket is one connection of Socket Mode. slack-go requests it, but its client doesn't serve it: that
// drops a socket as soon as Slack announces its end, and sends no close frame. Both lose presses.
type socket struct {
	*Bot
	stop    <-chan struct{}    // closed when alsbot stops
	hello   chan time.Duration // Slack has greeted; the value is when to have the sockets counted again
	leaving chan error         // why the socket has ended, or nil if it will
	conn    *websocket.Conn
	writing sync.Mutex
	unacked atomic.Int64 // deliveries
}

// envelope is what Slack sends on a socket.
type envelope struct {
	Type       string          `json:"type"`
	ID         string          `json:"envelope_id"`
	Payload    json.RawMessage `json:"payload"`
	Answerable bool            `json:"accepts_response_payload"`
	Sockets    int             `json:"num_connections"` // of hello
	Reason     string          `json:"reason"`          // of disconnect
}

// goodbye sends a close frame: Slack goes on delivering to a socket that just vanishes.
func goodbye(conn *websocket.Conn) {
	frame := websocket.FormatCloseMessage(websocket.CloseNormalClosure, "")
	_ = conn.WriteControl(websocket.CloseMessage, frame, time.Now().Add(time.Second)) // the other side may be gone
}

// leave has the next socket opened.
func (s *socket) leave(why error) {
	select {
	case s.leaving <- why:
	default:
	}
}

// serve opens the socket and returns why it ended. When ctx ends, it acknowledges what it has taken first.
func (s *socket) serve(ctx context.Context) error {
	s.client.company.begin(1)
	defer s.client.company.begin(-1)
	opening, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	address, err := s.client.requestSocket(opening)
	if err == nil {
		s.conn, err = s.client.route.dialSocket(opening, address)
	}
	if err != nil {
		return fmt.Errorf("connecting to Slack: %w", explain(err))
	}
	defer s.conn.Close() //nolint:errcheck // nothing is left to send
	defer goodbye(s.conn)
	defer context.AfterFunc(ctx, func() {
		for until := time.Now().Add(shutdownGrace); s.unacked.Load() > 0 && time.Now().Before(until); {
			time.Sleep(10 * time.Millisecond)
		}
		goodbye(s.conn)
		time.AfterFunc(closeLimit, func() { _ = s.conn.Close() })
	})()
	if err = s.read(ctx); ctx.Err() == nil {
		s.log.Info("socket to Slack ended", "error", err)
	}
	return fmt.Errorf("the socket to Slack was closed: %w", err)
}

// read handles what Slack sends until the socket ends or falls silent.
func (s *socket) read(ctx context.Context) error {
	alive := func() { _ = s.conn.SetReadDeadline(time.Now().Add(s.timing.idleTimeout)) } // if it fails, so does reading
	pong := s.conn.PingHandler()
	s.conn.SetPingHandler(func(data string) error { alive(); return pong(data) })
	s.conn.SetReadLimit(maxFrame)
	for greeted := false; ; {
		alive()
		_, raw, err := s.conn.ReadMessage()
		if err != nil {
			return err
		}
		var e envelope
		err = json.Unmarshal(raw, &e)
		s.log.Debug("a message on a socket", "type", e.Type, "envelope", e.ID, "error", err)
		switch {
		case e.Type == "hello" && !greeted:
			greeted = true
			s.health.up()
			defer s.health.down()
			s.client.company.greeted(1)
			defer s.client.company.greeted(-1)
			s.client.outage.over()
			s.log.Info("connected to Slack", "sockets", e.Sockets)
			s.hello <- s.client.company.counted(e.Sockets, s.timing.ghostsGone, s.log)
		case e.Type == "disconnect" && e.Reason == "link_disabled": // nothing arrives any more; the next request for a socket says why
			return errors.New("Slack has disabled it") //nolint:staticcheck // a name begins it
		case e.Type == "disconnect" && !greeted:
			return errors.New(codeAdvice(e.Reason))
		case e.Type == "disconnect":
			s.log.Info("Slack renews a socket", "reason", e.Reason)
			s.leave(nil)
		case e.ID != "":
			s.deliver(ctx, e)
		}
	}
}

// deliver hands an envelope to the pool and acknowledges it on this socket. Without an acknowledgement,
// Slack delivers a mention again, and shows the person who pressed a button that it had no effect.
func (s *socket) deliver(ctx context.Context, e envelope) {
	select {
	case <-s.stop:
		return
	default:
	}
	var d delivery
	var err error
	switch e.Type {
	case "slash_commands":
		d, err = parseCommand(e.Payload, e.ID)
	case "interactive":
		d, err = parseInteraction(e.Payload, e.ID)
	case "events_api":
		d, _, err = parseEvent(e.Payload)
	}
	if err != nil {
		s.log.Warn("an envelope that cannot be read", "type", e.Type, "envelope", e.ID, "error", err)
	}
	s.unacked.Add(1)
	if !s.accept(ctx, d, func(payload json.RawMessage) bool { defer s.unacked.Add(-1); return s.ack(e, payload) }) {
		s.unacked.Add(-1)
	}
}

// ack acknowledges an envelope and reports whether Slack got the payload.
func (s *socket) ack(e envelope, payload json.RawMessage) bool {
	answer := map[string]any{"envelope_id": e.ID}
	if len(payload) > 0 && e.Answerable {
		answer["payload"] = payload
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := errors.Join(s.conn.SetWriteDeadline(time.Now().Add(writeTimeout)), s.conn.WriteJSON(answer)); err != nil {
		s.log.Warn("acknowledging an envelope", "envelope", e.ID, "error", err)
		_ = s.conn.Close() // it takes no more writes
		return false
	}
	return len(payload) == 0 || e.Answerable
}
