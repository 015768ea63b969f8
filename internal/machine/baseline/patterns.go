package baseline

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/nodescript"
)

// Patterns are names of units, containers, sites, ports, paths and tables, in which * and ? stand for any characters.
type Patterns []string

// Unsafe lists the services whose restart could cut a host off, or end sessions, containers or virtual machines.
var Unsafe = Patterns(strings.Fields(nodescript.Text("baseline/unsafe_services.txt")))

// HasAll reports whether the patterns match everything.
func (patterns Patterns) HasAll() bool { return slices.Contains(patterns, "*") }

// HasUnit reports whether a pattern matches any of the units. A pattern may leave out ".service", and the name of a template stands
// for its instances. Case doesn't matter.
func (patterns Patterns) HasUnit(units ...string) bool {
	for _, unit := range units {
		unit = strings.ToLower(unit)
		if slices.ContainsFunc(patterns, func(pattern string) bool { return matchesUnit(strings.ToLower(pattern), unit) }) {
			return true
		}
	}
	return false
}

// matchesUnit is HasUnit for one pattern and one unit, both in lower case.
func matchesUnit(pattern, unit string) bool {
	// The first letter settles nearly all cases, and each unit of each host is compared with dozens of patterns.
	beginsWithLetter := pattern != "" && pattern[0] >= 'a' && pattern[0] <= 'z'
	if beginsWithLetter && !strings.HasPrefix(unit, pattern[:1]) {
		return false
	}

	instances := strings.TrimSuffix(Short(pattern), "@") + "@*" + serviceSuffix
	return Patterns{pattern, pattern + serviceSuffix, instances}.match(unit)
}

// HasService reports whether a pattern matches a service, a container or a site, as roll.ignore may list them.
// The words "services", "containers" and "sites" match all of their kind. The name of a site stands for that name with "www." too.
func (patterns Patterns) HasService(name string) bool {
	if IsSite(name) {
		bare := strings.TrimPrefix(name, "www.")
		return patterns.hasPart(PartSites) || patterns.sitePatterns().HasUnit(name, Plain(name), bare, Plain(bare))
	}
	if IsContainer(name) {
		return patterns.hasPart(PartContainers) || patterns.HasUnit(name, Plain(name))
	}
	return patterns.hasPart(PartServices) || patterns.HasUnit(name)
}

// hasUnit reports whether a pattern matches a unit or one of its aliases. For a container, it accepts all that HasService accepts.
func (patterns Patterns) hasUnit(u Unit) bool {
	if patterns.HasUnit(u.Names()...) {
		return true
	}
	return u.isContainer() && patterns.HasService(u.Name)
}

func (patterns Patterns) hasPart(p Part) bool { return slices.Contains(patterns, string(p)) }

func (patterns Patterns) hasPort(port int) bool { return patterns.match(strconv.Itoa(port)) }

// hasPath reports whether a pattern matches a path, or a directory above it.
func (patterns Patterns) hasPath(file string) bool {
	for ; len(file) > 1; file = path.Dir(file) {
		if patterns.match(file) {
			return true
		}
	}
	return patterns.HasAll()
}

// match reports whether any pattern matches the whole name, by the rules of path.Match.
func (patterns Patterns) match(name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		// A backslash is an ordinary character in the name of a unit. A malformed pattern matches nothing.
		matches, _ := path.Match(strings.ReplaceAll(path.Clean(pattern), `\`, `\\`), name)
		return matches
	})
}
