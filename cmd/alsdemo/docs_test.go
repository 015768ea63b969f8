package main

import (
	"os"
	"testing"

	"alsbot/internal/grammar"
	"alsbot/jobs"
)

// `make generate` writes the table of commands from the catalogue.
func TestCommandsAreDocumented(t *testing.T) {
	have, err := os.ReadFile("../../docs/reference/commands.md")
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != grammar.Markdown(jobs.Operations) {
		t.Error("docs/reference/commands.md is not what the catalogue says: run `make generate`")
	}
}
