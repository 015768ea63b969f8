package jobs_test

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/jobs/builtin"
)

var update = flag.Bool("update", false, "write the golden files")

func TestHelpIsGroupedAndFitsOnAPhone(t *testing.T) {
	t.Parallel()
	overview, err := grammar.Help(builtin.Operations, "")
	if err != nil {
		t.Fatal(err)
	}
	const file = "testdata/help.txt"
	if *update {
		if err := os.WriteFile(file, []byte(overview), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), overview); diff != "" {
		t.Errorf("%s (run the test with -update to accept):\n%s", file, diff)
	}
	listed := 0
	for _, group := range grammar.Overview(builtin.Operations) {
		for _, line := range group.Commands {
			listed++
			if strings.Contains(group.Title, "procedures") {
				t.Errorf("%s is in no group: give it a Listing", line.Name)
			}
			if len(line.Name+" "+line.Does) > 45 {
				t.Errorf("%s: %q needs a second line on a phone", line.Name, line.Does)
			}
		}
	}
	if listed != len(builtin.Operations) {
		t.Errorf("help lists %d of %d commands", listed, len(builtin.Operations))
	}
}

func TestBuiltinsAreParsed(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]model.Request{
		"run k3v9t2":                    {Operation: "run", Args: []string{"k3v9t2"}},
		"schedule pause nightly-backup": {Operation: "schedule pause", Args: []string{"nightly-backup"}},
	} {
		if got, err := grammar.Parse(text, builtin.Operations); err != nil || cmp.Diff(want, got) != "" {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
	for text, want := range map[string]string{
		"run":       "`run` needs ID, the ID of a run",
		"plan runs": "nothing to plan",
	} {
		if _, err := grammar.Parse(text, builtin.Operations); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
