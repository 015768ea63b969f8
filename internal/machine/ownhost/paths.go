package ownhost

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/procfs"
)

// PathsOf returns the paths under which a login to this machine may find one of alsbot's files: the given path, the path without
// symbolic links, and the path outside alsbot's container.
func PathsOf(file string) []string {
	resolved, err := filepath.EvalSymlinks(file)
	if err != nil {
		return []string{file}
	}

	mounts, _ := procfs.GetMounts() // Only Linux has that table.
	return slices.Compact([]string{file, resolved, sourceOf(resolved, mounts)})
}

// sourceOf returns the path of a file at the source of the bind mount that contains it, or the path unchanged if it is on no bind mount.
// The result is relative to the root of its file system, which on most machines is /.
func sourceOf(file string, mounts []*procfs.MountInfo) string {
	deepest := &procfs.MountInfo{Root: "/"}
	for _, m := range mounts {
		containsFile := strings.HasPrefix(file+"/", strings.TrimSuffix(m.MountPoint, "/")+"/")
		if containsFile && len(m.MountPoint) >= len(deepest.MountPoint) {
			deepest = m
		}
	}

	if deepest.Root == "/" {
		return file
	}
	return filepath.Join(deepest.Root, strings.TrimPrefix(file, deepest.MountPoint))
}
