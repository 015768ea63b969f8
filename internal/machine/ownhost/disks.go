package ownhost

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// SameDisk reports whether two paths of this machine would be lost with the same disk.
func SameDisk(a, b string) bool {
	own := disksOf(a)
	return slices.ContainsFunc(disksOf(b), func(disk string) bool { return slices.Contains(own, disk) })
}

// disksOf returns the whole disks below a path. A file system without a block device counts as its own disk.
func disksOf(path string) []string {
	var st unix.Stat_t
	if unix.Stat(path, &st) != nil {
		return nil
	}
	device := uint64(st.Dev) //nolint:unconvert // The type differs between architectures.
	return wholeDisks(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(device), unix.Minor(device)))
}

// wholeDisks follows a device of sysfs through logical volumes, RAID and partitions.
func wholeDisks(device string) (disks []string) {
	dir, err := filepath.EvalSymlinks(device)
	if err != nil {
		return []string{device}
	}
	if _, err := os.Stat(dir + "/partition"); err == nil {
		return wholeDisks(filepath.Dir(dir))
	}

	lower, _ := os.ReadDir(dir + "/slaves") // A plain disk has none.
	for _, one := range lower {
		disks = append(disks, wholeDisks(filepath.Join(dir, "slaves", one.Name()))...)
	}

	return append(disks, dir)
}
