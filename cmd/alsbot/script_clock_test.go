package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// meetsTheClock has the kinds of line whose result depends on when a script runs, or on how fast.
var meetsTheClock = []struct {
	line            *regexp.Regexp
	example, advice string
}{
	{regexp.MustCompile(`cron: ["']?(@|(\S+ )?[\d*/,-]+ \d[\d/,-]* [\w*?/,-]+ [\w*/,-]+ [\w*?])`), `cron: "0 3 29 2 *"`,
		"write $FAR_HOUR in place of the hour"},
	{regexp.MustCompile(`cron: ["']?[\d*][\d/,-]* \*\S* \S+ \S+ [\w*?-]+["',}]`), `cron: "*/5 * * * *"`,
		"write $FAR_HOUR in place of the hour, or let the schedule start every few seconds"},
	{regexp.MustCompile(`(?i)windows(: |=)[^$]*\d:\d\d-`), `windows: ["Sun 04:00-04:01"]`, "open the window on $FAR_DAY"},
	{regexp.MustCompile(`--(at|until) ["']?(in )?\d+ ?s|date .*\+\d+ ?sec`), `--at "in 5s"`, "write this test with package bubble"},
}

func TestNoScriptMeetsTheRealClock(t *testing.T) {
	for _, kind := range meetsTheClock {
		if !kind.line.MatchString(kind.example) {
			t.Errorf("%s doesn't find %s", kind.line, kind.example)
		}
	}
	for _, file := range scriptsIn(t, "../../test/testdata") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for i, line := range strings.Split(string(text), "\n") {
			for _, kind := range meetsTheClock {
				if kind.line.MatchString(line) {
					t.Errorf("%s:%d depends on the real clock: %s", file, i+1, kind.advice)
				}
			}
		}
	}
}
