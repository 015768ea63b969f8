package source

import (
	"regexp"
	"strings"
)

// IsWithin reports whether a path is a directory itself, or is below it. It reports false if either is "".
func IsWithin(path, directory string) bool {
	if path == "" || directory == "" {
		return false
	}
	return strings.HasPrefix(path+"/", strings.TrimSuffix(directory, "/")+"/")
}

// wildcards turns a pattern of tar that has passed through regexp.QuoteMeta into a regular expression. The first line keeps the
// characters that the pattern escapes, and the second translates its wildcards. As in tar, a star also matches a slash.
var wildcards = strings.NewReplacer(`\\\*`, `\*`, `\\\?`, `\?`, `\\\[`, `\[`, `\\\\`, `\\`,
	`\*`, ".*", `\?`, ".", `\[!`, "[^", `\[\^`, "[^", `\[`, "[", `\]`, "]")

// ExpressionOf returns an `exclude` pattern as a regular expression, which Go and Perl read alike. The expression matches the paths
// that contain the pattern as whole components. A pattern that ends in /* leaves the folder itself in.
func ExpressionOf(pattern string) string {
	quoted := regexp.QuoteMeta(strings.TrimSuffix(pattern, "/"))
	return "(^|/)" + wildcards.Replace(quoted) + "(/|$)"
}

// ExcludedBy returns the pattern with which a source of paths leaves out a file, or "".
func (s Source) ExcludedBy(file string) string {
	for _, pattern := range s.Exclude {
		if matches, err := regexp.MatchString(ExpressionOf(pattern), file); err == nil && matches {
			return pattern
		}
	}
	return ""
}

// Literal returns the `exclude` pattern that matches exactly one name, by escaping that name's wildcards.
var Literal = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace
