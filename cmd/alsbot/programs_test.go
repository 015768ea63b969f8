package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/ops/monitor"
	"alsbot/internal/present/runview"
	"alsbot/report"
	"alsbot/sim/sweep"
	"alsbot/sim/troubles"
)

var recordPrograms = flag.Bool("record-programs", false, "write the records of TestProgramsSeeWhatTheySaw; only a release's own code may")

// Nagios, the metrics, JSON, pipes and webhooks say of each trouble what they said in 1.5.0, whose code has written the records.
func TestProgramsSeeWhatTheySaw(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	// The simulator of 1.5.0 has no vendor's archive.
	recorded := slices.DeleteFunc(slices.Clone(troubles.All), func(one troubles.Trouble) bool { return one.Name == "unrated" })
	for _, trouble := range sweep.Sample(t, sweep.Size{Full: 3}, recorded) {
		t.Run(trouble.Name, func(t *testing.T) {
			t.Parallel()
			troubles.Play(t, trouble.Options, func(t *testing.T, m *troubles.Team) {
				m.Morning()
				m.Sleep(4 * time.Hour)
				trouble.Begin(m)
				for range trouble.Mornings {
					m.Morning()
				}
				got := seenByMonitors(m) + seenInPipes(m)
				if trouble.End != nil {
					trouble.End(m)
				}
				m.Morning()
				hooks := strings.Split(withoutAccidents(strings.Join(m.Post.Hooks(), "\n")), "\n")
				slices.Sort(hooks)
				got = withoutAccidents(got) + "== webhook\n" + strings.Join(hooks, "\n") + "\n"
				record := filepath.Join("testdata", "programs", trouble.Name+".txt")
				if *recordPrograms {
					m.Must(os.WriteFile(record, []byte(got), 0o600))
				}
				want, err := os.ReadFile(record)
				m.Must(err)
				got = withoutNewAdvice(got, string(want))
				want = []byte(reworded.Replace(string(want)))
				if lost, gained := linesBesides(string(want), got), linesBesides(got, string(want)); lost+gained != "" {
					t.Errorf("%s has the lines\n%s\nand programs now see\n%s", record, lost, gained)
				}
			})
		})
	}
}

// reworded turns the advice that has changed on purpose into today's. alsbot now advises a source for all of /var/www.
var reworded = strings.NewReplacer("Add `{paths: [/var/www/uploads], on: web1}`", "Add `{paths: [/var/www], skip_shares: true, on: web1}`")

// withoutNewAdvice takes the next step out of each read that had none in the record. That is a text for people.
func withoutNewAdvice(got, want string) string {
	advice := regexp.MustCompile(`(?m)^concern \w+ next .*$`)
	recorded := advice.FindAllString(want, -1)
	return advice.ReplaceAllStringFunc(got, func(line string) string {
		if len(recorded) > 0 && strings.HasSuffix(recorded[0], " next ") && strings.HasPrefix(line, recorded[0]) {
			line = recorded[0]
		}
		recorded = recorded[min(1, len(recorded)):]
		return line
	})
}

func linesBesides(text, other string) string {
	lines := strings.Split(text, "\n")
	for line := range strings.SplitSeq(other, "\n") {
		if i := slices.Index(lines, line); i >= 0 {
			lines = slices.Delete(lines, i, i+1)
		}
	}
	return strings.Join(lines, "\n")
}

// accidents matches what differs between two plays: paths, ports, IDs, sizes, and the blanks that align them.
var accidents = regexp.MustCompile(`/tmp/[^\s,;)]*|127\.[\d.]+:\d+|(?:run|backup|retry|output|fetch|acknowledge|rehearse) [0-9a-z]{10}\b(-\d+)?|` +
	`last good one is \d+ h|\b[0-9a-z]{10}-\d+\b|[\d.]+ ?[KM]?i?B\b|(?m:^ +(\d+ h \d+ min old|never refreshed).*\n)+|  +`)

// anySeries matches a series or a host that is named for having finished first or last.
var anySeries = regexp.MustCompile(`(\w+ \(PostgreSQL 15/main\)|roles of PostgreSQL 15/main|/etc| ~ ) (on|of) (web1|db1)\b`)

func withoutAccidents(text string) string {
	return anySeries.ReplaceAllString(accidents.ReplaceAllString(text, " ~ "), "SERIES")
}

// seenByMonitors returns the lines of Nagios, and the values of the metrics about health.
func seenByMonitors(m *troubles.Team) string {
	var b strings.Builder
	for _, cluster := range []string{"production", "staging"} {
		known, err := m.Engine().Watched(m.Context(), cluster)
		m.Must(err)
		sent, err := json.Marshal(known)
		m.Must(err)
		var received report.Cluster
		m.Must(json.Unmarshal(sent, &received))
		fmt.Fprintln(&b, "== monitors of", cluster)
		for _, check := range monitor.NagiosChecks {
			_ = judged(check, received, time.Now()).tell(&b, check) // The line has the state too.
		}
		for _, p := range known.Health(time.Now()).Parts() {
			fmt.Fprintln(&b, "health", p.Name, p.State)
		}
		for _, w := range known.Watches {
			fmt.Fprintln(&b, "watch", w.Kind, time.Since(w.Since), w.Text, w.Do)
		}
		for _, item := range known.Items {
			fmt.Fprintln(&b, "item", item.Node, item.Kind, item.Next)
		}
	}
	return b.String()
}

// seenInPipes returns what some reads print into a pipe, and the fields of their JSON that differ with the trouble.
func seenInPipes(m *troubles.Team) string {
	var b strings.Builder
	for _, command := range []string{"clusters", "status @production", "os status @production", "backups @production"} {
		fmt.Fprintln(&b, "==", command)
		answer := m.Do(command)
		m.Sleep(time.Minute)
		if answer.Run == "" {
			fmt.Fprintln(&b, answer.Text, answer.Pre)
			continue
		}
		r := m.Run(answer.Run)
		fmt.Fprintln(&b, r.State, r.Trouble)
		if v := r.Verdict; v != nil {
			next := runview.Of(r).Next.Text
			fmt.Fprintln(&b, "concern", v.Concern, "next", next)
			var printed strings.Builder
			v.Whole = true // This leaves out the nodes' own output.
			m.Must(resultForPipe(m.Context(), nil, r, &printed))
			text := strings.TrimSuffix(strings.TrimSpace(printed.String()), next)
			fmt.Fprintln(&b, regexp.MustCompile(`(?m)^[0-9a-z]{10}\b`).ReplaceAllString(strings.TrimSpace(text), "ID"))
		}
	}
	return b.String()
}
