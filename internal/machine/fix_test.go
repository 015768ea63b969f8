package machine_test

import (
	"slices"
	"testing"
	"time"

	"alsbot/internal/machine"
)

func TestAClockRunsUntilTheFixDoes(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2027, time.January, n, 0, 0, 0, 0, time.UTC) }
	waiting := func(from string, since time.Time) []machine.Fix {
		return []machine.Fix{{Source: "ssl", From: from, Since: since}}
	}
	var undated time.Time
	var clocks []machine.Fix
	for i, step := range []struct {
		what string
		seen machine.FixReading
		want []machine.Fix
	}{
		{"an update appears", machine.FixReading{Waiting: waiting("1", undated)}, waiting("1", day(10))},
		{"it is seen again", machine.FixReading{Waiting: waiting("1", undated)}, waiting("1", day(10))},
		{"its changelog is read", machine.FixReading{Waiting: waiting("1", day(2))},
			[]machine.Fix{{Source: "ssl", From: "1", Since: day(2), Dated: true}}},
		{"a newer version has no changelog", machine.FixReading{Waiting: waiting("1", undated)},
			[]machine.Fix{{Source: "ssl", From: "1", Since: day(2), Dated: true}}},
		{"it is installed", machine.FixReading{Stale: []string{"ssl", "zlib"}},
			[]machine.Fix{{Source: "ssl", Since: day(2), Dated: true, Installed: true}}},
		{"another comes before the restart", machine.FixReading{Waiting: waiting("3", day(14)), Stale: []string{"ssl"}},
			[]machine.Fix{{Source: "ssl", From: "3", Since: day(2), Dated: true}}},
		{"somebody installs it, restarts, and a third comes", machine.FixReading{Waiting: waiting("4", undated)}, waiting("4", day(16))},
		{"it runs, and only another library is old", machine.FixReading{Stale: []string{"zlib"}}, nil},
	} {
		clocks = machine.Clocks(clocks, step.seen, day(10+i))
		if !slices.Equal(clocks, step.want) {
			t.Fatalf("%s: the clocks are %v, want %v", step.what, clocks, step.want)
		}
	}
}
