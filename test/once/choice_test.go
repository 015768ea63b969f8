package main

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"alsbot/sim/sweep"
)

// examplePass is set for the runs of this package in which TestExample has its subtests.
const examplePass = "ONCE_EXAMPLE_PASS"

// TestExample stands for the tests of a package, which leave some cases out of a first pass.
func TestExample(t *testing.T) {
	pass := os.Getenv(examplePass)
	if pass == "" {
		return
	}
	passes := func(*testing.T) {}
	slow := func(t *testing.T) {
		if pass == "first" {
			t.Skip()
		}
	}
	t.Run("a|b (c)", passes)
	t.Run("a|b (c) and slow", slow)
	t.Run("listed", slow)
	t.Run("failed", func(t *testing.T) {
		if pass == "first" {
			t.Fail()
		}
	})
	t.Run("whole", func(t *testing.T) { t.Run("one", passes) })
	t.Run("sweep", func(t *testing.T) {
		t.Run("1.0/file", passes)
		if pass == "first" {
			sweep.LeaveOut(t)
		} else {
			t.Run("1.0/etcd", passes)
			t.Run("100/file", passes)
		}
	})
}

// example returns the events of one pass over TestExample.
func example(t *testing.T, pass, skip string) []byte {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "test", "-json", "-count=1", "-vet=off", "-run=^TestExample$", "-skip="+skip)
	cmd.Env = append(os.Environ(), examplePass+"="+pass)
	events, err := cmd.Output()
	if len(events) == 0 {
		t.Fatalf("the example didn't run: %v", err)
	}
	return events
}

func TestASecondPassRunsExactlyWhatIsLeft(t *testing.T) {
	first := example(t, "first", "")
	done, err := finished(first, "alsbot/test/once")
	if err != nil {
		t.Fatal(err)
	}
	later := listed("other TestExample/failed\ntest/once TestOther TestExample/listed # TestExample/sweep\n", "alsbot/test/once")
	var ran []string
	for line := range bytes.Lines(example(t, "second", skipPattern(append(done, later...)))) {
		var e event
		if err := json.Unmarshal(line, &e); err != nil {
			t.Fatal(err)
		}
		if name, isCase := strings.CutPrefix(e.Test, "TestExample/"); isCase && e.Action == "run" {
			ran = append(ran, name)
		}
	}
	if want := []string{"a|b_(c)_and_slow", "failed", "sweep", "sweep/1.0/etcd", "sweep/100/file"}; !slices.Equal(ran, want) {
		t.Errorf("the second pass ran %q, want %q", ran, want)
	}
	if done, _ := finished(first, "alsbot/other"); len(done) > 0 {
		t.Errorf("another package is taken to have passed %q", done)
	}
}

func TestTheListNamesTestsThatExist(t *testing.T) {
	t.Chdir("../..")
	list, err := os.ReadFile("test/before_release.txt")
	if err != nil {
		t.Fatal(err)
	}
	sources := map[string]string{}
	for _, e := range entries(string(list)) {
		if sources[e.dir] == "" {
			files, _ := filepath.Glob(e.dir + "/*_test.go")
			for _, file := range files {
				text, _ := os.ReadFile(file)
				sources[e.dir] += string(text)
			}
		}
		function, part, _ := strings.Cut(e.test, "/")
		if !strings.Contains(sources[e.dir], "\nfunc "+function+"(") {
			t.Errorf("%s has no test %s", e.dir, function)
		}
		// A subtest is named after a script, or after a string in the tests.
		conversations, _ := filepath.Glob("test/testdata/" + part + ".txtar")
		scripts, _ := filepath.Glob(e.dir + "/testdata/*/" + part)
		if part != "" && len(conversations)+len(scripts) == 0 && !strings.Contains(sources[e.dir], `"`+part+`"`) {
			t.Errorf("%s has no subtest %s", e.dir, e.test)
		}
	}
}
