//go:build full

package executor_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestOpenSSHEndsACancelledRead(t *testing.T) {
	t.Parallel()
	s := startSSHD(t, "", "ecdsa", "ecdsa")
	node := s.target()
	if os.Getuid() == 0 { // Before version 9.8, sshd passes no signals to root's commands.
		node.User = "helion"
	}
	mark := filepath.Base(filepath.Dir(s.dir)) + "-silent"
	ctx, cancel := context.WithCancel(testContext(t))
	defer cancel()
	// The read falls silent, so no broken pipe ends it. It ends by itself once the test's files are gone.
	read := sh(": " + mark + "; (echo ready; while [ -e " + s.dir + " ]; do sleep 1; done) & wait")

	_, err := newExecutor(t).Exec(ctx, node, read, writer(func([]byte) { cancel() }))

	if !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	eventually(t, "the read has no process left", func() bool { return processes(t, mark) == "" })
}
