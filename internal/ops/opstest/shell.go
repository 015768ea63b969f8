package opstest

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"alsbot/internal/model"
	"alsbot/sim/sweep"
)

// Shells returns a sample of the shells that a node may have as /bin/sh, by name.
func Shells(t *testing.T) map[string][]string {
	t.Helper()

	all := allShells(t)
	sample := map[string][]string{}
	for _, name := range sweep.Sample(t, sweep.Size{Quick: 1, Full: 2}, slices.Sorted(maps.Keys(all))) {
		sample[name] = all[name]
	}

	return sample
}

// allShells returns the shells that a node may have as /bin/sh: this machine's own
// as "sh", and the others, with busybox as the strictest one. The quick tests get only "sh".
func allShells(t *testing.T) map[string][]string {
	t.Helper()

	found := map[string][]string{"sh": {"/bin/sh"}}
	if !sweep.Full(t) {
		return found
	}

	own, err := os.Stat("/bin/sh")
	Must(t, err)

	for _, name := range []string{"dash", "bash", "mksh", "busybox"} {
		path, err := exec.LookPath(name)
		if err != nil {
			t.Fatalf("%s is not installed: scripts/setup installs it", name)
		}

		if other, err := os.Stat(path); err == nil && os.SameFile(own, other) {
			continue // This shell is /bin/sh, which is in the list already.
		}

		found[name] = []string{path}
		if name == "busybox" {
			found[name] = []string{path, "sh"}
		}
	}

	return found
}

// RunScript runs a step on this machine as a node would, with the given shell instead of sh.
func RunScript(t *testing.T, shell []string, s model.Step) model.Result {
	t.Helper()

	if s.Argv[0] == "ps" { // this machine's processes are not the test's business
		return model.Result{Key: s.Key, Step: s.Name, Node: s.Node, Output: []byte(IdleProcesses)}
	}

	if s.Argv[0] != "sh" {
		t.Fatalf("%s is no script: %q", s.Name, s.Argv)
	}

	argv := append(append([]string{}, shell...), s.Command()[1:]...)
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	out, err := cmd.CombinedOutput()
	if err != nil && cmd.ProcessState == nil {
		t.Fatal(err)
	}

	return model.Result{Key: s.Key, Step: s.Name, Node: s.Node, Exit: cmd.ProcessState.ExitCode(), Output: out}
}

// FakeCommand writes a command to dir that appends its arguments to the file dir/notes and exits with a status.
func FakeCommand(t *testing.T, dir, name, status string) {
	t.Helper()

	text := "#!/bin/sh\necho " + name + " \"$@\" >>" + dir + "/notes\nexit " + status + "\n"
	Must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700))
}
