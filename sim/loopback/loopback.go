// Package loopback gives simulators and tests ports that nobody else takes, and that are closed when Close returns.
package loopback

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"syscall"
)

// Host returns a random loopback IP. No other program uses it, so none takes a port there while its owner is down.
func Host() string {
	return fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(254), rand.IntN(256), 1+rand.IntN(254))
}

// Listen opens a TCP port. Once the listener is closed, connections are refused and the port can be opened again.
func Listen(addr string) (net.Listener, error) {
	l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", addr)
	if err != nil {
		return nil, err
	}
	return listener{l.(*net.TCPListener)}, nil
}

type listener struct{ *net.TCPListener }

// Close shuts the socket down before it closes it. A child process has a copy of every socket between its fork and its exec,
// and that copy would keep the port open.
func (l listener) Close() error {
	if raw, err := l.SyscallConn(); err == nil {
		// This fails if the listener is closed already, and on systems other than Linux.
		_ = raw.Control(func(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_RDWR) })
	}
	return l.TCPListener.Close()
}

// Test is what a testing.TB and a test script have in common.
type Test interface {
	Fatalf(format string, args ...any)
}

// Free returns an address, as host:port, where nothing listens.
func Free(t Test) string {
	l, err := Listen(Host() + ":0")
	if err != nil {
		t.Fatalf("finding a free port: %v", err)
	}
	if err := l.Close(); err != nil {
		t.Fatalf("closing a free port: %v", err)
	}
	return l.Addr().String()
}
