package view_test

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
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
	same(t, name, text+"\n--- without blocks\n"+plain+"\n--- blocks\n"+string(raw)+"\n")
}

// compare compares a view with its golden file.
func compare(t *testing.T, name string, view any) {
	t.Helper()
	raw, err := json.MarshalIndent(view, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	same(t, name, string(raw)+"\n")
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
		t.Errorf("%s has changed (go test ./bot/internal/view -update writes it anew):\n%s", name, got)
	}
}
