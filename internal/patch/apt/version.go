package apt

import (
	"cmp"

	"pault.ag/go/debian/version"
)

// CompareVersions orders two versions of a package by dpkg's rules. It returns -1, 0 or 1.
func CompareVersions(a, b string) int {
	return cmp.Compare(version.Compare(parseVersion(a), parseVersion(b)), 0)
}

// Upstream returns a version without its epoch and its revision.
func Upstream(text string) string { return parseVersion(text).Version }

// parseVersion parses a version. A text that dpkg would refuse, such as "" for a missing package, counts as an upstream version.
func parseVersion(text string) version.Version {
	parsed, err := version.Parse(text)
	if err != nil {
		return version.Version{Version: text}
	}
	return parsed
}
