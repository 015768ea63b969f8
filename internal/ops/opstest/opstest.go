// Package opstest contains what the tests of several families of operations share: a sample cluster, samples of kato's output, and
// four ways to answer the steps of a command. Kato answers by command line, Outputs by the step's key, RunScript with a shell of this
// machine, and Simulation with a simulated cluster.
package opstest

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/sim/node"
)

// Main is the TestMain of a package whose tests run scripts or a simulated cluster.
func Main(m *testing.M) {
	node.Main()

	// Shells print a warning if the machine lacks the language.
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if strings.HasPrefix(name, "LC_") || strings.HasPrefix(name, "LANG") {
			_ = os.Unsetenv(name)
		}
	}

	os.Exit(m.Run())
}

// Must ends the test if err is not nil.
func Must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

// Parse returns the request and the operation of a command.
func Parse(t *testing.T, text string) (model.Request, model.Operation) {
	t.Helper()

	req, err := grammar.Parse(text, ops.Operations)
	Must(t, err)

	op, _ := ops.Operations.Find(req.Operation)
	return req, op
}

var update = flag.Bool("update", false, "write the golden files anew")

// CheckGolden compares got with the file testdata/name, which the flag -update rewrites first.
func CheckGolden(t *testing.T, name, got string) {
	t.Helper()

	file := filepath.Join("testdata", name)
	if *update {
		if err := os.MkdirAll("testdata", 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s (run the test with -update to accept):\n%s", file, diff)
	}
}
