package node

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// bootOnly is the option in /etc/fstab that only Ubuntu's mountall knows. The mount of
// util-linux 2.38 passes it on to the kernel, which refuses it.
const bootOnly = "nobootwait"

// restrictions are the options that a remount drops unless it names them again.
var restrictions = []string{"nosuid", "nodev", "noexec"}

// remount changes the options of a mount. As the real mount does, it adds the options from
// /etc/fstab if the command names only the directory.
func (t *tool) remount(point string, options []string, onlyDirectory bool) int {
	m := t.machine().Mounts[point]
	if m != nil && onlyDirectory {
		options = append(t.fstabOptions(point, m), options...)
	}
	if m == nil || slices.Contains(options, bootOnly) {
		return t.fail(32, "mount: %s not mounted already, or bad option", point)
	}
	if !strings.HasPrefix(m.Type, "ext") && strings.Contains(strings.Join(options, ","), "jquota") {
		return t.fail(32, "mount: wrong fs type, bad option, bad superblock on %s", m.Device)
	}
	return t.change(point, func(m *Mount) {
		now := slices.DeleteFunc(strings.Split(m.Options, ","), func(o string) bool { return slices.Contains(restrictions, o) })
		for _, o := range options {
			if !slices.Contains(now, o) && !slices.Contains([]string{"remount", "defaults", "nofail"}, o) {
				now = append(now, o)
			}
		}
		m.Options = strings.Join(now, ",")
	})
}

// fstabOptions returns a mount's options in /etc/fstab, or its present options if it has no line there.
func (t *tool) fstabOptions(point string, m *Mount) []string {
	fstab, _ := os.ReadFile(filepath.Join(t.root, "etc/fstab")) // a missing file has no lines
	for line := range strings.Lines(string(fstab)) {
		if f := strings.Fields(line); len(f) >= 4 && !strings.HasPrefix(f[0], "#") && f[1] == point {
			return strings.Split(f[3], ",")
		}
	}
	return strings.Split(m.Options, ",")
}

// mountall marks a node as an Ubuntu 12.04, where this program mounts the filesystems at boot.
// Scripts only check that it is installed.
func (t *tool) mountall() int { return t.fail(1, "mountall: the simulator doesn't run this command") }
