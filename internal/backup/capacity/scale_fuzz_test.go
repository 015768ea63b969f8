package capacity

import (
	"strings"
	"testing"

	"alsbot/internal/text/printed"
)

// FuzzReadScale checks that no disk has a negative space, and that each path gets a size if the probe ran out of time.
func FuzzReadScale(f *testing.F) {
	const disks = "disk=50000000000 20000000000 30000000000 open /\ndisk=9000 8000 1000 closed /mnt/my disk\n"
	f.Add(disks + "size=4096 /srv/shop\nsize=100 /srv\ncomplete=yes\n")
	f.Add(disks + "size=90000000000 /srv/shop\n")
	f.Add("disk=1 2\n")

	paths := []string{"/srv", "/srv/shop", "/mnt/my disk/a"}
	f.Fuzz(func(t *testing.T, output string) {
		scale := ReadScale([]byte(output), paths)
		for _, disk := range scale.Disks {
			if disk.UsableSpace < 0 {
				t.Errorf("a disk is %+v", disk)
			}
		}

		mayBeComplete := strings.Contains(strings.Join(printed.Lines([]byte(output)), "\n"), "complete")
		for _, path := range paths {
			if _, hasSize := scale.Sizes[path]; !hasSize && !mayBeComplete {
				t.Errorf("%s has no size", path)
			}
		}
	})
}
