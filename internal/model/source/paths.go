package source

import (
	"regexp"
	"strings"
)

// IsWithin reports whether a path is a directory itself, or is below it.
func IsWithin(path, directory string) bool {
	return path != "" && directory != "" && strings.HasPrefix(path+"/", strings.TrimSuffix(directory, "/")+"/")
}

// wildcards turns a quoted pattern of tar into a regular expression. As in tar, a star also matches a slash.
var wildcards = strings.NewReplacer(`\\\*`, `\*`, `\\\?`, `\?`, `\\\[`, `\[`, `\\\\`, `\\`,
	`\*`, ".*", `\?`, ".", `\[!`, "[^", `\[\^`, "[^", `\[`, "[", `\]`, "]")

// ExpressionOf returns a pattern of exclude as a regular expression, which Go and Perl read alike. A pattern that ends in /* leaves
// the folder itself in.
func ExpressionOf(pattern string) string {
	return "(^|/)" + wildcards.Replace(regexp.QuoteMeta(strings.TrimSuffix(pattern, "/"))) + "(/|$)"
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

// Literal returns the pattern of exclude that matches only a name.
var Literal = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace
