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

// keepConnected opens one WebSocket to Slack after another until ctx ends, and runs serve for each. Slack greets a working socket with
// "hello". If Slack announces the end of a socket, the next socket is opened before that end (a renewal). The first socket that fails is
// replaced at once, because people are typing. If further sockets fail early, the pauses grow. A pause after a failed renewal ends early
// if the socket that was to be renewed ends.
func (l Listener) keepConnected(ctx context.Context, serve func(*socket, context.Context) error) {
	var running sync.WaitGroup
	defer running.Wait()

	closePrevious := func() {} // This closes the socket that Slack greeted last.
	greetedCtx := ctx          // This ends with the socket that Slack greeted last. Without such a socket, it is ctx.
	wait := time.Duration(0)

	for {
		began := time.Now()
		if greetedCtx.Err() != nil {
			greetedCtx = ctx
		}

		socketCtx, closeSocket := context.WithCancel(ctx)
		s := &socket{Listener: l, stop: ctx.Done(), hello: make(chan time.Duration), leaving: make(chan error, 1)}
		running.Go(func() {
			why := serve(s, socketCtx)
			closeSocket()
			s.requestSuccessor(why)
		})

		pauseCtx := ctx
		var err error
		select {
		case untilRecount := <-s.hello:
			// Slack may deliver to the previous socket until it closes that socket.
			time.AfterFunc(l.Timing.RenewalOverlap, closePrevious)
			closePrevious = closeSocket
			greetedCtx = socketCtx

			select {
			// err is nil if Slack has only announced the end.
			case err = <-s.leaving:
			case <-time.After(untilRecount):
				// Open a new socket, because only Slack's greeting counts the app's sockets,
				// and so shows whether another program uses the app.
			}
		case err = <-s.leaving: // The socket failed before Slack greeted it.
			pauseCtx = greetedCtx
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

		if !pauseAfter(ctx, pauseCtx, err, wait) {
			return
		}

		wait = min(max(wait*2, l.Timing.RetryFirst), slackapi.RetryMax)
	}
}

// pauseAfter waits before the next attempt to connect, after a socket to Slack ended with err. It reports whether ctx is still alive.
// A rate limit or a permanent error, such as a revoked token, determines the pause. Otherwise the pause is a random time between wait/2
// and wait. Only that random pause ends early when pauseCtx ends, which is ctx or derives from it.
func pauseAfter(ctx, pauseCtx context.Context, err error, wait time.Duration) bool {
	failure := slackapi.Classify(err)
	switch {
	case failure.Class == slackapi.RateLimited:
		grace.Sleep(ctx, failure.RetryAfter)
	case slackapi.IsPermanent(err):
		grace.Sleep(ctx, refusedPause)
	case wait > 0:
		grace.Sleep(pauseCtx, wait/2+rand.N(wait/2+1)) //nolint:gosec // spreads tries, keeps no secret
	}
	return ctx.Err() == nil
}

// socket is one connection of Socket Mode. The client of slack-go is not used here, because it drops a socket as soon as Slack
// announces its end, and sends no close frame. Both would lose presses.
type socket struct {
	Listener
	stop    <-chan struct{}    // is closed when alsbot stops
	hello   chan time.Duration // gets a value at Slack's greeting: the time until the sockets should be counted again
	leaving chan error         // gets the reason why the socket ended, or nil if Slack announced its end
	conn    *websocket.Conn
	writing sync.Mutex
	unacked atomic.Int64 // the number of deliveries that aren't acknowledged yet
}

// requestSuccessor asks keepConnected to open the next socket. It never blocks: a request is dropped while an earlier one waits.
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

	openCtx, cancel := context.WithTimeout(ctx, slackapi.CallLimit)
	defer cancel()

	var err error
	if s.conn, err = s.Client.OpenSocket(openCtx); err != nil {
		return fmt.Errorf("connecting to Slack: %w", slackapi.Explain(err))
	}
	defer s.conn.Close() //nolint:errcheck // nothing is left to send
	defer slackapi.SendClose(s.conn)

	stopWatching := context.AfterFunc(ctx, s.closeAfterAcks)
	defer stopWatching()

	err = s.read(ctx)
	if ctx.Err() == nil {
		s.Log.Info("socket to Slack ended", "error", err)
	}
	return fmt.Errorf("the socket to Slack was closed: %w", err)
}

// closeAfterAcks closes the socket once all accepted deliveries are acknowledged, or the grace period is over. It sends a close frame
// first, and gives Slack closeLimit to answer it.
func (s *socket) closeAfterAcks() {
	deadline := time.Now().Add(grace.Period)
	for s.unacked.Load() > 0 && time.Now().Before(deadline) {
		time.Sleep(10 * time.Millisecond)
	}

	slackapi.SendClose(s.conn)
	time.AfterFunc(closeLimit, func() { _ = s.conn.Close() })
}

