package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestMain(m *testing.M) {
	if err := os.Chdir("../.."); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// example runs the example's tests as a job would, and returns their events.
func example(t *testing.T, quick []event, tags string, flags ...string) []event {
	t.Helper()
	const dir = "test/suites/testdata/levels"
	tests := tester{packages: packages{dir: {ImportPath: "alsbot/" + dir}}, quick: quick}
	argv, _ := tests.command(job{dirs: []string{dir}, tags: tags, flags: flags})
	printed, err := output(t.Context(), argv[0], argv[1:]...)
	must(t, err)
	file := filepath.Join(t.TempDir(), "events")
	must(t, os.WriteFile(file, printed, 0o600))
	events, err := readEvents(file)
	must(t, err)
	return events
}

func TestEachLevelRunsWhatIsLeft(t *testing.T) {
	quick := example(t, nil, "")
	full := example(t, quick, "full")
	for want, events := range map[string][]event{
		"a|b_(c) sweep sweep/1.0/file whole whole/one":                 quick,
		"a|b_(c)_and_slow sweep sweep/100/file":                        full,
		"a|b_(c)_and_slow nightly sweep sweep/1.0/etcd sweep/100/file": example(t, quick, "full,nightly"),
		"nightly": example(t, nil, "", "-run=/nightly"),
	} {
		var passed []string
		for _, e := range events {
			if name, isCase := strings.CutPrefix(e.Test, "TestExample/"); isCase && e.Action == "pass" {
				passed = append(passed, name)
			}
		}
		if slices.Sort(passed); strings.Join(passed, " ") != want {
			t.Errorf("%q have passed, want %s", passed, want)
		}
	}
	if got := skipped(full); len(got) != 1 || !strings.HasSuffix(got[0], "/lacks_a_program") {
		t.Errorf("the skips that fail a job are %q", got)
	}
	if done := finished(quick, "alsbot/other"); len(done) > 0 {
		t.Errorf("another package is taken to have passed %q", done)
	}
}
