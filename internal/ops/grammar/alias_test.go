package grammar_test

import (
	"strings"
	"testing"

	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
)

func TestAliases(t *testing.T) {
	for text, want := range map[string]string{
		"backup @prod":                "export cluster @prod",
		"Backup --maintenance":        "export cluster --maintenance",
		"plan backup /mnt/b.tgz":      "plan export cluster /mnt/b.tgz",
		"backup --help":               "help export cluster",
		"restore latest":              "import cluster latest",
		"restore k3v9t2m7xq @new":     "import cluster k3v9t2m7xq @new",
		"restore /mnt/b.tgz --mysql":  "import cluster /mnt/b.tgz --mysql",
		"backups verify latest @prod": "backups verify latest @prod",
	} {
		if req, err := grammar.Parse(text, ops.Operations); err != nil || req.Command() != want {
			t.Errorf("%s: %s, %v", text, req.Command(), err)
		}
	}
	for text, want := range map[string]string{
		"restore":                         "`import cluster` needs SOURCE",
		"backup verify latest":            "there is no command",
		"backup latest":                   "there is no command",
		"backup --node 10.0.0.11":         "`export node --node 10.0.0.11`",
		"restore latest --file /etc/a":    "Only the backups of plain hosts",
		"restore node":                    "there is no command",
		"restore latest --node 10.0.0.11": "`import node latest --node 10.0.0.11`",
	} {
		if _, err := grammar.Parse(text, ops.Operations); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}
