package executor

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"
)

const (
	// sshd allows 10 sessions on a connection (MaxSessions) and counts an
	// abandoned one until its command ends.
	sessionsPerConn = 8
	// Long polls leave sessions free for reads, which people wait for.
	pollsPerConn = 4
	// Calls with low priority may use this many sessions, so that some stay free for others. The daily report needs six on a core.
	lowPriorityPerConn = 6
	// A node that allows fewer sessions has one again when another call ends.
	sessionPatience = 15 * time.Second
	sessionPause    = 200 * time.Millisecond

	// A connection that was quiet for 5 s gets a keepalive request. One that
	// stayed quiet for 14 s all the same is dead, so people know within 15 s.
	keepaliveTick  = time.Second
	keepaliveAfter = 5 * time.Second
	keepaliveLimit = 14 * time.Second

	// After sshd has accepted a key, it answers nothing until PAM has opened the session. That may take this long.
	loginTimeout = time.Minute
)

// conn is one warm connection. When done is closed, it is dead for good.
type conn struct {
	endpoint
	client      *ssh.Client
	sessions    chan struct{}
	polls       chan struct{}
	lowPriority chan struct{}
	done        chan struct{}
	reading     chan struct{} // reading is the channel activityConn.reading of this connection.
	retired     atomic.Bool   // A retired connection takes no new calls.
	loggedIn    chan struct{} // loggedIn is closed when the server has answered a first request.
	gaveUpAfter atomic.Int64  // gaveUpAfter is the time.Duration without an answer after which alsbot closed the connection, or 0.

	abandonTimeout time.Duration
}

func (p *pool) newConn(ep endpoint, client *ssh.Client, nc *activityConn) *conn {
	c := &conn{
		endpoint: ep, client: client, reading: nc.reading, abandonTimeout: p.abandonTimeout,
		sessions:    make(chan struct{}, sessionsPerConn),
		polls:       make(chan struct{}, pollsPerConn),
		lowPriority: make(chan struct{}, lowPriorityPerConn),
		done:        make(chan struct{}),
		loggedIn:    make(chan struct{}),
	}
	go func() {
		_ = client.Wait()
		close(c.done)
	}()

	go func() { // Sessions don't wait for this answer, so it costs them no round trip.
		if _, _, err := client.SendRequest("keepalive@openssh.com", true, nil); err == nil {
			close(c.loggedIn)
		}
	}()

	go c.keepalive(nc, p.keepaliveLimit)
	return c
}

func (c *conn) isLoggedIn() bool {
	select {
	case <-c.loggedIn:
		return true
	default:
		return false
	}
}

// expect gives up the connection unless answered is closed in time. The time for the answer counts from the end of the login.
func (c *conn) expect(answered <-chan struct{}) {
	select {
	case <-answered:
		return
	case <-time.After(loginTimeout):
		c.giveUp(loginTimeout)
		return
	case <-c.loggedIn:
	}

	select {
	case <-answered:
	case <-time.After(callTimeout):
		c.giveUp(callTimeout)
	}
}

// giveUp closes a connection on which an answer is overdue.
func (c *conn) giveUp(waited time.Duration) {
	c.gaveUpAfter.CompareAndSwap(0, int64(waited))
	c.retired.Store(true) // Callers that notice the failure dial again, and must not get this connection.
	_ = c.client.Close()
}

// keepalive sends a request whenever the connection was quiet, and closes it if
// nothing comes back. Any byte counts: behind a slow transfer the reply itself
// can be late.
func (c *conn) keepalive(nc *activityConn, usualLimit func() time.Duration) {
	tick := time.NewTicker(keepaliveTick)
	defer tick.Stop()

	waiting := make(chan struct{}, 1)
	for {
		select {
		case <-c.done:
			return
		case <-tick.C:
		}

		limit := usualLimit()
		if !c.isLoggedIn() {
			limit = loginTimeout
		}

		quiet := nc.idle()
		switch {
		case quiet >= limit:
			c.giveUp(limit)
			return
		case quiet >= keepaliveAfter && c.isLoggedIn():
			select {
			case waiting <- struct{}{}:
				go func() { // This goroutine ends with the reply or with the connection.
					_, _, _ = c.client.SendRequest("keepalive@openssh.com", true, nil)
					<-waiting
				}()
			default: // A keepalive request is already on its way.
			}
		}
	}
}

// retire keeps new calls away; calls in progress go on.
func (c *conn) retire() {
	c.retired.Store(true)
	c.closeIfIdle()
}

// closeIfIdle closes a retired connection without sessions.
func (c *conn) closeIfIdle() {
	if c.retired.Load() && len(c.sessions) == 0 {
		_ = c.client.Close()
	}
}

// alive reports whether the connection is not known to be dead.
func (c *conn) alive() bool {
	select {
	case <-c.done:
		return false
	default:
		return true
	}
}

// open starts a command line. Closing the stream frees its slots.
func (c *conn) open(ctx context.Context, poll bool, r request, silenceLimit time.Duration) (*stream, error) {
	release := func() {}
	if poll {
		var err error
		if release, err = acquire(ctx, c.polls); err != nil {
			return nil, err
		}
	}

	s, err := c.start(ctx, r, silenceLimit)
	if err != nil {
		release()
		return nil, err
	}

	s.release = release
	return s, nil
}

// forward opens a byte stream to addr from the far side.
func (c *conn) forward(ctx context.Context, addr string) (net.Conn, error) {
	select { // The time that the bastion's login takes doesn't count against addr.
	case <-c.loggedIn:
	case <-c.done:
		return nil, errConnectionEnded
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	return c.client.DialContext(ctx, "tcp", addr)
}

type lowPriorityKey struct{}

// WithLowPriority returns a context for calls that can wait. However many such calls there are, some of a node's sessions stay free
// for other calls. Equal calls of Exec that wait together share an answer, but no call gets an answer that began before the call.
func WithLowPriority(ctx context.Context) context.Context {
	return context.WithValue(ctx, lowPriorityKey{}, true)
}

// acquireSession waits for a free session.
func (c *conn) acquireSession(ctx context.Context) (release func(), err error) {
	freeLowPriority := func() {}
	if ctx.Value(lowPriorityKey{}) != nil {
		if freeLowPriority, err = acquire(ctx, c.lowPriority); err != nil {
			return nil, err
		}
	}

	freeSession, err := acquire(ctx, c.sessions)
	if err != nil {
		freeLowPriority()
		return nil, err
	}

	return func() {
		freeSession()
		freeLowPriority()
	}, nil
}

// acquire waits for a free slot; release frees it again.
func acquire(ctx context.Context, slots chan struct{}) (release func(), err error) {
	select {
	case slots <- struct{}{}:
		return func() { <-slots }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// activityConn records when bytes last came in. It uses time.Since: a corrected
// wall clock must neither cut a live connection nor keep a dead one.
type activityConn struct {
	net.Conn
	born     time.Time
	lastRead atomic.Int64 // lastRead counts nanoseconds since born.
	// reading holds a token while a Read waits for bytes. Whoever takes the token to learn that must put it back.
	reading chan struct{}
}

func (m *activityConn) touch() { m.lastRead.Store(int64(time.Since(m.born))) }

func (m *activityConn) idle() time.Duration {
	return time.Since(m.born) - time.Duration(m.lastRead.Load())
}

func (m *activityConn) Read(p []byte) (int, error) {
	m.reading <- struct{}{}
	n, err := m.Conn.Read(p)
	<-m.reading
	if n > 0 {
		m.touch()
	}
	return n, err
}
