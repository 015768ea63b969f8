package offsite

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file knows where the sandbox of deploy/alsbot.service lets alsbot write.

// sandbox contains the settings of a systemd unit that decide where its service can write.
type sandbox struct {
	readOnly []string
	private  []string // The service gets its own directories in the place of these.
	writable []string // These are the exceptions from readOnly.
	bound    []string // These are the exceptions from both readOnly and private.
}

// These are the directories of ProtectSystem=full, ProtectHome= and PrivateTmp=.
var (
	systemTrees    = []string{"/usr", "/boot", "/efi", "/etc"}
	homeTrees      = []string{"/home", "/root", "/run/user"}
	temporaryTrees = []string{"/tmp", "/var/tmp"}
)

// shipped is the sandbox of deploy/alsbot.service. A test compares the two.
var shipped = sandbox{readOnly: slices.Concat([]string{"/run/lock", "/var/crash"}, systemTrees, homeTrees), private: temporaryTrees}

// OutsideSandbox reports whether the shipped systemd unit keeps alsbot from writing to a directory. It follows symbolic links, and the
// directory doesn't have to exist. It ignores drop-ins and the directory's owner, and blocks while the directory's disk hangs.
func OutsideSandbox(dir string) bool { return shipped.hides(dir) || shipped.protects(dir) }

// hides reports whether systemd hides a directory from the service, as PrivateTmp= hides /tmp, or one of the symbolic links that lead
// to it. A BindPaths= entry that is at least as specific makes the path visible again.
func (s sandbox) hides(dir string) bool {
	target, links := resolve(dir)
	for _, path := range append(links, target) {
		if longestMatch(s.private, path) > longestMatch(s.bound, path) {
			return true
		}
	}
	return false
}

// protects reports whether systemd makes a directory read-only for the service. The setting with the longest matching path wins.
func (s sandbox) protects(dir string) bool {
	target, _ := resolve(dir)
	readOnly := longestMatch(s.readOnly, target)
	isBound := longestMatch(s.bound, target) >= readOnly
	isWritable := longestMatch(s.writable, target) > readOnly // For the same path, read-only wins.
	return readOnly > 0 && !isBound && !isWritable
}

// longestMatch returns the length of the longest of the directory trees that contains a resolved path, or 0 if none does. systemd
// applies the setting of the longest tree.
func longestMatch(trees []string, path string) (length int) {
	for _, tree := range trees {
		tree, _ = resolve(tree)
		if strings.HasPrefix(path+"/", strings.TrimSuffix(tree, "/")+"/") {
			length = max(length, len(tree))
		}
	}
	return length
}

// resolve returns where a path leads, and the symbolic links that it passes through. Unlike filepath.EvalSymlinks, it accepts missing
// targets.
func resolve(path string) (target string, links []string) {
	const maxLinks = 40 // This is the limit of Linux.
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}

	target = "/"
	rest := strings.Split(path, "/") // the components that are still to be resolved
	for len(rest) > 0 {
		next := filepath.Join(target, rest[0])
		rest = rest[1:]
		linkTarget, err := os.Readlink(next)
		if err != nil || len(links) == maxLinks {
			target = next
			continue
		}

		// Continue with the components of the link's target.
		links = append(links, next)
		rest = append(strings.Split(linkTarget, "/"), rest...)
		if filepath.IsAbs(linkTarget) {
			target = "/"
		}
	}

	return target, links
}
