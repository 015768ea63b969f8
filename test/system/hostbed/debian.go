package hostbed

import (
	_ "embed"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

//go:embed debian.sh
var debianScript string

// DebianUpdates returns the updates that Debian's own archive has for some packages of a node, with what they need.
// Without a name it returns all updates. The node has to be one of NewSystemd with that suite. It can't reach the archive itself.
func (n *Node) DebianUpdates(suite string, names ...string) (updates []Package) {
	t := n.bed.t
	t.Helper()
	args := append([]string{"install"}, names...)
	if len(names) == 0 {
		args = []string{"upgrade", "--with-new-pkgs"}
	}
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "status"), []byte(n.Run("cat /var/lib/dpkg/status")+"\n"), 0o600))
	cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-c", debianScript, "debian", suite}, args...)...)
	cmd.Dir = dir
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("the updates of %s couldn't be fetched: %v: %s", suite, err, output)
	}
	debs, err := filepath.Glob(filepath.Join(dir, "debs", "*.deb"))
	must(t, err)
	for _, deb := range debs {
		control, err := exec.CommandContext(t.Context(), "dpkg-deb", "--field", deb).Output()
		must(t, err)
		field := func(name string) string {
			_, rest, _ := strings.Cut("\n"+string(control), "\n"+name+": ")
			value, _, _ := strings.Cut(rest, "\n")
			return value
		}
		p := Package{Name: field("Package"), Version: field("Version"), repackedControl: string(control)}
		p.repacked, err = os.ReadFile(filepath.Clean(deb))
		must(t, err)
		updates = append(updates, p)
	}
	return updates
}
