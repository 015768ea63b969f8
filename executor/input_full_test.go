//go:build full

package executor_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/executor"
)

// The node's side is killed before each of its lines in turn. No file keeps any
// of the input, and the same start again neither loses the command nor runs it
// twice.
func TestScriptInputKilled(t *testing.T) {
	long(t)
	node := scriptsThatDie(executor.NodeScript, "start() {", "look\n")
	runner := scriptsThatDie(executor.RunnerScript, "read -r boot", "rc=$?")
	if len(node) < 10 || len(runner) < 10 {
		t.Fatalf("%d and %d lines to die at: the test looks in the wrong place", len(node), len(runner))
	}
	begun := 0
	for i, text := range append(node, runner...) {
		s := newScript(t, "dash")
		must(t, os.Mkdir(filepath.Join(s.home, "runs"), 0o700))
		ledger := filepath.Join(s.home, "ledger")
		command := executor.Quote([]string{"/bin/sh", "-c", `IFS= read -r key; echo "${#key}" >>` + ledger})
		scripts := [2]string{text, executor.RunnerScript}
		if i >= len(node) {
			scripts = [2]string{executor.NodeScript, text}
		}
		cmd := exec.CommandContext(t.Context(), "dash", "-c", scripts[0], "alsb", "start", "runs", "me", "N", "a", "0", "1000", "0", "", command, scripts[1], executor.ChildScript, "input")
		cmd.Dir, cmd.Env, cmd.Stdin = s.home, []string{"HOME=" + s.home, "SHELL=/bin/dash", "PATH=" + os.Getenv("PATH")}, strings.NewReader(secret+"\n")
		_ = cmd.Run() // The script kills itself, so an error is expected.
		checkSecretAbsent(t, s.home, false)
		s.startWithInput(t, secret+"\n", "a", "/bin/sh", "-c", `IFS= read -r key; echo "${#key}" >>`+ledger)
		state, _ := s.finish(t, "a")
		checkSecretAbsent(t, s.home, false)
		ran, err := os.ReadFile(ledger)
		switch {
		case state == "finished 0" && string(ran) == fmt.Sprintf("%d\n", len(secret)):
			begun++
		case strings.HasPrefix(state, "lost") || strings.HasPrefix(state, "notbegun"):
			if err == nil && strings.Count(string(ran), "\n") > 1 {
				t.Errorf("%d: it ran twice", i)
			}
		default:
			t.Errorf("%d: %s: %q %v\n%s", i, state, ran, err, text)
		}
	}
	if begun < len(node) {
		t.Errorf("only %d of %d starts that came again did the work", begun, len(node))
	}
}
