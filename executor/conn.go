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
	// A node may allow fewer sessions. A refused call then asks again after each sessionPause, until sessionPatience is over.
	sessionPatience = 15 * time.Second
	sessionPause    = 200 * time.Millisecond

	// A connection that was quiet for 5 s gets a keepalive request. A connection that is still quiet after 14 s counts as dead,
	// so that people are notified within 15 s.
	keepaliveTick  = time.Second
	keepaliveAfter = 5 * time.Second
	keepaliveLimit = 14 * time.Second

	// After sshd has accepted a key, it answers nothing until PAM has opened the session. That may take this long.
	loginTimeout = time.Minute
)

// conn is one open SSH connection, which many calls share. When done is closed, the connection is dead and never recovers.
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

// newConn wraps a client that has finished its handshake, and starts the goroutines that watch the connection.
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

// isLoggedIn reports whether the server has answered a first request, which shows that it has finished the login.
func (c *conn) isLoggedIn() bool {
	select {
	case <-c.loggedIn:
		return true
	default:
		return false
	}
}

// expect closes the connection unless the channel answered is closed in time. The login may take loginTimeout, and the answer may
// take callTimeout from the end of the login.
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

// giveUp closes a connection on which an answer is overdue. It records how long alsbot waited, for the error messages.
func (c *conn) giveUp(waited time.Duration) {
	c.gaveUpAfter.CompareAndSwap(0, int64(waited))
	c.retired.Store(true) // Callers that notice the failure dial again, and must not get this connection.
	_ = c.client.Close()
}

// keepalive sends a request whenever the connection was quiet, and closes the connection if it stays quiet for usualLimit, or for
// loginTimeout during the login. Any incoming byte counts as a sign of life, because the reply can be late behind a slow transfer.
func (c *conn) keepalive(nc *activityConn, usualLimit func() time.Duration) {
	tick := time.NewTicker(keepaliveTick)
	defer tick.Stop()

	requestPending := make(chan struct{}, 1)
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
			case requestPending <- struct{}{}:
				go func() { // This goroutine ends with the reply or with the connection.
					_, _, _ = c.client.SendRequest("keepalive@openssh.com", true, nil)
					<-requestPending
				}()
			default: // An earlier keepalive request still waits for its reply.
			}
		}
	}
}

// retire keeps new calls away from the connection, which is closed as soon as the calls in progress have ended.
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

// open starts a command line. A long poll first waits for one of the slots for polls. Closing the stream frees its slots.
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

// forward opens a byte stream to addr through this connection, whose host acts as a bastion.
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

// acquireSession waits for a free session. A call with low priority first waits for one of the slots for such calls.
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

// acquire waits for a free slot of a semaphore, or until ctx ends. The caller must call release to free the slot.
func acquire(ctx context.Context, slots chan struct{}) (release func(), err error) {
	select {
	case slots <- struct{}{}:
		return func() { <-slots }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// activityConn records when bytes last came in. It measures with the monotonic clock, because a correction of the wall clock must
// neither cut a live connection nor keep a dead connection.
type activityConn struct {
	net.Conn
	opened   time.Time
	lastRead atomic.Int64 // lastRead is in nanoseconds since opened.
	// reading holds a token while a Read waits for bytes. Whoever takes the token to learn that must put it back.
	reading chan struct{}
}

// touch records that bytes came in just now.
func (c *activityConn) touch() { c.lastRead.Store(int64(time.Since(c.opened))) }

// idle returns the time since bytes last came in.
func (c *activityConn) idle() time.Duration {
	return time.Since(c.opened) - time.Duration(c.lastRead.Load())
}

// Read reads from the connection and records the activity. While it waits, c.reading contains a token.
func (c *activityConn) Read(p []byte) (int, error) {
	c.reading <- struct{}{}
	n, err := c.Conn.Read(p)
	<-c.reading
	if n > 0 {
		c.touch()
	}
	return n, err
}
