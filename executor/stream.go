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

// callTimeout is how long a node may take to accept a command, or stay silent while its answer is pending.
const callTimeout = 30 * time.Second

// abandonTimeout is how long a node may take to end a session that no one reads
// any more.
const abandonTimeout = 5 * time.Second

// A stream reads firstRead bytes at once from its channel, because most commands print little. Once such a read has filled its buffer,
// the stream reads readSize bytes at once.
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
	pieces       chan readResult // pieces contains the output that has arrived.
	freeBuffers  chan []byte     // freeBuffers contains the buffers that readAhead may fill.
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
		pieces: make(chan readResult, 2), freeBuffers: make(chan []byte, 2),
	}

	s.freeBuffers <- make([]byte, firstRead)
	s.freeBuffers <- make([]byte, firstRead)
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

// serve is the stream's goroutine. It opens a session, starts the command, and sends the outcome of that start to begun. It then waits
// until the command or the connection ends. If the node doesn't accept the command in time, the connection is closed.
func (s *stream) serve(c *conn, r request, begun chan<- error) {
	accepted := make(chan struct{})
	markAccepted := sync.OnceFunc(func() { close(accepted) })
	defer markAccepted()

	go c.expect(accepted)
	tap := &exitTap{Conn: c.client.Conn, exited: make(chan struct{})}
	session, err := newSession(c, tap)
	if err != nil {
		begun <- sessionError(c, err)
		return
	}

	if err := s.ctx.Err(); err != nil { // The caller gave up during a slow login, so its command must not be sent.
		_ = session.Close()
		begun <- err
		return
	}

	stopWatching := context.AfterFunc(s.ctx, func() { s.abandon(session, r) })
	defer stopWatching()

	stdout, err := s.startCommand(session, r)
	if err != nil {
		_ = session.Close()
		begun <- interrupted(err)
		return
	}

	markAccepted()
	begun <- nil

	go s.readAhead(stdout)
	sessionEnded := make(chan struct{})
	go s.closeAfterExit(tap.exited, sessionEnded, c.client, session)

	err = session.Wait()
	close(sessionEnded)
	// A plain command's output has no end marker, so only the connection can show that the output is complete.
	if r.plain {
		err = c.confirmEnd(err)
	}

	_ = session.Close()
	s.ended <- err
}

// startCommand connects the streams of a new session, and sends the command line. It returns the command's stdout.
func (s *stream) startCommand(session *ssh.Session, r request) (io.Reader, error) {
	stdout, err := session.StdoutPipe()
	if err != nil {
		return nil, err
	}

	session.Stderr = &s.stderr
	session.Stdin = r.stdin
	if err := session.Start(r.line); err != nil {
		return nil, err
	}
	return stdout, nil
}

// newSession opens a session through tap. x/crypto/ssh waits forever for a session that was requested just as the connection ended,
// so newSession gives up one second after the end of the connection.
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

// confirmEnd returns waitErr, the result of Session.Wait, unless the connection ended together with the session. The output may then be
// incomplete: a node may send the status before the last output, and a lost connection ends the output just as its command does.
//
// The library reads nothing more from a connection that failed. So if the library still waits for bytes, the node itself closed the
// session, after all output. This check costs no round trip.
func (c *conn) confirmEnd(waitErr error) error {
	var exit *ssh.ExitError
	if waitErr != nil && !errors.As(waitErr, &exit) {
		return waitErr
	}

	// c.reading contains a token exactly while the library waits for bytes from the connection.
	select {
	case token := <-c.reading:
		c.reading <- token
		return waitErr
	case <-c.done:
		return errConnectionEnded
	}
}

// readAhead reads the command's stdout into s.pieces, on a goroutine of its own, so that Read can return when its ctx ends.
// It returns at the end of stdout, or when the stream is closed.
func (s *stream) readAhead(stdout io.Reader) {
	for {
		select {
		case buf := <-s.freeBuffers:
			s.reads.Add(1)
			n, err := stdout.Read(buf)
			s.reads.Add(1)
			if err != nil && !errors.Is(err, io.EOF) {
				err = interrupted(err) // The library could not send a window update to the node.
			}
			s.pieces <- readResult{buf, n, err} // This never blocks, because the channel has a place for every buffer.
			if err != nil {
				return
			}
		case <-s.ctx.Done():
			return
		}
	}
}

// abandon closes a session whose output nobody reads any more. sshd keeps the session until the command has ended. If that takes long,
// abandon retires the connection, so that new calls use another connection and don't run out of sessions.
func (s *stream) abandon(session *ssh.Session, r request) {
	// A read-only command (plain, without stdin) is of no use without its reader. OpenSSH 7.9 and later pass the signal to its process
	// group. Calls about the commands of Run, and commands that still have input to store, are left to end by themselves.
	if r.plain && r.stdin == nil {
		_ = session.Signal(ssh.SIGTERM)
	}

	_ = session.Close()
	guard := time.NewTimer(s.conn.abandonTimeout)
	defer guard.Stop()

	select {
	case err := <-s.ended:
		s.ended <- err // Put the result back for status.
	case <-guard.C:
		s.conn.retire()
	}
}

// Read returns the command's stdout. It fails when the stream's context ends, or when the node is silent for s.silenceLimit.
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

// next hands the used buffer back to readAhead, waits for the next piece of output, and stores that piece in s.unread.
func (s *stream) next() error {
	if s.last.err != nil {
		return s.last.err
	}

	// Most commands print little, so a large buffer is allocated only after a read has filled a small one.
	filledSmallBuffer := s.last.n == firstRead && len(s.last.buf) == firstRead
	if filledSmallBuffer {
		s.last.buf = make([]byte, readSize)
	}
	if s.last.buf != nil {
		s.freeBuffers <- s.last.buf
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

	s.ended <- err // Put the result back for abandon.
	var exit *ssh.ExitError
	switch {
	case err == nil:
		return 0, nil
	case errors.As(err, &exit):
		return exit.ExitStatus(), nil
	}

	return 0, interrupted(err)
}

// close abandons the command, and frees the stream's slot for polls. Any further output of the command is dropped.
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

// Write appends p, and keeps only the last KiB.
func (t *tail) Write(p []byte) (int, error) {
	const keep = 1 << 10
	t.mu.Lock()
	defer t.mu.Unlock()

	t.buf = append(t.buf, p[max(0, len(p)-keep):]...)
	if excess := len(t.buf) - keep; excess > 0 {
		t.buf = append(t.buf[:0], t.buf[excess:]...)
	}
	return len(p), nil
}

func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(bytes.TrimSpace(t.buf))
}
