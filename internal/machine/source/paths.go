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

// ExcludedBy returns the pattern with which a source of paths leaves out a file, or "".
func (s Source) ExcludedBy(file string) string {
	for _, pattern := range s.Exclude {
		expression := wildcards.Replace(regexp.QuoteMeta(strings.TrimSuffix(pattern, "/")))
		if matches, err := regexp.MatchString("(^|/)"+expression+"(/|$)", file); err == nil && matches {
			return pattern
		}
	}
	return ""
}

// Literal returns the pattern of exclude that matches only a name.
var Literal = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace
