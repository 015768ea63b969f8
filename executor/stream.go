package executor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"
)

// callTimeout is how long a node may take to accept a command, or be silent
// while it owes an answer.
const callTimeout = 30 * time.Second

// abandonTimeout is how long a node may take to end a session that no one reads
// any more.
const abandonTimeout = 5 * time.Second

// readSize is how much is read from a channel at once, after a first read was full. Most commands print little.
const (
	firstRead = 4 << 10
	readSize  = 128 << 10
)

// chunk is the most that a caller gets at once. It is the SSH channel's window: so much
// can arrive while the caller waits for its disk.
const chunk = 2 << 20

var errConnectionEnded = errors.New("the connection has ended")

// stream is one command line that a node runs. Read returns its stdout as it
// arrives; after io.EOF, status returns how it ended. The caller must close the
// stream.
type stream struct {
	ctx          context.Context
	cancel       context.CancelFunc
	conn         *conn
	silenceLimit time.Duration // Read fails after this much silence. 0 means no limit.
	silenceTimer *time.Timer
	pieces       chan readResult // pieces has the output that has arrived.
	spare        chan []byte     // spare has the empty buffers.
	last         readResult      // last is the piece from which Read is returning bytes.
	unread       []byte
	reads        atomic.Int64 // reads is odd while a read of the channel is waiting.
	stderr       tail
	ended        chan error // ended receives the command's result, once.

	release func() // release is called when the stream is closed.
}

// readResult is what one read of the channel returned.
type readResult struct {
	buf []byte
	n   int
	err error
}

// request is a command line and its stdin, which is empty if nil.
type request struct {
	line  string
	stdin io.Reader
	// If plain is true, the output has no end marker that proves it complete.
	plain bool
}

// start runs a command line on the node. Its error is Unreachable if nothing
// was sent, and Interrupted if that is unknown.
func (c *conn) start(ctx context.Context, r request, silenceLimit time.Duration) (*stream, error) {
	release, err := c.acquireSession(ctx)
	if err != nil {
		return nil, err
	}

	s := &stream{
		conn: c, silenceLimit: silenceLimit, ended: make(chan error, 1),
		pieces: make(chan readResult, 2), spare: make(chan []byte, 2),
	}
	s.spare <- make([]byte, firstRead)
	s.spare <- make([]byte, firstRead)
	s.ctx, s.cancel = context.WithCancel(ctx)
	begun := make(chan error, 1)
	go func() {
		s.serve(c, r, begun)
		release()
		c.closeIfIdle()
	}()

	select {
	case err = <-begun:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		s.close()
		return nil, err
	}

	return s, nil
}

// serve is the stream's goroutine. It ends with the command or with the
// connection, which it closes if the node doesn't accept the command in time.
func (s *stream) serve(c *conn, r request, begun chan<- error) {
	accepted := make(chan struct{})
	endGuard := sync.OnceFunc(func() { close(accepted) })
	defer endGuard()

	go c.expect(accepted)
	tap := &exitTap{Conn: c.client.Conn, exited: make(chan struct{})}
	session, err := newSession(c, tap)
	if err != nil {
		begun <- sessionError(c, err)
		return
	}

	if err := s.ctx.Err(); err != nil { // The caller has given up during a slow login, so its command must not be sent.
		_ = session.Close()
		begun <- err
		return
	}

	stop := context.AfterFunc(s.ctx, func() { s.abandon(session, r) })
	defer stop()

	stdout, err := session.StdoutPipe()
	session.Stderr = &s.stderr
	session.Stdin = r.stdin
	if err == nil {
		err = session.Start(r.line)
	}
	if err != nil {
		_ = session.Close()
		begun <- interrupted(err)
		return
	}

	endGuard()
	begun <- nil
	go s.readAhead(stdout)
	over := make(chan struct{})
	go s.closeAfterExit(tap.exited, over, c.client, session)
	err = session.Wait()
	close(over)
	if r.plain {
		err = c.confirmEnd(err)
	}

	_ = session.Close()
	s.ended <- err
}

// newSession opens a session. x/crypto/ssh waits for ever for one that was asked for in the moment in which
// the connection ended.
func newSession(c *conn, tap *exitTap) (*ssh.Session, error) {
	type result struct {
		session *ssh.Session
		err     error
	}
	opened := make(chan result, 1)
	go func() {
		session, err := (&ssh.Client{Conn: tap}).NewSession()
		opened <- result{session, err}
	}()

	select {
	case r := <-opened:
		return r.session, r.err
	case <-c.done:
	}

	select {
	case r := <-opened:
		return r.session, r.err
	case <-time.After(time.Second):
		return nil, errConnectionEnded
	}
}

