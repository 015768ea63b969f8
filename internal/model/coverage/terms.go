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
	// Ignore has the patterns of backup.ignore that apply to the host.
	Ignore []string
	// Own has the directories of backups and copies.
	Own []string
}

// SplitEntry divides an entry of backup.ignore into the host that it is limited to, if any, and its pattern.
func SplitEntry(entry string) (host, pattern string) {
	host, pattern, found := strings.Cut(entry, ":")
	if !found || path.IsAbs(entry) {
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
		if only, pattern := SplitEntry(entry); only == "" || only == host {
			patterns = append(patterns, pattern)
		}
	}
	return patterns
}

// IgnoresAll reports whether the host needs no survey.
func (t Terms) IgnoresAll() bool { return slices.Contains(t.Ignore, "*") }

// Paths returns the paths that the config names. A survey judges the directories above them without them.
func (t Terms) Paths() []string {
	all := slices.Concat(t.Own, t.Ignore)
	for _, s := range t.Sources {
		all = append(all, s.Scope().Paths...)
	}
	return prose.Unique(slices.DeleteFunc(all, func(name string) bool { return !path.IsAbs(name) }))
}

// matches reports whether a pattern is a name, or matches it.
func matches(pattern, name string) bool {
	fits, _ := path.Match(pattern, name) // A malformed pattern can still be the name itself.
	return name != "" && (fits || pattern == name)
}

// upwards returns an absolute path and the directories above it.
func upwards(name string) (all []string) {
	for ; len(name) > 1; name = path.Dir(name) {
		all = append(all, name)
	}
	return all
}

// IgnoresPath reports whether backup.ignore names a path, or a directory above it.
func (t Terms) IgnoresPath(name string) bool {
	return slices.ContainsFunc(t.Ignore, func(pattern string) bool {
		return path.IsAbs(pattern) && slices.ContainsFunc(upwards(name), func(above string) bool { return matches(pattern, above) })
	})
}

// IgnoresServer reports whether backup.ignore names a database server: its product, its container, its stack or its data directory.
// The pattern "*" only switches the search for data off.
func (t Terms) IgnoresServer(server Item) bool {
	return slices.ContainsFunc(t.Ignore, func(pattern string) bool { return pattern != "*" && comparison{}.ignores(pattern, server) })
}
