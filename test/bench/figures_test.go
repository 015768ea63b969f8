//go:build full

// Package bench_test measures alsbot beside other tools and baselines. A baseline is the same
// work in a minimal Go program, in the same run, on the same disk.
// `make bench` writes the tables of docs/reference/performance.md. The README beside this file has the method of each row.
package bench_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/sim/node"
	"alsbot/store"
)

func TestMain(m *testing.M) {
	node.Main()
	store.CheckMain()
	os.Exit(m.Run())
}

// BenchmarkFigures runs once, whatever -benchtime says, and prints the tables. Whole ones go into the document.
func BenchmarkFigures(b *testing.B) {
	other := os.Getenv("BENCH_BINARY")
	f := &figures{bin: cmp.Or(other, "../../bin/alsbot"), baseline: build(b, "./testdata/baseline")}
	whole := other == ""
	for _, part := range []struct {
		name    string
		measure func(*testing.B, *figures)
		short   bool
	}{
		{"acknowledgement", acknowledgement, true}, {"crowd", crowd, false}, {"read", warmRead, true}, {"start", startUp, true},
		{"store", durableWrites, false}, {"clusters", manyClusters, false}, {"schedules", manySchedules, false},
		{"history", history, false}, {"changes", changesOfALongLog, false},
		{"output", output, false}, {"backups", backups, false}, {"database", memoryOfABackup, false},
		{"borgmatic", besideBorgmatic, false},
		{"survey", surveyOfManyFiles, false},
		{"files", backupOfManyFiles, false}, {"restic", nightOfALargeTree, false}, {"recovery", recovery, false},
		{"fleet", oneCommandOnEach, false}, {"updates", updatesOfEach, false}, {"waits", waits, false},
		{"group", readOnGroup, false}, {"check", checkOfManyHosts, false},
		{"roll", rollOfRealHosts, false}, {"services", rollWithComparison, false}, {"thousand", rollOfManyHosts, false},
		{"undo", keepAndUndo, false}, {"repair", automaticRepair, false}, {"weeks", idleWeeks, false},
		{"problems", listOfManyProblems, false}, {"commands", commandsOnAFleet, false},
		{"stacks", backupOfManyStacks, false}, {"sources", backupOfManySources, false}, {"patterns", snapshotWithPatterns, false},
		{"downtime", downtimeOfAnUpdate, false}, {"crash", undoOfACrashingImage, false}, {"images", statusOfManyStacks, false},
	} {
		before := len(f.rows) + len(f.waits)
		if part.short || !testing.Short() {
			b.Run(part.name, func(b *testing.B) { part.measure(b, f) })
		}
		whole = whole && len(f.rows)+len(f.waits) > before
	}
	table := f.table()
	fmt.Print(table)
	if whole && !b.Failed() {
		const path, mark = "../../docs/reference/performance.md", "<!-- make bench -->\n"
		text, err := os.ReadFile(path)
		must(b, err)
		parts := strings.Split(string(text), mark)
		parts[1] = table
		must(b, os.WriteFile(path, []byte(strings.Join(parts, mark)), 0o644))
	}
}

// rounds is how often each row is measured.
func rounds() int {
	if testing.Short() {
		return 1
	}
	return 3
}

// figures collects the rows of the tables.
type figures struct {
	bin, baseline string // the programs
	rows          []*row
	waits         []wait
}

// row holds what alsbot and what stands beside it have come to in each round.
type row struct {
	what, beside string
	unit         unit
	goal         goal
	ours, theirs []float64
}

// goal bounds the ratio of a row; 0 is no bound.
type goal struct{ least, most float64 }

// add records a round of alsbot, and returns a function that does so for what stands beside it.
func (f *figures) add(what string, u unit, ours float64) func(beside string, theirs float64, g goal) {
	return func(beside string, theirs float64, g goal) {
		i := slices.IndexFunc(f.rows, func(r *row) bool { return r.what == what && r.beside == beside })
		if i < 0 {
			i, f.rows = len(f.rows), append(f.rows, &row{what: what, beside: beside, unit: u, goal: g})
		}
		r := f.rows[i]
		r.ours, r.theirs = append(r.ours, ours), append(r.theirs, theirs)
	}
}

func (f *figures) table() string {
	info, _ := os.ReadFile("/proc/cpuinfo") // what is unknown stays empty
	_, cpu, _ := strings.Cut(regexp.MustCompile(`model name.*`).FindString(string(info)), ": ")
	commit, _ := exec.Command("git", "describe", "--always", "--dirty").Output()
	text := fmt.Sprintf("\n%s, commit `%s`, %d cores (%s), %s, loopback.\n\n", time.Now().Format("2 January 2006"),
		strings.TrimSpace(string(commit)), runtime.NumCPU(), cmp.Or(cpu, runtime.GOARCH), runtime.Version())
	if len(f.waits) > 0 {
		text += waitTable(f.waits)
	}
	if len(f.rows) > 0 {
		text += f.peerTable()
	}
	return text
}

func (f *figures) peerTable() string {
	text := "| measured | alsbot | compared with | its figure | ratio | goal |\n|---|---|---|---|---|---|\n"
	for i, r := range f.rows {
		ours, theirs := median(r.ours), median(r.theirs)
		first := r.what + " | " + r.unit(ours)
		if i > 0 && f.rows[i-1].what == r.what {
			first = "|"
		}
		text += fmt.Sprintf("| %s | %s | %s | %.2f | %s |\n", first, r.beside, r.unit(theirs), ours/theirs, r.goal.verdict(ours/theirs))
	}
	return text + "\n"
}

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

// build builds a program that is static and stripped, as alsbot is.
func build(b *testing.B, pkg string) string {
	b.Helper()
	bin := filepath.Join(b.TempDir(), filepath.Base(pkg))
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w", "-o", bin, pkg)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	timeOf(b, cmd)
	return bin
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func median(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }

// timed returns the median of n calls, in seconds, as all times here are.
func timed(n int, fn func()) float64 {
	all := make([]float64, n)
	for i := range all {
		began := time.Now()
		fn()
		all[i] = time.Since(began).Seconds()
	}
	return median(all)
}

// timeOf runs a program and drops its output.
func timeOf(b *testing.B, cmd *exec.Cmd) float64 {
	b.Helper()
	var said strings.Builder
	cmd.Stderr = &said
	return timed(1, func() {
		if err := cmd.Run(); err != nil {
			b.Fatalf("%s: %v\n%s", cmd, err, &said)
		}
	})
}

// unit formats a figure.
type unit func(float64) string

func perSecond(n float64) string { return fmt.Sprintf("%.0f/s", n) }
func speed(n float64) string     { return fmt.Sprintf("%.0f MB/s", n/1e6) }
func count(n float64) string     { return fmt.Sprintf("%.0f", n) }

func seconds(s float64) string {
	if s < 0.999 {
		return fmt.Sprintf("%.3g ms", s*1e3)
	}
	return fmt.Sprintf("%.3g s", s)
}

func size(n float64) string {
	if n < mib {
		return fmt.Sprintf("%.1f KiB", n/1024)
	}
	return fmt.Sprintf("%.1f MiB", n/mib)
}

const mib = 1 << 20
