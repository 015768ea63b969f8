package executor_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"alsbot/executor"
	"alsbot/sim/loopback"
)

func TestUnreachable(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	x := newExecutor(t)
	for _, c := range []struct {
		name   string
		change func(*executor.Target)
		kind   executor.Kind
		words  string
	}{
		{"refused", func(n *executor.Target) { n.Addr = loopback.Free(t) }, executor.Unreachable, "connection refused"},
		{"no address", func(n *executor.Target) { n.Addr = "nowhere.invalid:22" }, executor.Unreachable, "nowhere.invalid"},
		{"no key", func(n *executor.Target) { n.IdentityFile += "-none" }, executor.Setup, "there is no such file"},
		{"open key", func(n *executor.Target) { n.IdentityFile = copyOf(t, s.identity, 0o640) }, executor.Setup, "chmod 600"},
		{"no key in it", func(n *executor.Target) { n.IdentityFile = empty(t) }, executor.Setup, "isn't a readable private key"},
		{"no known_hosts", func(n *executor.Target) { n.KnownHosts += "-none" }, executor.Setup, "alsbot trust"},
		{"bad via", func(n *executor.Target) { n.Via = "bastion" }, executor.Setup, "user@host:port"},
		{"bastion refused", func(n *executor.Target) { n.Via = "u@" + loopback.Free(t) }, executor.Unreachable, "via the bastion u@127."},
	} {
		t.Run(c.name, func(t *testing.T) {
			node := s.target()
			c.change(&node)
			_, err := x.Exec(testContext(t), node, sh("true"), &bytes.Buffer{})
			checkRefused(t, err, c.kind, c.words)
		})
	}
	must(t, x.Close())
	if _, err := x.Exec(t.Context(), s.target(), sh("true"), &bytes.Buffer{}); err == nil {
		t.Error("a closed executor dials")
	}
}

func copyOf(t testing.TB, path string, mode os.FileMode) string {
	to := filepath.Join(t.TempDir(), "copy")
	write(t, to, read(t, path), mode)
	return to
}

func empty(t testing.TB) string {
	path := filepath.Join(t.TempDir(), "empty")
	write(t, path, "", 0o600)
	return path
}

// A port that accepts and closes, as one behind tcp wrappers does, is told apart
// from one that doesn't answer.
func TestServerThatCloses(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_ = c.Close()
		}
	}()
	node := executor.Target{Name: "node 1", Addr: l.Addr().String(), User: "helion", KnownHosts: filepath.Join(t.TempDir(), "known_hosts")}
	_, err = newExecutor(t).HostKeys(testContext(t), node, executor.EachKey)
	checkRefused(t, err, executor.Unreachable, "closed the connection during the SSH handshake")
	checkRefused(t, err, executor.Unreachable, "check that the port is sshd's")
}

func TestAResetConnectionIsToldInPlainWords(t *testing.T) {
	t.Parallel()
	x := newExecutor(t)
	executor.DialWith(x, func(context.Context, string) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", syscall.ECONNRESET)}
	})
	_, err := x.Exec(testContext(t), newServer(t).target(), []string{"true"}, io.Discard)
	failure, _ := errors.AsType[*executor.Error](err)
	if failure == nil || failure.Cause != "the other side reset the connection" || !strings.Contains(failure.Next, "sshd") {
		t.Errorf("got %#v", err)
	}
}
