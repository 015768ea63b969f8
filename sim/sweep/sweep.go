// Package sweep says how much a run of the tests tries.
//
// A plain `go test` runs the quick tests, which need only Go and a base system. The build tag full adds the slow ones, and those
// that need other programs or root.
//
// A sweep is a test that tries many cases of one kind, such as seeds, releases or shells. It usually takes a sample of them.
// SWEEP=all makes every sweep whole, as in `make check`. Any other value is the seed of the samples.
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

// Full reports whether tests may take long, and may use the programs that scripts/setup installs.
func Full() bool { return hasTag }

// Chosen reports whether somebody has chosen tests with -run.
func Chosen() bool { return flag.Lookup("test.run").Value.String() != "" }

// Slow skips a test that takes more than a second of a core, unless the run is full or has chosen that test.
func Slow(t testing.TB) {
	t.Helper()
	if !Full() && !Chosen() {
		t.Skip("a slow test: -tags full runs it")
	}
}

// Whole reports whether tests have to try all their cases.
func Whole() bool { return os.Getenv(variable) == "all" }

// Sample returns count of the cases in their order, or all of them if sweeps are whole. Each test gets a sample of its own.
func Sample[Case any](t testing.TB, count int, cases []Case) []Case {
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
