package executor

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"
)

// pool keeps one open connection per endpoint. However many callers need a connection at once, the pool dials only once.
type pool struct {
	log            *slog.Logger
	tcp            func(ctx context.Context, addr string) (net.Conn, error)
	life           context.Context // life ends with Close, which also ends all dialing.
	end            context.CancelFunc
	abandonTimeout time.Duration
	keepaliveLimit func() time.Duration

	mu    sync.Mutex
	slots map[endpoint]*slot
	doors map[route]*door
	// unread contains, by the path of a known_hosts file, the list of unreadable lines that was logged last.
	unread map[string]string
}

// slot is a connection, or the attempt to get one. ready is closed when conn or
// err is set.
type slot struct {
	ready chan struct{}
	conn  *conn
	err   error
}

var errClosed = errors.New("the executor is closed")

// get returns the live connection to ep, and dials if there is none. warm says whether the connection existed before the call.
// The attempt to connect doesn't depend on the caller's ctx, because other callers may wait for it too. It has its own time limits.
func (p *pool) get(ctx context.Context, ep endpoint) (c *conn, warm bool, err error) {
	p.mu.Lock()
	s := p.slots[ep]
	if s == nil || s.dead() {
		if p.life.Err() != nil {
			p.mu.Unlock()
			return nil, false, errClosed
		}
		s = &slot{ready: make(chan struct{})}
		p.slots[ep] = s
		go p.connect(s, ep)
	} else {
		// If another caller is still dialing, the connection is not warm, and this call waits for the same attempt.
		warm = s.done()
	}
	p.mu.Unlock()

	select {
	case <-s.ready:
		return s.conn, warm, s.err
	case <-ctx.Done():
		return nil, false, ctx.Err()
	}
}

// done reports whether the attempt to connect has ended.
func (s *slot) done() bool {
	select {
	case <-s.ready:
		return true
	default:
		return false
	}
}

// dead reports whether the pool must dial again: the attempt to connect failed, or the connection has died or takes no new calls.
func (s *slot) dead() bool {
	if !s.done() {
		return false
	}
	return s.err != nil || !s.conn.alive() || s.conn.retired.Load()
}

// connections counts the open connections that still take calls.
func (p *pool) connections() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.slots {
		if s.done() && !s.dead() {
			n++
		}
	}
	return n
}

// connect dials ep, stores the connection or the error in s, and then closes s.ready.
func (p *pool) connect(s *slot, ep endpoint) {
	defer close(s.ready)

	client, nc, err := p.dial(p.life, ep)
	if err != nil {
		s.err = err
		p.log.Debug("no connection", "node", ep.Addr, "user", ep.User, "err", err)
		return
	}

	if ep.Legacy {
		p.log.Warn("connected with legacy_ssh, which also offers insecure algorithms", "node", ep.Addr)
	}

	s.conn = p.newConn(ep, client, nc)
	if p.life.Err() != nil { // The pool was closed during the attempt.
		_ = client.Close()
	}
}

// knownHosts reads a known_hosts file, and logs once which lines of it cannot be
// read.
func (p *pool) knownHosts(path string) (knownHosts, error) {
	hosts, err := readKnown(path)
	if err != nil {
		e := &Error{Kind: Setup, Doing: "reading known_hosts", Cause: err.Error(), Err: err}
		return hosts, e.advised("run %s, which shows the nodes' keys and writes the file", trustCommand)
	}

	text := ""
	if len(hosts.unread) > 0 {
		text = hosts.unreadText()
	}

	p.mu.Lock()
	alreadyLogged := p.unread[path] == text
	p.unread[path] = text
	p.mu.Unlock()

	if !alreadyLogged && text != "" {
		p.log.Warn("lines of known_hosts that can't be read are ignored", "file", path, "lines", text)
	}

	return hosts, nil
}

func dialTCP(ctx context.Context, addr string) (net.Conn, error) {
	d := net.Dialer{Timeout: dialTimeout}
	return d.DialContext(ctx, "tcp", addr)
}

// close ends all connections and attempts.
func (p *pool) close() {
	p.end()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.slots {
		if s.done() && s.conn != nil {
			_ = s.conn.client.Close()
		}
	}
}
