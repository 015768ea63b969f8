package firstconfig

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/machine/coverage"
	"alsbot/internal/machine/source"
	"alsbot/internal/text/prose"
)

// This file chooses the sources of `alsbot setup`.

// needsDecision reports whether a source for an item would fail, or may be far too large.
func needsDecision(i coverage.Item) bool { return i.IsShare || i.IsStopped || i.IsLocked }

// namedSources returns the sources that no search has found: /etc, and the paths that the person has named.
func (a Answers) namedSources(g Group) (sources []source.Source) {
	for _, entry := range a.Paths {
		if host, path := coverage.SplitEntry(entry); host == "" || slices.Contains(g.Names(), host) {
			sources = append(sources, source.Source{Kind: source.Paths, Names: []string{path}, On: strings.Fields(host)})
		}
	}
	etc := source.Source{Kind: source.Paths, Names: []string{"/etc"}}
	if slices.ContainsFunc(g.Servers, func(s Server) bool { return s.IsOwn }) { // The key to all hosts doesn't belong among the copies.
		etc.Exclude = []string{Directory}
	}
	return append(sources, etc)
}

// Terms returns what needs no backup on a host.
func (a Answers) Terms(host string) coverage.Terms {
	return coverage.Terms{Own: []string{a.Copies}, Ignore: coverage.Patterns(a.Ignore, host)}
}

// Gone returns the data that has a source, and that the last look hasn't found.
func (a Answers) Gone(g Group) []coverage.Find {
	return slices.DeleteFunc(a.Proposed(g), func(f coverage.Find) bool {
		return !slices.ContainsFunc(g.Servers, func(s Server) bool { return slices.Contains(f.Hosts, s.Name) && slices.Contains(s.Gone, f.Item) })
	})
}

// Proposed returns the data of a group that gets a source.
func (a Answers) Proposed(g Group) []coverage.Find {
	return slices.DeleteFunc(a.finds(g, a.namedSources(g)).Finds, func(f coverage.Find) bool {
		return f.Source.Kind == "" || needsDecision(f.Item)
	})
}

// Left returns the data of a group that gets no source.
func (a Answers) Left(g Group) coverage.Cluster { return a.finds(g, a.Sources(g)) }

// Sources returns the value of backup.sources.
func (a Answers) Sources(g Group) (sources []source.Source) {
	index := map[string]int{}
	for _, f := range a.Proposed(g) {
		f.Source.On = nil
		line := coverage.Line(f.Source)
		if _, exists := index[line]; !exists {
			index[line] = len(sources)
			sources = append(sources, f.Source)
		}
		sources[index[line]].On = prose.Unique(append(sources[index[line]].On, f.Hosts...))
	}
	return append(sources, a.namedSources(g)...)
}

// IgnoreFormerCopies keeps an earlier directory of copies on one of the hosts from becoming a source.
func (a *Answers) IgnoreFormerCopies(from string) {
	hasOldCopies := func(s Server) bool {
		return s.IsOwn && slices.ContainsFunc(coverage.Roots, func(root string) bool { return source.IsWithin(from, root) })
	}
	if from != a.Copies && slices.ContainsFunc(a.Servers, hasOldCopies) {
		a.Ignore = prose.Unique(append(a.Ignore, from))
	}
}

// Scope returns a text that changes whenever an earlier backup or its copy no longer has all that the config wants.
func (a Answers) Scope() string {
	scope := a.Copies
	for _, g := range a.Groups() {
		scope += fmt.Sprint(g.Name, g.Names(), a.Sources(g))
	}
	return scope
}

func (a Answers) finds(g Group, sources []source.Source) coverage.Cluster {
	surveys := map[string]coverage.Survey{}
	terms := map[string]coverage.Terms{}
	for _, s := range g.Servers {
		t := a.Terms(s.Name)
		t.Sources = slices.DeleteFunc(slices.Clone(sources), func(one source.Source) bool { return !one.IsOn(s.Name, nil) })
		surveys[s.Name], terms[s.Name] = s.Data, t
	}
	return coverage.OfCluster(g.Names(), surveys, terms)
}
