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
	sockets      = 2                      // one is open while the other is renewed
	stableAfter  = 10 * time.Second       // a socket that lived this long is replaced at once
	refusedPause = time.Minute            // between attempts if Slack refuses the token
	closeLimit   = 200 * time.Millisecond // for Slack's answer to a close frame
	maxFrame     = 4 << 20                // bytes of one message from Slack
)

// connect keeps sockets to Slack open until ctx ends. No error of Slack or the
// network makes it return.
func (l listener) connect(ctx context.Context) error {
	var g errgroup.Group
	for i := range sockets {
		g.Go(func() error {
			if pause(ctx, time.Duration(i)*l.timing.stagger) {
				l.keepConnected(ctx)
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
func (l listener) keepConnected(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	retire, wait := func() {}, time.Duration(0)
	for {
		began := time.Now()
		life, end := context.WithCancel(ctx)
		s := &socket{listener: l, stop: ctx.Done(), hello: make(chan time.Duration), leaving: make(chan error, 1)}
		all.Go(func() { defer end(); s.leave(s.serve(life)) })
		var err error
		select {
		case recount := <-s.hello:
			time.AfterFunc(l.timing.renewalOverlap, retire) // Slack may deliver to the last socket until it closes it
			retire = end
			select {
			case err = <-s.leaving:
			case <-time.After(recount): // the next greeting has the next count
			}
		case err = <-s.leaving:
			if ctx.Err() == nil {
				l.client.outage.failure(err)
			}
		}
		if err != nil {
			l.health.trouble(err)
		}
		if time.Since(began) >= stableAfter {
			wait = 0
		}
		if !pause(ctx, pauseAfter(err, wait)) {
			return
		}
		wait = min(max(wait*2, l.timing.retryFirst), retryMax)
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
	listener
	stop    <-chan struct{}    // closed when alsbot stops
	hello   chan time.Duration // Slack has greeted; the value is when to have the sockets counted again
	leaving chan error         // why the socket has ended, or nil if it will
	conn    *websocket.Conn
	writing sync.Mutex
	unacked atomic.Int64 // deliveries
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
	var err error
	if s.conn, err = s.client.openSocket(opening); err != nil {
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
