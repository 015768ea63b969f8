package hostbot

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// builds has a function for each set of build tags, which builds the program once.
var builds = map[string]func() (string, error){}

// Main runs the tests of a package that uses Program, and removes the program afterwards.
func Main(m *testing.M) {
	dir, err := os.MkdirTemp("", "alsbot-program-")
	if err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(dir) }() // A temporary file that stays fails no test.
	for _, tags := range []string{"", "faults"} {
		builds[tags] = sync.OnceValues(func() (string, error) {
			path := filepath.Join(dir, "alsbot"+tags)
			compile := exec.CommandContext(context.Background(), "go", "build", "-tags", tags, "-ldflags=-s -w",
				"-o", path, "alsbot/cmd/alsbot")
			if output, err := compile.CombinedOutput(); err != nil {
				return "", fmt.Errorf("building alsbot: %w: %s", err, output)
			}
			return path, nil
		})
	}
	m.Run()
}

// Program returns the path of alsbot, which it builds for the first test that asks.
func Program(t testing.TB) string {
	t.Helper()
	return built(t, "")
}

// Mortal is Program for an alsbot that ALSBOT_CRASH can kill: see package crashpoint.
func Mortal(t testing.TB) string {
	t.Helper()
	return built(t, "faults")
}

func built(t testing.TB, tags string) string {
	t.Helper()
	path, err := builds[tags]()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Released returns the path of alsbot as a commit has it. The checkout needs its history.
func Released(t testing.TB, commit string) string {
	t.Helper()
	dir := t.TempDir()
	const script = `git -C "$(git rev-parse --show-toplevel)" archive "$1" | tar -x -C "$2" && cd "$2" && go build -o alsbot ./cmd/alsbot`
	if output, err := exec.CommandContext(t.Context(), "sh", "-c", script, "sh", commit, dir).CombinedOutput(); err != nil {
		t.Fatalf("building %s: %v: %s", commit, err, output)
	}
	return filepath.Join(dir, "alsbot")
}
