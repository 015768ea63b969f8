package copies

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file keeps copies out of a mount point at which nothing is mounted, even before a first copy recorded that mount.

// CheckMount returns an error if /etc/fstab puts the directory on a filesystem that isn't mounted.
func (d directory) CheckMount(ctx context.Context) error {
	_, err := timedCall(ctx, d, func() (any, error) { return nil, d.checkMount() }, nil)
	return err
}

// CheckMount has nothing to check in a bucket.
func (*bucket) CheckMount(context.Context) error { return nil }

// checkMount returns an error if /etc/fstab puts the directory on a filesystem that isn't mounted. Copies would otherwise fill the disk
// below the mount point. It has no time limit, and blocks while the disk hangs.
func (d directory) checkMount() error {
	// Without these tables, only the records of earlier copies show that a mount is missing.
	fstab, _ := os.ReadFile("/etc/fstab")
	mounts, _ := os.ReadFile("/proc/self/mounts")
	if point := missingMountPoint(string(d), string(fstab), string(mounts)); point != "" && len(mounts) > 0 {
		return fmt.Errorf("nothing is mounted at %s on the alsbot host, so alsbot writes no copies there. Mount it, "+
			"or remove its line from /etc/fstab if that disk is gone for good", point)
	}
	return nil
}

// missingMountPoint returns the mount point in fstab that a directory needs and that isn't mounted, or "". fstab and mounts are the
// contents of /etc/fstab and /proc/self/mounts.
func missingMountPoint(dir, fstab, mounts string) string {
	realDir := followLinks(dir)
	for _, listed := range mountPoints(fstab) {
		// Don't touch unrelated mount points, because they may hang.
		if !treeContains(listed, dir) && !treeContains(listed, realDir) {
			continue
		}
		realPoint := followLinks(listed)
		if !treeContains(realPoint, realDir) {
			continue
		}

		// Any mount between the listed point and the directory will do.
		isBetween := func(mounted string) bool { return treeContains(realPoint, mounted) && treeContains(mounted, realDir) }
		if !slices.ContainsFunc(mountPoints(mounts), isBetween) {
			return listed
		}
	}

	return ""
}

var unescapeField = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// mountPoints returns the mount points of a table in the format of fstab(5), except for the root.
func mountPoints(table string) (points []string) {
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) < 2 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		if point := fields[1]; filepath.IsAbs(point) && point != "/" {
			points = append(points, filepath.Clean(unescapeField.Replace(point)))
		}
	}
	return points
}

// treeContains reports whether a path is the directory tree itself, or lies below it.
func treeContains(tree, path string) bool { return strings.HasPrefix(path+"/", tree+"/") }

// followLinks returns where a path leads, or the path itself if it leads nowhere.
func followLinks(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}
