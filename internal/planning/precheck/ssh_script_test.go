package precheck_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/planning/precheck"
)

// waitsForAll is an ssh that gets in only if all 40 tries are under way at once.
const waitsForAll = `#!/bin/sh
echo >>"$TRIES"
for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do
  [ "$(wc -l <"$TRIES")" -ge 40 ] && case "$*" in *'.3 true' | *'.31 true') exit 255 ;; *) exit 0 ;; esac
  sleep 1
done
yes | head -n 40 >>"$TRIES" # The test has failed, so the other tries needn't wait.
exit 255
`

func TestSSHScriptTriesAllNodesAtOnce(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	t.Setenv("TRIES", filepath.Join(dir, "tries"))
	opstest.Must(t, os.WriteFile(filepath.Join(dir, "ssh"), []byte(waitsForAll), 0o700))
	var nodes []string
	for i := range 40 {
		nodes = append(nodes, fmt.Sprintf("10.0.0.%d", i+1))
	}
	for name, shell := range opstest.Shells(t) {
		opstest.Must(t, os.WriteFile(filepath.Join(dir, "tries"), nil, 0o600))
		step := model.Step{Argv: precheck.SSHScript.Command(nodes...)}
		if r := opstest.RunScript(t, shell, step); string(r.Output) != "bad= 10.0.0.3 10.0.0.31\ndown=\n" {
			t.Errorf("%s: %q", name, r.Output)
		}
	}
}

func TestSSHScript(t *testing.T) {
	dir := t.TempDir()
	opstest.Must(t, os.WriteFile(filepath.Join(dir, "ssh"), []byte("#!/bin/sh\ncase \"$*\" in *10.0.0.13*) exit 255 ;; *10.0.0.12*) echo 'ssh: connect to host 10.0.0.12 port 22: No route to host' >&2; exit 255 ;; esac\n"), 0o700))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	req, op := opstest.Parse(t, "upgrade cluster")
	steps, err := op.Checks(req, opstest.Cluster())
	opstest.Must(t, err)
	for name, shell := range opstest.Shells(t) {
		for _, s := range steps {
			if s.Key != "ssh" {
				continue
			}
			if r := opstest.RunScript(t, shell, s); string(r.Output) != "bad= 10.0.0.12 10.0.0.13\ndown= 10.0.0.12\n" {
				t.Errorf("%s: %q", name, r.Output)
			}
		}
	}
}
