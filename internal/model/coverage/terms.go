package coverage

import (
	"path"
	"slices"
	"strings"

	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// Terms is what the config says of the data on one host.
type Terms struct {
	Sources []source.Source
	// Ignore contains the patterns of backup.ignore that apply to the host.
	Ignore []string
	// Own contains alsbot's own directories of backups and copies.
	Own []string
}

// SplitEntry divides an entry of backup.ignore, which is HOST:PATTERN or PATTERN, into its host and its pattern. host may be "".
func SplitEntry(entry string) (host, pattern string) {
	host, pattern, hasColon := strings.Cut(entry, ":")
	if !hasColon || path.IsAbs(entry) {
		host, pattern = "", entry
	}
	if path.IsAbs(pattern) {
		pattern = path.Clean(pattern)
	}
	return host, pattern
}

// Patterns returns the patterns of those entries of backup.ignore that apply to a host.
func Patterns(entries []string, host string) (patterns []string) {
	for _, entry := range entries {
		entryHost, pattern := SplitEntry(entry)
		if entryHost == "" || entryHost == host {
			patterns = append(patterns, pattern)
		}
	}
	return patterns
}

// IgnoresAll reports whether backup.ignore contains "*" for the host, which then needs no survey.
func (t Terms) IgnoresAll() bool { return slices.Contains(t.Ignore, "*") }

// Paths returns the absolute paths and patterns that the config backs up or ignores on the host, and alsbot's own directories, each once.
// The search for data without a backup leaves them out when it judges the directories above them.
func (t Terms) Paths() []string {
	names := slices.Concat(t.Own, t.Ignore)
	for _, s := range t.Sources {
		names = append(names, s.Scope().Paths...)
	}

	isRelative := func(name string) bool { return !path.IsAbs(name) }
	return prose.Unique(slices.DeleteFunc(names, isRelative))
}

// matches reports whether a name equals a pattern, or matches it as in path.Match. An empty name never matches.
func matches(pattern, name string) bool {
	if name == "" {
		return false
	}
	isMatch, _ := path.Match(pattern, name) // A malformed pattern can still be the name itself.
	return isMatch || pattern == name
}

// withParents returns a path and the directories above it, the nearest first, and without "/".
func withParents(name string) (paths []string) {
	for ; len(name) > 1; name = path.Dir(name) {
		paths = append(paths, name)
	}
	return paths
}

// IgnoresPath reports whether backup.ignore names a path, or a directory above it.
func (t Terms) IgnoresPath(name string) bool {
	for _, pattern := range t.Ignore {
		if !path.IsAbs(pattern) {
			continue
		}
		for _, dir := range withParents(name) {
			if matches(pattern, dir) {
				return true
			}
		}
	}
	return false
}

// IgnoresServer reports whether backup.ignore names a database server: its product, its container, its stack or its data directory.
// The pattern "*" only switches the search for data off.
func (t Terms) IgnoresServer(server Item) bool {
	for _, pattern := range t.Ignore {
		if pattern != "*" && (comparison{}).ignores(pattern, server) {
			return true
		}
	}
	return false
}
