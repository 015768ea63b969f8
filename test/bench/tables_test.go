//go:build full

package bench_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

const page = "../../docs/reference/performance.md"

// figures collects the rows of the page's tables.
type figures struct {
	bin string // bin is the program that is measured.

	backups, updates, answers, growth, sizes table
	waits                                    []wait
}

// size returns the number of all rows.
func (f *figures) size() int {
	return len(f.backups) + len(f.updates) + len(f.answers) + len(f.growth) + len(f.sizes) + len(f.waits)
}

// sections returns the text for each mark of the page. A table without rows is empty.
func (f *figures) sections() map[string]string {
	return map[string]string{
		"run": describeRun(), "backups": f.backups.String(), "updates": f.updates.String(), "answers": f.answers.String(),
		"als": waitTable(f.waits), "growth": f.growth.String(), "sizes": f.sizes.String(),
	}
}

// section matches a part of the page that the benchmark writes. Its group is the section's name.
var section = regexp.MustCompile(`(?s)<!-- make bench: (\w+) -->\n.*?<!-- end -->`)

func withSections(text string, sections map[string]string) string {
	return section.ReplaceAllStringFunc(text, func(old string) string {
		name := section.FindStringSubmatch(old)[1]
		return fmt.Sprintf("<!-- make bench: %s -->\n\n%s\n<!-- end -->", name, sections[name])
	})
}

// A run takes more than an hour, so a missing mark must not show only at its end.
func TestThePageHasAPlaceForEachTable(t *testing.T) {
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}

	sections := new(figures).sections()
	for name := range sections {
		sections[name] = "the table " + name + "\n"
	}

	written := withSections(string(text), sections)
	for name, table := range sections {
		if n := strings.Count(written, table); n != 1 {
			t.Errorf("the page has the table %s %d times", name, n)
		}
	}
}

// describeRun returns the day, the commit and the machine. What is unknown stays empty.
func describeRun() string {
	info, _ := os.ReadFile("/proc/cpuinfo")
	_, cpu, _ := strings.Cut(regexp.MustCompile(`model name.*`).FindString(string(info)), ": ")
	commit, _ := exec.Command("git", "describe", "--always", "--dirty").Output()

	return fmt.Sprintf("All figures are from one run of `make bench`: %s, commit `%s`, %d cores (%s), %s.\n",
		time.Now().Format("2 January 2006"), strings.TrimSpace(string(commit)), runtime.NumCPU(), cmp.Or(cpu, runtime.GOARCH),
		runtime.Version())
}

// table has the rows of one subject.
type table []*row

// row holds what alsbot and what stands beside it have come to in each round.
type row struct {
	what, beside string
	unit         unit
	goal         goal
	ours, theirs []float64
}

// add records a round of alsbot, and returns a function that does so for what stands beside it.
func (t *table) add(what string, u unit, ours float64) func(beside string, theirs float64, g goal) {
	return func(beside string, theirs float64, g goal) {
		i := slices.IndexFunc(*t, func(r *row) bool { return r.what == what && r.beside == beside })
		if i < 0 {
			i = len(*t)
			*t = append(*t, &row{what: what, beside: beside, unit: u, goal: g})
		}

		r := (*t)[i]
		r.ours = append(r.ours, ours)
		r.theirs = append(r.theirs, theirs)
	}
}

func (t *table) String() string {
	rows := *t
	if len(rows) == 0 {
		return ""
	}

	var text strings.Builder
	text.WriteString("| measured | alsbot | compared with | its figure | ratio | goal |\n|---|---|---|---|---|---|\n")
	for i, r := range rows {
		ours, theirs := median(r.ours), median(r.theirs)
		first := r.what + " | " + r.unit(ours)
		if i > 0 && rows[i-1].what == r.what {
			first = "|"
		}
		fmt.Fprintf(&text, "| %s | %s | %s | %.2f | %s |\n", first, r.beside, r.unit(theirs), ours/theirs, r.goal.verdict(ours/theirs))
	}

	return text.String()
}

// goal bounds the ratio of a row; 0 is no bound.
type goal struct{ least, most float64 }

func (g goal) verdict(ratio float64) string {
	switch {
	case g.most > 0:
		return fmt.Sprintf("≤ %.4g, %s", g.most, met(ratio <= g.most))
	case g.least > 0:
		return fmt.Sprintf("≥ %.4g, %s", g.least, met(ratio >= g.least))
	}
	return ""
}

func met(is bool) string { return map[bool]string{true: "met", false: "**missed**"}[is] }