// confirmEnd returns an error if the connection ended together with the session. A node may send the status before the last
// output, and a lost connection ends output just as its command does. The library reads nothing more from a connection that has
// failed. So if it still waits for bytes, the node itself has closed the session, behind all output. This costs no round trip.
func (c *conn) confirmEnd(end error) error {
	var exit *ssh.ExitError
	if end != nil && !errors.As(end, &exit) {
		return end
	}

	select {
	case token := <-c.reading:
		c.reading <- token
		return end
	case <-c.done:
		return errConnectionEnded
	}
}

// readAhead reads the channel, so that Read can end with its ctx. It ends with
// the channel, or when the stream is closed.
func (s *stream) readAhead(stdout io.Reader) {
	for {
		select {
		case buf := <-s.spare:
			s.reads.Add(1)
			n, err := stdout.Read(buf)
			s.reads.Add(1)
			if err != nil && !errors.Is(err, io.EOF) {
				err = interrupted(err) // The library could not send a window update to the node.
			}
			s.pieces <- readResult{buf, n, err} // This never blocks, because the channel has room for every buffer.
			if err != nil {
				return
			}
		case <-s.ctx.Done():
			return
		}
	}
}

// abandon tells the node that no one listens any more. sshd keeps the session
// until the command has ended. If that takes long, new calls use another
// connection, so that they don't run out of sessions on this one.
func (s *stream) abandon(session *ssh.Session, r request) {
	// A read is of no use without its reader. OpenSSH 7.9 and later pass the signal to the read's process group.
	// Calls about durable commands, and commands that still have input to store, are left to end by themselves.
	if r.plain && r.stdin == nil {
		_ = session.Signal(ssh.SIGTERM)
	}

	_ = session.Close()
	guard := time.NewTimer(s.conn.abandonTimeout)
	defer guard.Stop()

	select {
	case err := <-s.ended:
		s.ended <- err
	case <-guard.C:
		s.conn.retire()
	}
}

func (s *stream) Read(p []byte) (int, error) {
	if len(s.unread) == 0 {
		if err := s.next(); err != nil {
			return 0, err
		}
	}
	n := copy(p, s.unread)
	s.unread = s.unread[n:]
	return n, nil
}

// next waits for the next piece.
func (s *stream) next() error {
	if s.last.err != nil {
		return s.last.err
	}
	if s.last.n == firstRead && len(s.last.buf) == firstRead {
		s.last.buf = make([]byte, readSize)
	}
	if s.last.buf != nil {
		s.spare <- s.last.buf
	}

	var late <-chan time.Time
	if s.silenceLimit > 0 {
		if s.silenceTimer == nil {
			s.silenceTimer = time.NewTimer(s.silenceLimit)
		}
		s.silenceTimer.Reset(s.silenceLimit)
		late = s.silenceTimer.C
	}

	select {
	case s.last = <-s.pieces:
	case <-s.ctx.Done():
		s.last = readResult{err: s.ctx.Err()}
	case <-late:
		e := interrupted(context.DeadlineExceeded)
		e.Cause = fmt.Sprintf("the node was silent for %v, and alsbot can't tell how the command ended", s.silenceLimit)
		s.last = readResult{err: e}
	}

	s.unread = s.last.buf[:s.last.n]
	if len(s.unread) == 0 {
		return s.last.err
	}
	return nil
}

// status returns the exit status, 128+n for signal n. Call it once, after
// io.EOF.
func (s *stream) status() (int, error) {
	var err error
	select {
	case err = <-s.ended:
	case <-s.ctx.Done():
		return 0, s.ctx.Err()
	}

	s.ended <- err
	var exit *ssh.ExitError
	switch {
	case err == nil:
		return 0, nil
	case errors.As(err, &exit):
		return exit.ExitStatus(), nil
	}

	return 0, interrupted(err)
}

// close abandons the command. What it still prints is dropped.
func (s *stream) close() {
	s.cancel()
	if s.silenceTimer != nil {
		s.silenceTimer.Stop()
	}
	if s.release != nil {
		s.release()
	}
}

// tail keeps the end of what is written to it, for an error's text.
type tail struct {
	mu  sync.Mutex
	buf []byte
}

func (t *tail) Write(p []byte) (int, error) {
	const keep = 1 << 10
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buf = append(t.buf, p[max(0, len(p)-keep):]...)
	if over := len(t.buf) - keep; over > 0 {
		t.buf = append(t.buf[:0], t.buf[over:]...)
	}
	return len(p), nil
}

func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(bytes.TrimSpace(t.buf))
}