// read handles what Slack sends until the socket ends or falls silent. From Slack's greeting until read returns, the socket counts as
// connected.
func (s *socket) read(ctx context.Context) error {
	// If setting the deadline fails, the next read fails too.
	extendDeadline := func() { _ = s.conn.SetReadDeadline(time.Now().Add(s.Timing.IdleTimeout)) }
	pong := s.conn.PingHandler()
	s.conn.SetPingHandler(func(data string) error {
		extendDeadline()
		return pong(data)
	})
	s.conn.SetReadLimit(maxFrame)

	greeted := false
	for {
		extendDeadline()
		_, raw, err := s.conn.ReadMessage()
		if err != nil {
			return err
		}

		var envelope slackapi.Envelope
		err = json.Unmarshal(raw, &envelope)
		s.Log.Debug("a message on a socket", "type", envelope.Type, "envelope", envelope.ID, "error", err)

		switch {
		case envelope.Type == "hello" && !greeted:
			greeted = true
			s.Health.Connected()
			defer s.Health.Disconnected()
			s.Client.Sockets.AddGreeted(1)
			defer s.Client.Sockets.AddGreeted(-1)

			s.Client.Outages.Recovered()
			s.Log.Info("connected to Slack", "sockets", envelope.Sockets)
			// Slack's count of sockets shows whether another program uses the app. The result is the time until the next count.
			s.hello <- s.Client.Sockets.Compare(envelope.Sockets, s.Timing.StaleSockets, s.Log)
		case envelope.Type == "disconnect" && envelope.Reason == "link_disabled":
			// Nothing arrives on this socket any more. The next request for a socket will return the reason.
			return errors.New("Slack has disabled it") //nolint:staticcheck // a name begins it
		case envelope.Type == "disconnect" && !greeted:
			return errors.New(slackapi.Advice(envelope.Reason))
		case envelope.Type == "disconnect":
			s.Log.Info("Slack renews a socket", "reason", envelope.Reason)
			s.requestSuccessor(nil)
		// Only a message that must be acknowledged, such as a command or a button press, has an ID.
		case envelope.ID != "":
			s.deliver(ctx, envelope)
		}
	}
}

// deliver parses a command, button press or event from Slack, and passes it to Accept, which acknowledges it on this socket. Without an
// acknowledgment, Slack delivers a mention again, and shows a person who pressed a button that the press had no effect. Once alsbot
// stops, deliver does nothing.
func (s *socket) deliver(ctx context.Context, envelope slackapi.Envelope) {
	select {
	case <-s.stop:
		return
	default:
	}

	var d Delivery
	var err error
	switch envelope.Type {
	case "slash_commands":
		d, err = parseSocketCommand(envelope.Payload, envelope.ID)
	case "interactive":
		d, err = parseInteraction(envelope.Payload, envelope.ID)
	case "events_api":
		d, _, err = parseEvent(envelope.Payload)
	}
	if err != nil { // The empty delivery is of KindIgnored, so the envelope is still acknowledged.
		s.Log.Warn("an envelope that cannot be read", "type", envelope.Type, "envelope", envelope.ID, "error", err)
	}

	acknowledge := func(payload json.RawMessage) bool {
		defer s.unacked.Add(-1)
		return s.ack(envelope, payload)
	}

	s.unacked.Add(1)
	// The bot is too busy, and won't acknowledge the envelope.
	if !s.Accept(ctx, d, acknowledge) {
		s.unacked.Add(-1)
	}
}

// ack tells Slack that a message on the socket (an envelope) has arrived. payload is an optional answer, which is left out if the
// envelope accepts none. ack reports whether the acknowledgment was sent, with the payload if there is one.
func (s *socket) ack(envelope slackapi.Envelope, payload json.RawMessage) bool {
	answer := map[string]any{"envelope_id": envelope.ID}
	if len(payload) > 0 && envelope.Answerable {
		answer["payload"] = payload
	}

	s.writing.Lock()
	defer s.writing.Unlock()

	if err := s.writeJSON(answer); err != nil {
		s.Log.Warn("acknowledging an envelope", "envelope", envelope.ID, "error", err)
		_ = s.conn.Close() // After a failed write, the connection is unusable.
		return false
	}

	return len(payload) == 0 || envelope.Answerable
}

// writeJSON sends one message within writeTimeout. The caller holds s.writing.
func (s *socket) writeJSON(message any) error {
	if err := s.conn.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	return s.conn.WriteJSON(message)
}
