package apt

import (
	"regexp"
	"strings"

	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// FailedWhole is the exit status of an installation that failed, but left no package unfinished or without a dependency.
const FailedWhole = 3

var (
	// The group of these patterns is the package. apt numbers the debs of a large installation in a temporary directory.
	archiveError = regexp.MustCompile(`^dpkg: error processing (?:archive )?\S*?(?:/apt-dpkg-install-\w+/\d+-|/)([^/_ ]+)_[^/ ]*\.deb `)
	packageError = regexp.MustCompile(`^dpkg: error processing (?:package )?([^/: ]+)(?::\S+)? \(--`)
)

// NamedByDpkg returns the packages that dpkg's errors name in the output of an installation, without their architectures.
// It leaves out the packages that failed only because of another package, or because of the node's disk.
func NamedByDpkg(output []byte) (names []string) {
	lines := printed.Lines(output)
	for i, line := range lines {
		match := archiveError.FindStringSubmatch(line)
		if match == nil {
			match = packageError.FindStringSubmatch(line)
		}
		if match == nil {
			continue
		}

		reason := lines[min(i+1, len(lines)-1)] // dpkg gives the reason on the next line.
		hasOtherCause := strings.Contains(reason, "dependency problem") || !diskAdvice(reason).Empty()
		if !hasOtherCause {
			names = append(names, match[1])
		}
	}

	return prose.Unique(names)
}
