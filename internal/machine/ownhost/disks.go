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
	disksOfA := disksOf(a)
	return slices.ContainsFunc(disksOf(b), func(disk string) bool { return slices.Contains(disksOfA, disk) })
}

// disksOf returns the whole disks on which a path is stored, or none if the path can't be read. A file system without a block device
// counts as its own disk.
func disksOf(path string) []string {
	var st unix.Stat_t
	if unix.Stat(path, &st) != nil {
		return nil
	}

	device := uint64(st.Dev) //nolint:unconvert // The type differs between architectures.
	return wholeDisks(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(device), unix.Minor(device)))
}

// wholeDisks follows a device of sysfs through logical volumes, RAID and partitions, and returns the directories of the devices below it.
// A partition stands for its whole disk. A device that sysfs doesn't know is returned as it is.
func wholeDisks(device string) (disks []string) {
	dir, err := filepath.EvalSymlinks(device)
	if err != nil {
		return []string{device}
	}
	if _, err := os.Stat(dir + "/partition"); err == nil {
		return wholeDisks(filepath.Dir(dir))
	}

	lowerDevices, _ := os.ReadDir(dir + "/slaves") // A plain disk has none.
	for _, lower := range lowerDevices {
		disks = append(disks, wholeDisks(filepath.Join(dir, "slaves", lower.Name()))...)
	}

	return append(disks, dir)
}
