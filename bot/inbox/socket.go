package inbox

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

	"alsbot/bot/grace"
	"alsbot/bot/slackapi"
)

const (
	sockets      = 2                      // One socket stays open while the other is renewed.
	stableAfter  = 10 * time.Second       // A socket that has lived this long is replaced without a pause.
	refusedPause = time.Minute            // the pause between attempts if Slack refuses the token
	closeLimit   = 200 * time.Millisecond // how long to wait for Slack's answer to a close frame
	maxFrame     = 4 << 20                // the size limit of one message from Slack, in bytes
)

// connect keeps sockets to Slack open until ctx ends. No error of Slack or the
// network makes it return.
func (l Listener) connect(ctx context.Context) error {
	var g errgroup.Group
	for i := range sockets {
		g.Go(func() error {
			if grace.Sleep(ctx, time.Duration(i)*l.Timing.Stagger) {
				l.keepConnected(ctx, (*socket).serve)
			}
			return nil
		})
	}
	return g.Wait()
}

// keepConnected opens one socket after another. If Slack announces the end of a socket, the next one is opened before that end.
// The first socket that fails is replaced at once, because people are typing. If further sockets fail early, the pauses grow.
// A pause after a failed renewal ends with the socket that was to be renewed.
func (l Listener) keepConnected(ctx context.Context, serve func(*socket, context.Context) error) {
	var all sync.WaitGroup
	defer all.Wait()

	retire := func() {} // This function closes the previous socket.
	inUse := ctx        // This context ends with the socket that Slack has greeted last.
	wait := time.Duration(0)
	for {
		began := time.Now()
		if inUse.Err() != nil {
			inUse = ctx
		}

		pausing := ctx
		life, end := context.WithCancel(ctx)
		s := &socket{Listener: l, stop: ctx.Done(), hello: make(chan time.Duration), leaving: make(chan error, 1)}
		all.Go(func() {
			why := serve(s, life)
			end()
			s.requestSuccessor(why)
		})

		var err error
		select {
		case recount := <-s.hello:
			// Slack may deliver to the previous socket until it closes that socket.
			time.AfterFunc(l.Timing.RenewalOverlap, retire)
			retire = end
			inUse = life
			select {
			case err = <-s.leaving:
			case <-time.After(recount):
				// Open a new socket, because only Slack's greeting says how many sockets the app has.
			}
		case err = <-s.leaving:
			pausing = inUse
			if ctx.Err() == nil {
				l.Client.Outages.Failed(err)
			}
		}
		if err != nil {
			l.Health.SetConnectionError(err)
		}
		if time.Since(began) >= stableAfter {
			wait = 0
		}

		if !pauseAfter(ctx, pausing, err, wait) {
			return
		}

		wait = min(max(wait*2, l.Timing.RetryFirst), slackapi.RetryMax)
	}
}

// pauseAfter waits after a socket has failed, and reports whether ctx is still going. If the error doesn't determine the wait, it is
// a random time between half of rest and rest. Only that wait ends early with pausing, which is ctx or derives from it.
func pauseAfter(ctx, pausing context.Context, err error, rest time.Duration) bool {
	switch t := slackapi.Classify(err); {
	case t.Class == slackapi.RateLimited:
		grace.Sleep(ctx, t.RetryAfter)
	case slackapi.IsPermanent(err):
		grace.Sleep(ctx, refusedPause)
	case rest > 0:
		grace.Sleep(pausing, rest/2+rand.N(rest/2+1)) //nolint:gosec // spreads tries, keeps no secret
	}
	return ctx.Err() == nil
}

// socket is one connection of Socket Mode. The client of slack-go is not used here, because it drops a socket as soon as Slack
// announces its end, and sends no close frame. Both would lose presses.
type socket struct {
	Listener
	stop    <-chan struct{}    // is closed when alsbot stops
	hello   chan time.Duration // gets a value at Slack's greeting: the time until the sockets should be counted again
	leaving chan error         // gets the reason why the socket has ended, or nil if Slack has announced its end
	conn    *websocket.Conn
	writing sync.Mutex
	unacked atomic.Int64 // the number of deliveries that aren't acknowledged yet
}

// requestSuccessor tells keepConnected to open the next socket.
func (s *socket) requestSuccessor(why error) {
	select {
	case s.leaving <- why:
	default:
	}
}

