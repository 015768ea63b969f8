//go:build full

package hosts

import (
	"os/exec"
	"path/filepath"
	"testing"

	"alsbot/sim/sweep"
	"alsbot/test/system/hostbot"
)

// Each script sets up a person who reaches real sshd with ssh or Ansible, and follows that person from `alsbot init` to a first answer.
func TestFirstLogins(t *testing.T) {
	t.Parallel()
	scripts, err := filepath.Glob("testdata/logins/*.sh")
	if err != nil || len(scripts) == 0 {
		t.Fatalf("no scripts were found: %v", err)
	}
	for _, script := range scripts {
		t.Run(filepath.Base(script), func(t *testing.T) {
			if filepath.Base(script) == "ansible_config.sh" {
				sweep.Nightly(t)
			}
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child",
				"sh", "testdata/logins.sh", hostbot.Program(t), script)
			cmd.Env = []string{"LANG=C.UTF-8", "PATH=/run/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
			output, err := cmd.CombinedOutput()
			t.Logf("%s", output)
			if err != nil {
				t.Error(err)
			}
		})
	}
}
