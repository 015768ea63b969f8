package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// This file makes sure that a script notices how its commands end.

func cmdExits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits STATUS PROGRAM [ARG…]")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	got := 0
	err = ts.Exec(args[1], args[2:]...)
	if ended, ok := errors.AsType[*exec.ExitError](err); ok {
		got = ended.ExitCode()
	} else {
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("the exit status is %d, not %d", got, want)
	}
}

// blindSpots are the ways to write a line whose check can't fail, or passes after any error.
var blindSpots = []struct {
	pattern *regexp.Regexp
	advice  string
}{
	{regexp.MustCompile(`\bsh -c '[^']*;`), "only the last command's status counts: write sh -ec"},
	{regexp.MustCompile(`\bsh -e?c '(.*[;&|] *)?! `), "the shell goes on after a negated command: use the script's own !"},
	{regexp.MustCompile(`\bsh -e?c '.*(;|\|\|) *true\b`), "this hides the status: use exits"},
	{regexp.MustCompile(`^! (exec )?alsbot .*[^&]\n(?:(?:! std(?:out|err) |#).*\n)*$`), "any error passes: check the output, or use exits"},
}

// statement matches a line of a script, with the checks of its output and the comments among them.
var statement = regexp.MustCompile(`(?m)^.+\n(?:(?:(?:! )?std(?:out|err) |cmp(?:env)? std(?:out|err) |#).*\n)*`)

// blindSpotsIn returns the lines of a script that have a blind spot, each with its advice.
func blindSpotsIn(script string) (found []string) {
	script, _, _ = strings.Cut(script, "\n-- ") // Files follow.
	for _, one := range statement.FindAllString(script+"\n", -1) {
		for _, spot := range blindSpots {
			if spot.pattern.MatchString(one) {
				line, _, _ := strings.Cut(one, "\n")
				found = append(found, line+"\n\t"+spot.advice)
			}
		}
	}
	return found
}

func TestEveryCheckOfAScriptCanFail(t *testing.T) {
	for script, want := range map[string]int{
		"exec sh -c 'grep a out; grep b out'":               1,
		"exec sh -ec 'grep a out; grep b out'":              0,
		"exec sh -ec 'cat out; ! grep a out; grep b out'":   1,
		"exec sh -c '! alsbot runs | grep a'":               1,
		"exec sh -ec 'alsbot daily || true'":                1,
		"! alsbot nagios patches":                           1,
		"! alsbot nagios patches\n! stdout OK\nalsbot runs": 1,
		"! alsbot nagios patches\n! stdout OK\nstdout WARN": 0,
	} {
		if found := blindSpotsIn(script); len(found) != want {
			t.Errorf("the example %q has %d blind spots, and the test finds %q", script, want, found)
		}
	}
	for _, file := range scriptsIn(t, "../../test/testdata") {
		script, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range blindSpotsIn(string(script)) {
			t.Errorf("%s: %s", filepath.Base(file), found)
		}
	}
}
