// Package sweep says how much a run of the tests tries. Build tags choose one of three levels:
//
//	go test                       The quick tests, which need only Go and a base system.
//	go test -tags full            Also the slow tests, and those that need root or other programs. CI runs this level.
//	go test -tags full,nightly    Every test, with all its cases.
//
// A sweep is a test that tries many cases of one kind, such as seeds, releases or shells.
// Below the nightly level it takes a sample of them, which is the same each time.
package sweep

import (
	"flag"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"testing"
)

const (
	quick = iota
	full
	nightly
)

// Partial is the key of an attribute. It marks a test that a higher level runs, or runs with more cases.
const Partial = "partial"

// reaches reports whether this run has at least the wanted level. If not, it marks the test as partial.
func reaches(t testing.TB, wanted int) bool {
	if level < wanted {
		t.Attr(Partial, "yes")
	}
	return level >= wanted
}

// Slow begins a test that takes more than a second of a core. The quick level skips it, unless -run names it.
func Slow(t testing.TB) {
	t.Helper()
	if !isChosen() && !reaches(t, full) {
		t.Skip("a slow test: -tags full runs it")
	}
}

// Nightly begins a test for which CI has no time. Only the nightly level runs it, unless -run names it.
func Nightly(t testing.TB) {
	t.Helper()
	if !isChosen() && !reaches(t, nightly) {
		t.Skip("a nightly test: -tags full,nightly runs it")
	}
}

func isChosen() bool { return flag.Lookup("test.run").Value.String() != "" }

// Full reports whether a test may take long, and may use the programs that scripts/setup installs.
func Full(t testing.TB) bool { return reaches(t, full) }

// Whole reports whether tests have to try all their cases, as they do at the nightly level.
func Whole() bool { return level == nightly }

// Size is how many cases a sample has at the quick level, and at the full one. The larger sample includes the smaller one.
type Size struct{ Quick, Full int }

// Sample returns some of the cases in their order, or all of them at the nightly level. Each test gets a sample of its own.
// Try each case in a subtest, so that `make check` tries none twice.
func Sample[Case any](t testing.TB, size Size, cases []Case) []Case {
	switch {
	case Whole():
		return cases
	case size.Full > size.Quick && Full(t):
		return pick(t.Name(), size.Full, cases)
	}
	return pick(t.Name(), size.Quick, cases)
}

func pick[Case any](test string, count int, cases []Case) (sample []Case) {
	seed := fnv.New64a()
	_, _ = seed.Write([]byte(" " + test)) // A hash never fails to write.
	picked := rand.New(rand.NewPCG(seed.Sum64(), 0)).Perm(len(cases))[:min(count, len(cases))]
	slices.Sort(picked)
	for _, index := range picked {
		sample = append(sample, cases[index])
	}
	return sample
}
