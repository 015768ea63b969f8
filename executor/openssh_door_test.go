//go:build full

package executor_test

import (
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/executor"
)

func TestOpenSSHFiftyClustersBehindOneBastion(t *testing.T) {
	long(t)
	bastion := startSSHD(t, "MaxStartups 10:30:100\n", "ecdsa", "ecdsa")
	s := newServer(t).listen(t)
	s.handle = replying("ALSB1 NONCE begin\n")
	write(t, s.known, read(t, s.known)+read(t, bastion.known), 0o644)
	node := s.target()
	node.Via = bastion.target().User + "@" + bastion.addr
	must(t, errors.Join(readAll(testContext(t), newExecutor(t), asClusters(t, node.Through(bastion.identity), 50))...))
}

// While PAM holds the login, the usual limit for silence is zero here. So any silence that counted would end the connection.
func TestOpenSSHSlowLogin(t *testing.T) {
	t.Parallel()
	needRoot(t)
	s := startSSHD(t, "UsePAM yes\n", "ecdsa", "ecdsa")
	held := filepath.Join(s.dir, "held")
	hold := filepath.Join(s.dir, "hold.sh")
	write(t, hold, "touch "+held+"; while [ -e "+held+" ]; do sleep 0.1; done\n", 0o644)
	write(t, filepath.Join(s.dir, "pam.d", "sshd"), "auth required pam_permit.so\naccount required pam_permit.so\n"+
		"session required pam_exec.so type=open_session /bin/sh "+hold+"\n", 0o644)
	x := newExecutor(t)
	var released, relaxed atomic.Bool
	var checks atomic.Int64
	executor.SetKeepaliveLimit(x, func() time.Duration {
		if released.Load() {
			relaxed.Store(true)
			return time.Hour
		}
		checks.Add(1)
		return 0
	})
	done := make(chan []error, 1)
	ctx := testContext(t)
	go func() { done <- readAll(ctx, x, []executor.Target{s.target()}) }()
	eventually(t, "PAM holds a login whose silence alsbot has seen", func() bool {
		_, err := os.Stat(held)
		return err == nil && checks.Load() >= 2 || len(done) > 0
	})
	released.Store(true)
	eventually(t, "alsbot has the longer limit", func() bool { return relaxed.Load() || len(done) > 0 })
	_ = os.Remove(held)
	must(t, errors.Join(<-done...))
}
