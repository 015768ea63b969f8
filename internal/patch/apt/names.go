package apt

import (
	"path"
	"strings"
)

// anyMachine is the architecture of packages that run everywhere. apt counts them among those of the node's own architecture.
const anyMachine = "all"

// NameOf returns the name under which the output lists a package that a person typed. On amd64, libc6:amd64 is libc6.
func (o Output) NameOf(typed string) string {
	bare, architecture, _ := strings.Cut(typed, ":")
	if architecture == o.Architecture || architecture == anyMachine {
		return bare
	}
	return typed
}

// Has reports whether a package that a person typed is installed. The command must have been asked for that package.
func (o Output) Has(typed string) bool {
	_, installed := o.Installed[o.NameOf(typed)]
	return installed
}

// Excludes reports whether a pattern of os.exclude matches a package of the node. It follows the rules of `matches` in updates.sh.
func (o Output) Excludes(patterns []string, name string) bool {
	bareName, _, isForeign := strings.Cut(name, ":")
	for _, pattern := range patterns {
		if matches(pattern, name) || matches(pattern, bareName) {
			return true
		}

		// The name of a package of the node's own architecture lacks that architecture, but a pattern may contain it.
		namePart, architecturePart, hasArchitecture := strings.Cut(pattern, ":")
		if isForeign || !hasArchitecture {
			continue
		}
		isOwnArchitecture := matches(architecturePart, o.Architecture) || architecturePart == anyMachine
		if isOwnArchitecture && matches(namePart, name) {
			return true
		}
	}
	return false
}

func matches(pattern, text string) bool {
	matched, _ := path.Match(pattern, text) // Malformed patterns were refused when the config was loaded.
	return matched
}
