package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// systemctl reload fails if the config has a mistake, and names it.
func TestReloadOfTheUnitNamesAMistake(t *testing.T) {
	t.Parallel()
	unit, err := os.ReadFile("../../deploy/alsbot.service")
	if err != nil {
		t.Fatal(err)
	}
	line := regexp.MustCompile(`(?m)^ExecReload=/usr/bin/alsbot (.*)$`).FindSubmatch(unit)
	if line == nil {
		t.Fatal("the unit doesn't let alsbot reload")
	}
	file := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(file, []byte("clusters: [{nome: prod}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := new(cli).root()
	cmd.SetOut(io.Discard)
	cmd.SetErr(io.Discard)
	cmd.SetArgs(strings.Fields(strings.ReplaceAll(string(line[1]), systemConfig, file)))
	if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), "nome") {
		t.Errorf("it says %v", err)
	}
}
