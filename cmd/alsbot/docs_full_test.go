//go:build full

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// This file needs the program ssh-keygen, which a base system lacks.

// What the pages in docs have readers paste works, in this order: alsbot is in
// the path, the tokens are in the environment, and a directory
// of the test's own stands for the service's directories and is the working directory.
func TestBlocksOfDocuments(t *testing.T) {
	pages, _ := filepath.Glob("../../docs/*/*.md") // Glob fails only for a wrong pattern.
	blocks := 0
	for _, doc := range pages {
		raw, err := os.ReadFile(doc)
		if err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		for _, m := range runnable.FindAllStringSubmatch(string(raw), -1) {
			blocks++
			text := strings.ReplaceAll("\n"+m[3], "\n"+m[2], "\n")
			text = strings.NewReplacer("/etc/alsbot", dir, "/var/lib/alsbot", dir, "/run/alsbot", dir).Replace(text[1:])
			if name, ok := strings.CutPrefix(m[1], "file "); ok {
				if err := os.WriteFile(strings.ReplaceAll(name, "/etc/alsbot", dir), []byte(text), 0o600); err != nil {
					t.Error(err)
				}
				continue
			}
			cmd := exec.CommandContext(t.Context(), "sh", "-eux", "-c", text)
			cmd.Dir = dir
			cmd.Env = append(os.Environ(), "ALSBOT_SLACK__APP_TOKEN=xapp-1-A024BE91L-1", "ALSBOT_SLACK__BOT_TOKEN=xoxb-1-2")
			out, err := cmd.CombinedOutput()
			t.Logf("%s:\n%s", doc, out)
			if err != nil {
				t.Error(err)
			}
		}
	}
	if blocks == 0 {
		t.Error("no block is marked")
	}
}
