package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// logs is the folder with each job's output, and with what `go test -json` has printed.
const logs = "bin/logs"

// tester starts the commands of jobs.
type tester struct {
	packages  packages
	isNightly bool
	quick     []event // quick has the events of `make test` in CI, whose other jobs don't repeat those tests.

	setup    sync.Once
	setupErr error
}

// install gets the programs that tests need, and for the lanes with real hosts also their roots.
func (t *tester) install(ctx context.Context, l lane) error {
	if l == first {
		return nil
	}
	t.setup.Do(func() {
		wanted := "packages"
		if t.isNightly {
			wanted = "nightly"
		}
		t.setupErr = start(ctx, os.Stdout, "scripts/setup", wanted)
	})
	if t.setupErr != nil || l != foreground {
		return t.setupErr
	}
	return start(ctx, os.Stdout, "scripts/setup")
}

// run returns nil if a job passes. Above the quick level, a test that is skipped for another reason than its level fails the job.
func (t *tester) run(ctx context.Context, j job, l lane) error {
	kept := filepath.Join(logs, strings.ReplaceAll(j.name, "/", "-"))
	if err := os.MkdirAll(logs, 0o750); err != nil {
		return err
	}
	log, err := os.Create(kept + ".txt")
	if err != nil {
		return err
	}
	argv, printsEvents := t.command(j)
	if printsEvents {
		argv = append([]string{"bin/gotestsum", "--format=pkgname", "--format-hide-empty-pkg", "--hide-summary=skipped",
			"--jsonfile=" + kept + ".json", "--raw-command", "--"}, argv...)
	}
	if l == background {
		argv = append([]string{"nice", "-n", "19"}, argv...)
	}
	if err := errors.Join(start(ctx, io.MultiWriter(os.Stdout, log), argv...), log.Close()); err != nil || !printsEvents {
		return err
	}
	events, err := readEvents(kept + ".json")
	if l == first && !t.isNightly {
		t.quick = events
	}
	if tests := skipped(events); len(tests) > 0 && j.tags != "" {
		return fmt.Errorf("these tests were skipped, so install what they need: %s", strings.Join(tests, ", "))
	}
	return err
}

// command returns a job's command, and whether that prints the events of `go test -json`.
func (t *tester) command(j job) (argv []string, printsEvents bool) {
	if j.target != "" {
		return []string{"make", "--silent", "--no-print-directory", j.target, "JSON=-json"}, j.target == "test"
	}
	timeout := "-timeout=1h"
	if t.isNightly {
		timeout = "-timeout=5h"
	}
	argv = []string{"go", "test", "-json", "-count=1", "-vet=off", timeout, "-tags=" + j.tags}
	if slices.Contains(j.flags, "-race") {
		argv = append([]string{"env", "CGO_ENABLED=1", "GORACE=atexit_sleep_ms=0"}, argv...)
	} else if len(j.dirs) == 1 {
		argv = append(argv, "-skip="+skipPattern(finished(t.quick, t.packages[j.dirs[0]].ImportPath)))
	}
	for _, dir := range j.dirs {
		argv = append(argv, "./"+dir)
	}
	return append(argv, j.flags...), true
}

// start runs a command to its end.
func start(ctx context.Context, out io.Writer, argv ...string) error {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	// With these variables, an inner make would ignore errors, or test another package than this code's.
	cmd.Env = append(os.Environ(), "MAKEFLAGS=", "DEB=")
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", argv[0], err)
	}
	return nil
}
