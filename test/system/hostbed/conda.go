package hostbed

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// AddPrograms puts packages of conda-forge into the node's directory /opt/NAME. They are for servers that Debian doesn't have.
func (n *Node) AddPrograms(name string, packages ...string) {
	t := n.bed.t
	t.Helper()
	pack := exec.CommandContext(t.Context(), "tar", "-c", "--exclude=./include", "--exclude=*.a",
		"-C", cached(t, "conda", name, packages), ".")
	archive, err := pack.StdoutPipe()
	must(t, err)
	must(t, pack.Start())
	unpack := n.current().command(t.Context(), "sh", "-c", `mkdir -p "$0" && tar -xp -C "$0" && chmod 755 "$0"`, "/opt/"+name)
	unpack.Stdin = archive
	if said, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("%s didn't come to %s: %v: %s", name, n.Name, err, said)
	}
	must(t, pack.Wait())
}

// cached returns the path that one of the scripts root and conda prints. The script builds that directory if the cache lacks it.
func cached(t testing.TB, script, name string, args []string) string {
	t.Helper()
	module, err := exec.CommandContext(t.Context(), "go", "env", "GOMOD").Output()
	must(t, err)
	var complaint bytes.Buffer
	cmd := exec.CommandContext(t.Context(), filepath.Join(filepath.Dir(string(module)), "scripts", script), append([]string{name}, args...)...)
	cmd.Stderr = &complaint
	path, err := cmd.Output()
	if err != nil {
		t.Fatalf("scripts/%s has no %s: %v: %s", script, name, err, &complaint)
	}
	return strings.TrimSpace(string(path))
}
