package copies

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func TestABareMountPointIsKnownFromFstab(t *testing.T) {
	base := followLinks(t.TempDir())
	if err := errors.Join(os.MkdirAll(base+"/nas/alsbot", 0o700), os.Symlink("nas", base+"/link")); err != nil {
		t.Fatal(err)
	}
	in := strings.NewReplacer("~", base).Replace
	for _, row := range []struct{ dir, fstab, mounts, want string }{
		{"~/nas/alsbot", "nas:/x ~/nas/ nfs nofail", "/dev/a ~ ext4", "~/nas"},
		{"~/nas/alsbot", "nas:/x ~/nas nfs", "systemd-1 ~/nas autofs", ""},
		{"~/nas/alsbot", "nas:/x ~/nas nfs", "/dev/b ~/nas/alsbot ext4", ""},
		{"~/nas/alsbot", "#nas:/x ~/nas nfs\n/dev/a / ext4\n/dev/b none swap\nnas:/y ~/na nfs", "", ""},
		{"~/link/alsbot", "nas:/x ~/nas nfs", "", "~/nas"},
		{"~/link/alsbot", "nas:/x ~/link nfs", "nas:/x ~/nas nfs", ""},
		{"~/our nas/absent", `nas:/x ~/our\040nas nfs`, "", "~/our nas"},
	} {
		if got := missingMountPoint(in(row.dir), in(row.fstab), in(row.mounts)); got != in(row.want) {
			t.Errorf("%+v: got %q", row, got)
		}
	}
}
