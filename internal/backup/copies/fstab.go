package copies

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file keeps copies out of a bare mount point, also before a first copy has recorded where its disk is mounted.

// CheckMount returns an error if /etc/fstab puts the directory on a filesystem that isn't mounted.
func (d directory) CheckMount(ctx context.Context) error {
	_, err := ask(ctx, d, func() (any, error) { return nil, d.checkMount() }, nil)
	return err
}

// CheckMount has nothing to check in a bucket.
func (*bucket) CheckMount(context.Context) error { return nil }

// checkMount blocks while the disk hangs.
func (d directory) checkMount() error {
	// Without these tables, only the records of earlier copies show that a mount is missing.
	fstab, _ := os.ReadFile("/etc/fstab")
	mounts, _ := os.ReadFile("/proc/self/mounts")
	if bare := barePoint(string(d), string(fstab), string(mounts)); bare != "" && len(mounts) > 0 {
		return fmt.Errorf("nothing is mounted at %s on the alsbot host, so alsbot writes no copies there. Mount it, "+
			"or remove its line from /etc/fstab if that disk is gone for good", bare)
	}
	return nil
}

// barePoint returns the mount point of fstab that a directory needs and that mounts lacks, or "".
func barePoint(dir, fstab, mounts string) string {
	target := followLinks(dir)
	for _, listed := range mountPoints(fstab) {
		if !contains(listed, dir) && !contains(listed, target) { // Don't touch other mounts, because they may hang.
			continue
		}
		wanted := followLinks(listed)
		serves := func(mounted string) bool { return contains(wanted, mounted) && contains(mounted, target) }
		if contains(wanted, target) && !slices.ContainsFunc(mountPoints(mounts), serves) {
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
		if len(fields) > 1 && !strings.HasPrefix(fields[0], "#") && filepath.IsAbs(fields[1]) && fields[1] != "/" {
			points = append(points, filepath.Clean(unescapeField.Replace(fields[1])))
		}
	}
	return points
}

func contains(tree, path string) bool { return strings.HasPrefix(path+"/", tree+"/") }

// followLinks returns where a path leads, or the path itself if it leads nowhere.
func followLinks(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}
