package smallteam

import (
	"cmp"
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/text/prose"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

var plainDays = flag.String("days", "", `replay the history with a plain "os patch" on production, on the days Thu or *`)

// upload is an update of Debian's.
type upload struct {
	at                 time.Time
	name               string
	isSecurity, hasCVE bool
}

// readHistory returns the fixes of testdata/debian12.txt. Its Saturday, 25 April, becomes the first day of a test.
func readHistory(t *testing.T) (all []upload) {
	t.Helper()
	text, err := os.ReadFile("testdata/debian12.txt")
	if err != nil {
		t.Fatal(err)
	}
	shift := at(saturday, 0).Sub(time.Date(2026, time.April, 25, 0, 0, 0, 0, time.UTC))
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if fields[0] == "#" {
			continue
		}
		published, err := time.Parse("2006-01-02T15", fields[0])
		if err != nil {
			t.Fatal(err)
		}
		name := cmp.Or(map[string]string{"linux": kernel, "glibc": "libc6"}[fields[1]], fields[1])
		if u := (upload{published.Add(shift), name, fields[2] == "security", fields[3] != "0"}); u.isSecurity || u.hasCVE {
			all = append(all, u)
		}
	}
	return all
}

// liveUntil waits for a time, and publishes the history on the way.
func (l *life) liveUntil(end time.Time) {
	for ; len(l.history) > 0 && l.history[0].at.Before(end); l.history = l.history[1:] {
		u := l.history[0]
		l.SleepUntil(u.at)
		l.publish(u.name, "")
		l.change(u.name, func(p *node.Package) {
			p.Security = u.isSecurity
			p.Waited = 1
			if !u.hasCVE {
				p.CVEs = nil
			}
		})
	}
	l.SleepUntil(end)
}

// change edits a package on each host that has it.
func (l *life) change(name string, edit func(*node.Package)) {
	for host := range l.joined {
		all, err := l.Web.Packages(host)
		l.must(err)
		if i := slices.IndexFunc(all, func(p node.Package) bool { return p.Name == name }); i >= 0 {
			edit(&all[i])
			l.must(l.Web.SetPackages(host, all))
		}
	}
}

// The laws of TestAQuarter hold on Debian's real updates, and no report of the first half year needs anybody.
// In November, a second kernel takes the place of one that has passed its test. -v prints how long the fixes have waited.
func TestDebiansRealUpdates(t *testing.T) {
	sweep.Nightly(t)
	const halfAYear, whole = 26 * 7, 36 * 7
	history := readHistory(t)
	var names []string
	for _, u := range history {
		names = append(names, u.name)
	}
	play(t, func(m team) {
		q := quarter{life: newPatchLife(m, prose.Unique(names)...)}
		defer m.writeChannel()
		q.history = history
		if q.plainDays = *plainDays; q.plainDays != "" {
			q.edit(`\* \* Thu", command: os patch .*`, `* * `+q.plainDays+`", command: os patch, report: daily}`)
		}
		for day := range whole {
			if day == halfAYear && q.green < halfAYear {
				t.Errorf("only %d of the first %d reports were green", q.green, halfAYear)
			}
			q.playDay(day)
		}
		t.Logf("%d of %d reports were green, and Ann pressed %d buttons", q.green, whole, q.presses)
		q.logWaits()
	})
}
