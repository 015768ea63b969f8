//go:build full

package executor_test

import (
	"context"
	"errors"
	"net"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/skeema/knownhosts"
	"golang.org/x/sys/unix"

	"alsbot/executor"
	"alsbot/sim/sweep"
)

// ufwLimit gives a new network namespace the address 192.0.2.1 and the rules that `ufw limit ssh` writes. ufw's exception for the
// loopback interface is left out, because the test's connections use that interface.
const ufwLimit = `ip link set lo up
ip address add 192.0.2.1/32 dev lo
iptables -A INPUT -p tcp --dport 22 -m conntrack --ctstate NEW -m recent --set
iptables -A INPUT -p tcp --dport 22 -m conntrack --ctstate NEW -m recent --update --seconds 30 --hitcount 6 -j REJECT`

// ownNetwork returns a function that runs others on one thread in a new network namespace. Their sockets and child processes belong
// to that namespace.
func ownNetwork(t *testing.T) (inside func(func())) {
	work := make(chan func())
	entered := make(chan error)
	go func() {
		runtime.LockOSThread() // The thread stays locked, so it ends with this goroutine.
		entered <- unix.Unshare(unix.CLONE_NEWNET)
		for do := range work {
			do()
		}
	}()
	t.Cleanup(func() { close(work) })
	must(t, <-entered)
	return func(do func()) {
		done := make(chan struct{})
		work <- func() { do(); close(done) }
		<-done
	}
}

// sshd starts 25 s late, as after a slow reboot. Another program connects once while alsbot waits.
func TestOpenSSHBehindUFWLimit(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	needRoot(t)
	need(t, "iptables")
	inside := ownNetwork(t)
	run := func(script string) string {
		var out []byte
		var err error
		inside(func() { out, err = exec.Command("sh", "-ec", "PATH=$PATH:/usr/sbin\n"+script).CombinedOutput() })
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return string(out)
	}
	dial := func(ctx context.Context, addr string) (nc net.Conn, err error) {
		inside(func() { nc, err = new(net.Dialer).DialContext(ctx, "tcp", addr) })
		return nc, err
	}
	run(ufwLimit)

	s := startSSHD(t, "", "ecdsa", "ecdsa")
	s.stop()
	config := filepath.Join(s.dir, "sshd_config")
	write(t, config, "ListenAddress 192.0.2.1:22\n"+read(t, config), 0o644)
	node := s.target()
	node.Addr = "192.0.2.1:22"
	write(t, s.known, strings.ReplaceAll(read(t, s.known), knownhosts.Normalize(s.addr), "192.0.2.1"), 0o644)
	x := newExecutor(t)
	executor.DialWith(x, dial)

	for began := time.Now(); time.Since(began) < 25*time.Second; time.Sleep(3 * time.Second) {
		checkRefused(t, ask(t, x, node), executor.Unreachable, "connection refused")
	}
	_, _ = dial(t.Context(), node.Addr)
	s.process = s.command()
	var err error
	inside(func() { err = s.process.Start() })
	must(t, err)
	eventually(t, "alsbot logs in", func() bool { return ask(t, x, node) == nil })
	refusals := func() int {
		n, err := strconv.Atoi(strings.Fields(run("iptables -nvxL INPUT 2"))[0])
		must(t, err)
		return n
	}
	if n := refusals(); n != 0 {
		t.Errorf("the rule has refused %d packets", n)
	}

	// Eight clusters need more connections than the rule allows at once.
	must(t, errors.Join(readAll(t.Context(), x, asClusters(t, node, 8))...))
	if refusals() == 0 {
		t.Error("the rule has refused nothing, so it doesn't work here")
	}
}
