package change

import (
	"path"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
	"alsbot/internal/text/prose"
)

// This file replaces the sources of single sites, volumes and containers by those that follow the server. It only removes the single
// ones. Their data is then a find, which gets its source as on a new host.

// merge notes the sources that could be merged, and merges them if that is wished.
func (e *editor) merge() error {
	if e.Old == nil || e.isCautious() {
		return nil
	}

	for _, known := range e.backedUp() {
		for _, h := range known.Hosts {
			seen, isRequested := e.requestedServer(known, h)
			if !isRequested || seen.Data.WhyIncomplete != "" {
				continue
			}
			cl, _ := e.Config.Cluster(known.Name)
			e.mergeOn(cl, h, seen.Data)
			if err := e.reload(); err != nil {
				return err
			}
		}
	}

	return nil
}

func (e *editor) mergeOn(cl config.Cluster, h config.Host, seen coverage.Survey) {
	terms := configured.Terms(e.Config, cl)[h.Name]
	isMerged := func(s source.Source) bool { return e.isSingle(s, seen) && !wouldBeLeftOut(s, seen, terms) }
	var merged, kept []string
	for _, s := range configured.Sources(cl) {
		if s.IsOn(h.Name, h.Roles) && isMerged(s) {
			e.Mergeable = append(e.Mergeable, s.Scope().Name()+" on "+h.Name)
			kept = append(kept, s.Exclude...)
			for _, name := range s.Scope().Paths {
				merged = append(merged, source.Literal(name))
			}
		}
	}

	if !e.Merges {
		return
	}

	// What was excluded for another source, or for a dump, is no longer left out on purpose.
	isSpent := func(pattern string) bool { return slices.Contains(merged, pattern) }
	e.kept[h.Name] = slices.DeleteFunc(kept, func(pattern string) bool { return isSpent(pattern) || slices.Contains(seen.Live, pattern) })
	e.reviseSources(cl, h.Name, func(s source.Source) (source.Source, bool) {
		if isMerged(s) {
			return s, false
		}
		if !s.Kind.HasServers() {
			s.Exclude = e.withKept(s, h.Name, slices.DeleteFunc(slices.Clone(s.Exclude), isSpent))
		}
		return s, true
	})
}

// wouldBeLeftOut reports whether some data of a single source would count as left out on purpose without that source.
func wouldBeLeftOut(single source.Source, seen coverage.Survey, t coverage.Terms) bool {
	_, before := coverage.Compare("", seen, t)
	var others []source.Source
	for _, s := range t.Sources {
		s.Exclude = slices.DeleteFunc(slices.Clone(s.Exclude), func(pattern string) bool {
			return single.Kind == source.Paths && pattern == source.Literal(single.Names[0])
		})
		if s.Scope().Name() != single.Scope().Name() {
			others = append(others, s)
		}
	}

	t.Sources = others
	_, after := coverage.Compare("", seen, t)
	_, ignored := coverage.Compare("", seen, coverage.Terms{Ignore: t.Ignore})
	ignored = slices.DeleteFunc(ignored, func(i coverage.Item) bool { return !slices.Contains(single.Names, i.Path) })
	return slices.ContainsFunc(append(after, ignored...), func(i coverage.Item) bool { return !slices.Contains(before, i) })
}

// isSingle reports whether a source has one thing that a root or a stack would have. A relative pattern would exclude more there.
func (e *editor) isSingle(s source.Source, seen coverage.Survey) bool {
	isOfStack := func(is func(coverage.Item) bool) bool {
		return slices.ContainsFunc(seen.Items, func(i coverage.Item) bool { return i.Stack != "" && is(i) })
	}
	if s.Container != "" {
		return len(s.Names)+len(s.Exclude) == 0 && isOfStack(func(i coverage.Item) bool { return i.Container == s.Container })
	}

	isRelative := func(pattern string) bool { return !path.IsAbs(pattern) }
	if s.Kind != source.Paths || len(s.Names) != 1 || s.Incremental || slices.ContainsFunc(s.Exclude, isRelative) {
		return false
	}

	name := s.Names[0]
	isNamed := slices.ContainsFunc(e.NamedPaths, func(entry string) bool { _, named := coverage.SplitEntry(entry); return named == name })
	root := seen.RootOf(name)

	// A root without data would get no source. Its host may have been rebuilt.
	isInRoot := root != "" && seen.Real(name) != seen.Real(root) && slices.ContainsFunc(seen.Items, func(i coverage.Item) bool {
		return i.Path != "" && i.Stack == "" && seen.RootOf(i.Path) == root
	})
	return !isNamed && (isInRoot || isOfStack(func(i coverage.Item) bool { return i.Path == name }))
}

// withKept adds to some exclusions of a source those that the sources merged into it had.
func (e *editor) withKept(s source.Source, host string, patterns []string) []string {
	for _, pattern := range e.kept[host] {
		isInStack := slices.ContainsFunc(e.servers[host].Data.Items, func(i coverage.Item) bool {
			return i.Stack != "" && i.Path != "" && strings.HasPrefix(pattern, source.Literal(i.Path)+"/")
		})
		if hasBelow(s, pattern) || s.Kind == source.Compose && isInStack {
			patterns = append(patterns, pattern)
		}
	}
	return prose.Unique(patterns)
}
