package apt

import (
	"cmp"
	"strings"
)

// CompareVersions orders two versions of a package by dpkg's rules, as deb-version(7) describes them.
func CompareVersions(a, b string) int {
	x, y := versionParts(a), versionParts(b)
	return cmp.Or(comparePart(x[0], y[0]), comparePart(x[1], y[1]), comparePart(x[2], y[2]))
}

// versionParts returns the epoch, the upstream version and the revision.
func versionParts(version string) (parts [3]string) {
	if epoch, rest, found := strings.Cut(version, ":"); found {
		parts[0] = epoch
		version = rest
	}
	if i := strings.LastIndexByte(version, '-'); i >= 0 {
		parts[2] = version[i+1:]
		version = version[:i]
	}
	parts[1] = version
	return parts
}

// comparePart compares text by its characters, and each run of digits as a number.
func comparePart(a, b string) int {
	const digits = "0123456789"
	for a != "" || b != "" {
		weightA, weightB := weight(a), weight(b)
		if weightA != weightB {
			return cmp.Compare(weightA, weightB)
		}
		if weightA != 0 {
			a, b = a[1:], b[1:]
			continue
		}
		// Both texts are at a number or at their end. Without leading zeros, the longer number is the greater one.
		a, b = strings.TrimLeft(a, "0"), strings.TrimLeft(b, "0")
		i := len(a) - len(strings.TrimLeft(a, digits))
		j := len(b) - len(strings.TrimLeft(b, digits))
		if order := cmp.Or(cmp.Compare(i, j), strings.Compare(a[:i], b[:j])); order != 0 {
			return order
		}
		a, b = a[i:], b[j:]
	}
	return 0
}

// weight ranks the first character of a text: a tilde, then a digit or the end, then letters, then all others.
func weight(s string) int {
	switch {
	case s == "" || s[0] >= '0' && s[0] <= '9':
		return 0
	case s[0] == '~':
		return -1
	case s[0] >= 'a' && s[0] <= 'z' || s[0] >= 'A' && s[0] <= 'Z':
		return int(s[0])
	}
	return int(s[0]) + 256
}

// Upstream returns a version without its epoch and its revision.
func Upstream(version string) string { return versionParts(version)[1] }
