//go:build full

package executor_test

import (
	"os"
	"path/filepath"
	"testing"

	"alsbot/executor"
)

func TestRunsDirOfAnotherUser(t *testing.T) {
	t.Parallel()
	needRoot(t)
	s := newServer(t).listen(t)
	node := s.target()
	node.RunsDir = filepath.Join(s.home, "theirs")
	must(t, os.Mkdir(node.RunsDir, 0o700))
	must(t, os.Chown(node.RunsDir, 65534, 65534))
	canary := filepath.Join(t.TempDir(), "ran")
	_, err := newExecutor(t).Run(testContext(t), node, executor.Command{ID: "a", Argv: []string{"/bin/touch", canary}}, newSink())
	checkRefused(t, err, executor.Unsafe, "65534")
	if _, err := os.Stat(canary); err == nil {
		t.Error("it ran")
	}
}
