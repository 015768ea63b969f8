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

// Unsafe has the services whose restart could cut a host off, or end sessions, containers or virtual machines.
var Unsafe = Patterns(strings.Fields(nodescript.Text("baseline/unsafe_services.txt")))

// HasAll reports whether the patterns match everything.
func (all Patterns) HasAll() bool { return slices.Contains(all, "*") }

// HasUnit reports whether a pattern matches one of some units. A service needs no ".service", and the name of a template stands
// for its instances. Case doesn't matter.
func (all Patterns) HasUnit(units ...string) bool {
	for _, pattern := range all {
		pattern = strings.ToLower(pattern)
		instances := strings.TrimSuffix(Short(pattern), "@") + "@*" + serviceSuffix
		for _, unit := range units {
			if (Patterns{pattern, pattern + serviceSuffix, instances}).match(strings.ToLower(unit)) {
				return true
			}
		}
	}
	return false
}

// HasService reports whether a pattern matches a lasting service, a container or a site, or is the name of its whole part.
// The name of a site stands for that name with "www." too.
func (all Patterns) HasService(name string) bool {
	if bare := strings.TrimPrefix(name, "www."); IsSite(name) {
		return all.hasPart(PartSites) || all.ofSites().HasUnit(name, Plain(name), bare, Plain(bare))
	}
	if IsContainer(name) {
		return all.hasPart(PartContainers) || all.HasUnit(name, Plain(name))
	}
	return all.hasPart(PartServices) || all.HasUnit(name)
}

// hasUnit is HasUnit for a unit with its aliases, or a container.
func (all Patterns) hasUnit(u Unit) bool {
	return all.HasUnit(u.Names()...) || u.isContainer() && all.HasService(u.Name)
}

func (all Patterns) hasPart(p Part) bool { return slices.Contains(all, string(p)) }

func (all Patterns) hasPort(port int) bool { return all.match(strconv.Itoa(port)) }

// hasPath reports whether a pattern matches a path, or a directory above it.
func (all Patterns) hasPath(point string) bool {
	for ; len(point) > 1; point = path.Dir(point) {
		if all.match(point) {
			return true
		}
	}
	return all.HasAll()
}

func (all Patterns) match(name string) bool {
	return slices.ContainsFunc(all, func(pattern string) bool {
		// A backslash is an ordinary character in the name of a unit. A malformed pattern matches nothing.
		matches, _ := path.Match(strings.ReplaceAll(path.Clean(pattern), `\`, `\\`), name)
		return matches
	})
}