// serve opens the socket, reads from it, and returns why it ended. When ctx ends, serve first waits for the acknowledgements of
// the deliveries that it has accepted.
func (s *socket) serve(ctx context.Context) error {
	s.Client.Sockets.AddOpening(1)
	defer s.Client.Sockets.AddOpening(-1)

	opening, cancel := context.WithTimeout(ctx, slackapi.CallLimit)
	defer cancel()

	var err error
	if s.conn, err = s.Client.OpenSocket(opening); err != nil {
		return fmt.Errorf("connecting to Slack: %w", slackapi.Explain(err))
	}
	defer s.conn.Close() //nolint:errcheck // nothing is left to send
	defer slackapi.SendClose(s.conn)
	defer context.AfterFunc(ctx, func() {
		for until := time.Now().Add(grace.Period); s.unacked.Load() > 0 && time.Now().Before(until); {
			time.Sleep(10 * time.Millisecond)
		}
		slackapi.SendClose(s.conn)
		time.AfterFunc(closeLimit, func() { _ = s.conn.Close() })
	})()

	err = s.read(ctx)
	if ctx.Err() == nil {
		s.Log.Info("socket to Slack ended", "error", err)
	}
	return fmt.Errorf("the socket to Slack was closed: %w", err)
}

// read handles what Slack sends until the socket ends or falls silent.
func (s *socket) read(ctx context.Context) error {
	// If setting the deadline fails, the next read fails too.
	alive := func() { _ = s.conn.SetReadDeadline(time.Now().Add(s.Timing.IdleTimeout)) }
	pong := s.conn.PingHandler()
	s.conn.SetPingHandler(func(data string) error { alive(); return pong(data) })
	s.conn.SetReadLimit(maxFrame)

	for greeted := false; ; {
		alive()
		_, raw, err := s.conn.ReadMessage()
		if err != nil {
			return err
		}

		var e slackapi.Envelope
		err = json.Unmarshal(raw, &e)
		s.Log.Debug("a message on a socket", "type", e.Type, "envelope", e.ID, "error", err)
		switch {
		case e.Type == "hello" && !greeted:
			greeted = true
			s.Health.Connected()
			defer s.Health.Disconnected()
			s.Client.Sockets.AddGreeted(1)
			defer s.Client.Sockets.AddGreeted(-1)
			s.Client.Outages.Recovered()
			s.Log.Info("connected to Slack", "sockets", e.Sockets)
			s.hello <- s.Client.Sockets.Compare(e.Sockets, s.Timing.StaleSockets, s.Log)
		case e.Type == "disconnect" && e.Reason == "link_disabled":
			// Nothing arrives on this socket any more. The next request for a socket will return the reason.
			return errors.New("Slack has disabled it") //nolint:staticcheck // a name begins it
		case e.Type == "disconnect" && !greeted:
			return errors.New(slackapi.Advice(e.Reason))
		case e.Type == "disconnect":
			s.Log.Info("Slack renews a socket", "reason", e.Reason)
			s.requestSuccessor(nil)
		case e.ID != "":
			s.deliver(ctx, e)
		}
	}
}

// deliver parses an envelope and passes it to Accept, which acknowledges it on this socket. Without an acknowledgement, Slack
// delivers a mention again, and tells a person who pressed a button that the press had no effect.
func (s *socket) deliver(ctx context.Context, e slackapi.Envelope) {
	select {
	case <-s.stop:
		return
	default:
	}

	var d Delivery
	var err error
	switch e.Type {
	case "slash_commands":
		d, err = parseSocketCommand(e.Payload, e.ID)
	case "interactive":
		d, err = parseInteraction(e.Payload, e.ID)
	case "events_api":
		d, _, err = parseEvent(e.Payload)
	}
	if err != nil {
		s.Log.Warn("an envelope that cannot be read", "type", e.Type, "envelope", e.ID, "error", err)
	}

	s.unacked.Add(1)
	if !s.Accept(ctx, d, func(payload json.RawMessage) bool { defer s.unacked.Add(-1); return s.ack(e, payload) }) {
		s.unacked.Add(-1)
	}
}

// ack acknowledges an envelope and reports whether Slack got the payload.
func (s *socket) ack(e slackapi.Envelope, payload json.RawMessage) bool {
	answer := map[string]any{"envelope_id": e.ID}
	if len(payload) > 0 && e.Answerable {
		answer["payload"] = payload
	}

	s.writing.Lock()
	defer s.writing.Unlock()

	if err := errors.Join(s.conn.SetWriteDeadline(time.Now().Add(writeTimeout)), s.conn.WriteJSON(answer)); err != nil {
		s.Log.Warn("acknowledging an envelope", "envelope", e.ID, "error", err)
		_ = s.conn.Close() // After a failed write, the connection is unusable.
		return false
	}

	return len(payload) == 0 || e.Answerable
}
