//go:build full

// Package bench_test measures what people wait for, beside the tools that they could use instead.
// `make bench` writes the tables of docs/reference/performance.md. The README beside this file has the method of each row.
package bench_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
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
	f := &figures{bin: cmp.Or(other, "../../bin/alsbot")}
	isWhole := other == ""

	for _, part := range parts {
		before := f.size()
		if part.isShort || !testing.Short() {
			b.Run(part.name, func(b *testing.B) { part.measure(b, f) })
		}
		isWhole = isWhole && f.size() > before
	}

	sections := f.sections()
	for _, name := range slices.Sorted(maps.Keys(sections)) {
		if sections[name] != "" {
			fmt.Println(sections[name])
		}
	}

	// All figures of the page come from one run.
	if isWhole && !b.Failed() {
		text, err := os.ReadFile(page)
		must(b, err)
		must(b, os.WriteFile(page, []byte(withSections(string(text), sections)), 0o644))
	}
}

// parts are measured in this order, which is also that of the rows in each table.
var parts = []struct {
	name    string
	measure func(*testing.B, *figures)
	isShort bool
}{
	{"acknowledgement", acknowledgement, true}, {"crowd", crowd, false}, {"fleet", oneCommandOnEach, false},
	{"group", readOnGroup, false}, {"start", startUp, true}, {"waits", waits, false},

	{"borgmatic", besideBorgmatic, false}, {"files", backupOfManyFiles, false}, {"restic", nightOfALargeTree, false},
	{"backups", backups, false}, {"survey", surveyOfManyFiles, false}, {"database", memoryOfABackup, false},

	{"updates", updatesOfEach, false}, {"roll", rollOfRealHosts, false}, {"services", rollWithComparison, false},
	{"undo", keepAndUndo, false}, {"repair", automaticRepair, false},
	{"downtime", downtimeOfAnUpdate, false}, {"crash", undoOfACrashingImage, false},

	{"images", statusOfManyStacks, false}, {"stacks", backupOfManyStacks, false}, {"sources", backupOfManySources, false},
	{"patterns", snapshotWithPatterns, false}, {"recovery", recovery, false}, {"thousand", rollOfManyHosts, false},
	{"commands", commandsOnAFleet, false}, {"problems", listOfManyProblems, false}, {"check", checkOfManyHosts, false},
	{"clusters", manyClusters, false}, {"history", history, false}, {"weeks", idleWeeks, false},
}

// rounds is how often each row is measured.
func rounds() int {
	if testing.Short() {
		return 1
	}
	return 3
}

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
