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

// build compiles alsbot once. Main sets it.
var build func() (string, error)

// Main runs the tests of a package that uses Program, and removes the program afterwards.
func Main(m *testing.M) {
	dir, err := os.MkdirTemp("", "alsbot-program-")
	if err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(dir) }() // A temporary file that stays fails no test.
	build = sync.OnceValues(func() (string, error) {
		path := filepath.Join(dir, "alsbot")
		compile := exec.CommandContext(context.Background(), "go", "build", "-ldflags=-s -w", "-o", path, "alsbot/cmd/alsbot")
		if output, err := compile.CombinedOutput(); err != nil {
			return "", fmt.Errorf("building alsbot: %w: %s", err, output)
		}
		return path, nil
	})
	m.Run()
}

// Program returns the path of alsbot, which it builds for the first test that asks.
func Program(t testing.TB) string {
	t.Helper()
	path, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return path
}
