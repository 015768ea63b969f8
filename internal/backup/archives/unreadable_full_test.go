//go:build full

package archives

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/nodescript"
)

// strace makes each opening of the file fail, as a share does that has stalled.
func TestAFileThatCantBeReadIsNeitherChangedNorRemoved(t *testing.T) {
	dir := t.TempDir()
	file, sum := filepath.Join(dir, "backup.tgz"), fmt.Sprintf("%x", sha256.Sum256([]byte("data")))
	if err := os.WriteFile(file, []byte("data"), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, argv := range map[string][]string{
		"f0=stuck":                         PruneScript.Command(dir, "0", file, "4", sum),
		"which has to stay, can't be read": PruneScript.Command(dir, "1", file, "4", sum),
		"exit status 46":                   SendScript.Command(file, "4", "1"),
		"state=unreadable":                 nodescript.Load("archive/import_probe.sh").Command(file),
	} {
		out, err := exec.Command("strace", append([]string{"-fqq", "-o", "/dev/null", "-P", file, "-e", "inject=openat:error=EIO"},
			argv...)...).Output()
		said := fmt.Sprint(string(out), err)
		if _, gone := os.Stat(file); !strings.Contains(said, want) || strings.Contains(said, "altered") || gone != nil {
			t.Errorf("want %s, got %s, %v", want, said, gone)
		}
	}
}
