package config_test

import (
	"slices"
	"strings"
	"testing"
)

// everyRun has the word RUN in each place where the config takes a command.
const everyRun = `defaults:
  roll: {drain: [{name: a, run: RUN}], healthy: [{name: b, run: RUN}], undrain: [{name: c, run: RUN}]}
procedures:
  - {name: tidy, summary: s, effect: change, checks: [{name: a, run: RUN}], steps: [{name: b, run: RUN}], verify: [{name: c, run: RUN}]}
hooks: [{around: restart, before: [{name: a, run: RUN}], after: [{name: b, run: RUN}]}]
`

func TestAnOperatorOfTheShellInRunIsAWarning(t *testing.T) {
	everywhere := []string{
		"defaults.roll.drain[0].run", "defaults.roll.healthy[0].run", "defaults.roll.undrain[0].run", "hooks[0].after[0].run",
		"hooks[0].before[0].run", "procedures[0].checks[0].run", "procedures[0].steps[0].run", "procedures[0].verify[0].run",
	}
	warned := func(run string) (keys []string) {
		for _, warning := range load(t, minimal+strings.ReplaceAll(everyRun, "RUN", run)).Warnings {
			if key, text, _ := strings.Cut(warning, ": "); strings.Contains(text, "only a shell understands") {
				keys = append(keys, key)
			}
		}
		slices.Sort(keys)
		return keys
	}
	mistakes := []string{`["ls | wc -l"]`, `[sh, -c, ls, "|", wc]`}
	for _, operator := range strings.Fields("| || |& && & ; > >> < << 2> 2>&1 &> >/dev/null 2>/dev/null >out </etc/hosts") {
		mistakes = append(mistakes, `[ls, "`+operator+`", x]`)
	}
	for _, run := range mistakes {
		if got := warned(run); !slices.Equal(got, everywhere) {
			t.Errorf("%s: warnings at %v", run, got)
		}
	}
	for _, run := range []string{
		`[sh, -c, "ls | wc -l >out"]`, `[grep, -E, "a|b"]`, `[find, /tmp, -exec, ls, "{}", ";"]`, `[psql, -c, "select 1 > 0;"]`,
		`[grep, "</html>"]`, `[dpkg, --compare-versions, "2", ">=", "1"]`,
	} {
		if got := warned(run); len(got) > 0 {
			t.Errorf("%s: warnings at %v", run, got)
		}
	}
}
