// Package sweep says how much a run of the tests tries.
//
// A plain `go test` runs the quick tests, which need only Go and a base system. The build tag full adds the slow ones, and those
// that need other programs or root.
//
// A sweep is a test that tries many cases of one kind, such as seeds, releases or shells. It takes a sample of them, which is larger
// with the tag. SWEEP=all makes every sweep whole, as in `make test-all`. Any other value is the seed of the samples.
// The same seed always picks the same cases of a test, so a failure can be repeated.
package sweep

import (
	"flag"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
)

const variable = "SWEEP"

// Partial is the key of the attribute with which LeaveOut marks a test.
const Partial = "partial"

// LeaveOut says that a test has more cases than it tries now. `make check` then starts it again, without the subtests that have passed.
func LeaveOut(t testing.TB) { t.Attr(Partial, "yes") }

// Full reports whether a test may take long, and may use the programs that scripts/setup installs. If not, it calls LeaveOut.
func Full(t testing.TB) bool {
	if !hasTag {
		LeaveOut(t)
	}
	return hasTag
}

// Chosen reports whether somebody has chosen tests with -run.
func Chosen() bool { return flag.Lookup("test.run").Value.String() != "" }

// Slow skips a test that takes more than a second of a core, unless the run is full or has chosen that test.
func Slow(t testing.TB) {
	t.Helper()
	if !hasTag && !Chosen() {
		t.Skip("a slow test: -tags full runs it")
	}
}

// Whole reports whether tests have to try all their cases.
func Whole() bool { return os.Getenv(variable) == "all" }

// Size is how many cases a sample has without the tag full, and with it. The larger sample includes the smaller one.
type Size struct{ Quick, Full int }

// Sample returns some of the cases in their order, or all of them if sweeps are whole. Each test gets a sample of its own.
// Try each case in a subtest, so that `make check` tries none twice.
func Sample[Case any](t testing.TB, size Size, cases []Case) []Case {
	count := size.Quick
	if size.Full > size.Quick && Full(t) {
		count = size.Full
	}
	if Whole() || count >= len(cases) {
		return cases
	}
	seed := fnv.New64a()
	_, _ = seed.Write([]byte(os.Getenv(variable) + " " + t.Name())) // A hash never fails to write.
	picked := rand.New(rand.NewPCG(seed.Sum64(), 0)).Perm(len(cases))[:count]
	slices.Sort(picked)
	var sample []Case
	for _, index := range picked {
		sample = append(sample, cases[index])
	}
	return sample
}
