package jobs_test

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"alsbot/als"
	"alsbot/jobs"
)

var update = flag.Bool("update", false, "write the golden files")

func TestHelpIsGroupedAndFitsOnAPhone(t *testing.T) {
	t.Parallel()
	overview, err := als.Help(jobs.Operations, "")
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
	for _, group := range als.Overview(jobs.Operations) {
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
	if listed != len(jobs.Operations) {
		t.Errorf("help lists %d of %d commands", listed, len(jobs.Operations))
	}
}

// Each command that only alsbot can answer has an answer, and no other has.
func TestEveryBuiltinHasAnAnswer(t *testing.T) {
	t.Parallel()
	answered := map[string]bool{"plan": true} // the parser turns it into a dry run
	for _, name := range jobs.AnsweredCommands() {
		answered[name] = true
	}
	for _, op := range jobs.Operations {
		if op.Builtin != answered[op.Name] {
			t.Errorf("%s: builtin %t, answered %t", op.Name, op.Builtin, answered[op.Name])
		}
		if op.Builtin && (op.Summary == "" || op.Example == "" || op.Family != als.FamilyBuiltin) {
			t.Errorf("%s has no help: %+v", op.Name, op)
		}
	}
}

func TestBuiltinsAreParsed(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]als.Request{
		"run k3v9t2":                    {Operation: "run", Args: []string{"k3v9t2"}},
		"schedule pause nightly-backup": {Operation: "schedule pause", Args: []string{"nightly-backup"}},
	} {
		if got, err := als.Parse(text, jobs.Operations); err != nil || cmp.Diff(want, got) != "" {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
	for text, want := range map[string]string{
		"run":       "`run` needs ID, the ID of a run",
		"plan runs": "nothing to plan",
	} {
		if _, err := als.Parse(text, jobs.Operations); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
