package apt

import (
	"path"
	"slices"
	"strings"
)

// anyMachine is the architecture of packages that run everywhere. apt counts them among those of the node's own architecture.
const anyMachine = "all"

// NameOf returns the name under which the reading lists a package that a person has typed. On amd64, libc6:amd64 is libc6.
func (r Output) NameOf(typed string) string {
	bare, architecture, _ := strings.Cut(typed, ":")
	if architecture == r.Architecture || architecture == anyMachine {
		return bare
	}
	return typed
}

// Has reports whether a package that a person has typed is installed. The reading must have been asked for that package.
func (r Output) Has(typed string) bool {
	_, installed := r.Installed[r.NameOf(typed)]
	return installed
}

// Excludes reports whether a pattern of os.exclude matches a package of the node. It has the rules of `matches` in updates.sh.
func (r Output) Excludes(patterns []string, name string) bool {
	bare, _, foreign := strings.Cut(name, ":")
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		if matches(pattern, name) || matches(pattern, bare) {
			return true
		}
		ofName, ofArchitecture, qualified := strings.Cut(pattern, ":")
		own := matches(ofArchitecture, r.Architecture) || ofArchitecture == anyMachine
		return qualified && !foreign && own && matches(ofName, name)
	})
}

func matches(pattern, text string) bool {
	matched, _ := path.Match(pattern, text) // The config has refused malformed patterns.
	return matched
}
