package loopback_test

import (
	"errors"
	"net"
	"os"
	"syscall"
	"testing"

	"alsbot/sim/loopback"
)

// The copy of the socket stands for a child process between its fork and its exec.
func TestAPortClosesWhileACopyOfItsSocketIsOpen(t *testing.T) {
	addr := loopback.Free(t)
	l, err := loopback.Listen(addr)
	must(t, err)
	conn, err := net.Dial("tcp", addr)
	must(t, err)
	defer conn.Close()
	copied, err := l.(interface{ File() (*os.File, error) }).File()
	must(t, err)
	defer copied.Close()

	must(t, l.Close())
	if _, err := net.Dial("tcp", addr); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a connection to the closed port isn't refused: %v", err)
	}
	again, err := loopback.Listen(addr)
	must(t, err)
	must(t, again.Close())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
