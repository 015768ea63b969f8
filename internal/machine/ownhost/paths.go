package ownhost

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/procfs"
)

// PathsOf returns the paths under which a login to this machine may find one of alsbot's files: its own, the one that a link leads to,
// and the one outside alsbot's container.
func PathsOf(file string) []string {
	real, err := filepath.EvalSymlinks(file)
	if err != nil {
		return []string{file}
	}

	mounts, _ := procfs.GetMounts() // Only Linux has that table.
	return slices.Compact([]string{file, real, sourceOf(real, mounts)})
}

// sourceOf follows the bind mount that has a file. The result is relative to the root of its file system, which on most machines is /.
func sourceOf(file string, mounts []*procfs.MountInfo) string {
	deepest := &procfs.MountInfo{Root: "/"}
	for _, m := range mounts {
		hasFile := strings.HasPrefix(file+"/", strings.TrimSuffix(m.MountPoint, "/")+"/")
		if hasFile && len(m.MountPoint) >= len(deepest.MountPoint) {
			deepest = m
		}
	}

	if deepest.Root == "/" {
		return file
	}
	return filepath.Join(deepest.Root, strings.TrimPrefix(file, deepest.MountPoint))
}
