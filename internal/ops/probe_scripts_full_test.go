//go:build full

package ops_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/ops/opstest"
)

// This file needs the program free, which a base system lacks.

// The probes of the other families run on this machine.
func TestLookScripts(t *testing.T) {
	dir := t.TempDir()
	opstest.Must(t, os.WriteFile(filepath.Join(dir, "b.tgz"), opstest.Tarball(t, 2), 0o600))
	opstest.Must(t, os.WriteFile(filepath.Join(dir, "cut.tgz"), opstest.Tarball(t, 2)[:400], 0o600))
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for text, want := range map[string]string{
				"import cluster " + dir + "/b.tgz":   "files=2\ntar=0\n",
				"import cluster " + dir + "/cut.tgz": "state=damaged",
				"import cluster " + dir + "/no.tgz":  "state=missing",
				"relocate services " + dir:           "state=writable\nentries=2\n",
				"relocate services " + dir + "/none": "state=missing",
				"upgrade node":                       "memory=",
			} {
				req, op := opstest.Parse(t, text)
				steps, err := op.Checks(req, opstest.Cluster())
				opstest.Must(t, err)
				all := ""
				for _, s := range steps {
					if s.Argv[0] == "sh" && s.Key != "ssh" { // there is nobody to reach
						all += string(opstest.RunScript(t, shell, s).Output)
					}
				}
				if !strings.Contains(all, want) {
					t.Errorf("%s: want %q in:\n%s", text, want, all)
				}
			}
		})
	}
}
