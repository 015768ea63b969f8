package node_test

import (
	"os"
	"strings"
	"testing"

	"alsbot/sim/node"
)

// The question is that of mke2fs 1.42. The rest was seen with util-linux 2.38 on a loop device.
func TestFormattingAndRemounting(t *testing.T) {
	c := start(t, node.Options{})
	point := c.Path(c.Core, "/mnt/nas")
	must(t, c.AddDevice(c.Core, "/dev/sdb", node.Device{Size: 1 << 30}))
	must(t, os.WriteFile(c.Path(c.Core, "/etc/fstab"), []byte("/dev/sdb "+point+" ext4 defaults,nobootwait 0 2\n"), 0o600))
	client := dial(t, c, c.Core)
	for _, test := range []struct {
		line, says string
		status     int
	}{
		{"sudo mkfs.ext4 -q /dev/sdb </dev/null", "Proceed anyway?", 1},
		{"sudo mkfs.ext4 -q -F /dev/sdb", "", 0},
		{"sudo mount -o nobootwait /dev/sdb " + point, "bad option", 32},
		{"sudo mount -o nosuid,nodev /dev/sdb " + point, "", 0},
		{"sudo mkfs.ext4 -q -F /dev/sdb", "is mounted; will not make a filesystem here!", 1},
		{"sudo mount -o remount,jqfmt=vfsv0 " + point, "bad option", 32},
		{"sudo mount -o remount,nodev,jqfmt=vfsv0 /dev/sdb " + point, "", 0},
		{"mount", "(rw,nodev,jqfmt=vfsv0)", 0},
	} {
		if out, status := exec(t, client, test.line, ""); status != test.status || !strings.Contains(out, test.says) {
			t.Errorf("%s: status %d, printed:\n%s", test.line, status, out)
		}
	}
}
