package apt

import (
	"regexp"
	"strings"
)

// maxWord is the length of the longest name or version of a package in a line.
const maxWord = 200

// lineForm is the form of a line that each host prints for each package. It limits the lengths of names and versions after a match,
// because a regular expression that counts their characters is several times slower.
type lineForm struct {
	pattern *regexp.Regexp
	words   int // words is how many of the first groups are names or versions.
}

// newLineForm compiles a regular expression in which NAME and VERSION stand for those of a package.
func newLineForm(pattern string, words int) lineForm {
	pattern = strings.NewReplacer("NAME", namePattern, "VERSION", versionPattern).Replace(pattern)
	return lineForm{regexp.MustCompile(strings.ReplaceAll(pattern, "{0,199}", "*")), words}
}

// match returns the line and its groups, or nil if the line has another form.
func (f lineForm) match(line string) []string {
	groups := f.pattern.FindStringSubmatch(line)
	if groups == nil {
		return nil
	}

	for _, word := range groups[1 : 1+f.words] {
		if len(word) > maxWord {
			return nil
		}
	}
	return groups
}
