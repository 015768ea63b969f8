package offsite

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file knows where the sandbox of deploy/alsbot.service lets alsbot write.

var (
	// readOnlyTrees are visible to the service.
	readOnlyTrees = []string{"/usr", "/boot", "/efi", "/etc", "/home", "/root", "/run/user", "/run/lock", "/var/crash", "/proc", "/sys"}
	// privateTrees are replaced by the service's own.
	privateTrees = []string{"/tmp", "/var/tmp", "/dev"}
)

// OutsideSandbox reports whether the shipped systemd unit keeps alsbot from writing to a directory. It follows symbolic links, and the
// directory doesn't have to exist. It ignores drop-ins and the directory's owner.
func OutsideSandbox(dir string) bool {
	target, links := resolve(dir)
	return inAny(readOnlyTrees, target) || slices.ContainsFunc(append(links, target), func(p string) bool { return inAny(privateTrees, p) })
}

// inAny reports whether a resolved path is one of some directories, or is below one.
func inAny(trees []string, path string) bool {
	return slices.ContainsFunc(trees, func(tree string) bool {
		tree, _ = resolve(tree)
		return strings.HasPrefix(path+"/", strings.TrimSuffix(tree, "/")+"/")
	})
}

// resolve returns where a path leads, and the symbolic links on the way. Unlike filepath.EvalSymlinks, it accepts missing targets.
func resolve(path string) (target string, links []string) {
	const mostLinks = 40 // This is the limit of Linux.
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	target = "/"
	for rest := strings.Split(path, "/"); len(rest) > 0; {
		next := filepath.Join(target, rest[0])
		rest = rest[1:]
		to, err := os.Readlink(next)
		if err != nil || len(links) == mostLinks {
			target = next
			continue
		}
		links = append(links, next)
		rest = append(strings.Split(to, "/"), rest...)
		if filepath.IsAbs(to) {
			target = "/"
		}
	}
	return target, links
}
