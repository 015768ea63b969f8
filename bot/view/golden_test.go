package view_test

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"alsbot/sim/workspace"
)

var update = flag.Bool("update", false, "write the golden files anew")

// golden compares a message's text and blocks with its golden file.
func golden(t *testing.T, name, text string, blocks any, plain string) {
	t.Helper()
	raw, err := json.MarshalIndent(blocks, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	for _, err := range workspace.Validate(raw) {
		t.Errorf("%s: Slack would refuse it: %v", name, err)
	}
	same(t, name, text+"\n--- without blocks\n"+plain+"\n--- blocks\n"+shown(t, name, raw))
}

// compare compares a view with its golden file.
func compare(t *testing.T, name string, view any) {
	t.Helper()
	raw, err := json.MarshalIndent(view, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	same(t, name, shown(t, name, raw))
}

// keptAsJSON names the golden files that hold exactly what Slack gets. The others hold an outline, which is easier to read.
var keptAsJSON = []string{"run-failed", "approval-waiting", "message-answer-list", "view-approve"}

func shown(t *testing.T, name string, raw []byte) string {
	t.Helper()
	if slices.Contains(keptAsJSON, name) {
		return string(raw) + "\n"
	}
	return outline(t, raw)
}

func same(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name+".golden")
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s has changed (go test ./bot/view -update writes it anew):\n%s", name, got)
	}
}
