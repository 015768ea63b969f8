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

// This file replaces the sources for single sites, volumes and containers by sources for a whole directory or stack, which also cover what
// is added there later. It only removes the single sources. addMissingSources then gives their data a source, as on a new host.

// mergeSources finds the entries of backup.sources, such as /var/www/shop, that one entry for a whole directory or Compose stack could
// replace. It lists them in Result.Mergeable. With Options.Merges, it also removes them, and a later step adds the larger entries.
// It only handles hosts that setup has just inspected, and on which the search for data was complete.
func (e *editor) mergeSources() error {
	// A first config has nothing to merge. With --yes, a config that somebody edited by hand is left alone.
	if e.Old == nil || e.isCautious() {
		return nil
	}

	for _, known := range e.backedUpClusters() {
		for _, h := range known.Hosts {
			server, isRequested := e.requestedServer(known, h)
			if !isRequested || server.Data.WhyIncomplete != "" {
				continue
			}

			cl, _ := e.Config.Cluster(known.Name) // The merge on the previous host may have changed the cluster.
			e.mergeSourcesOfHost(cl, h, server.Data)
			if err := e.reload(); err != nil {
				return err
			}
		}
	}

	return nil
}

// mergeSourcesOfHost lists in e.Mergeable a host's entries of backup.sources, such as /var/www/shop, that an entry for a whole directory or
// Compose stack could replace. With Options.Merges, it removes them, and keeps their exclusions for the entries that take their place.
// survey is the data that setup found on the host.
func (e *editor) mergeSourcesOfHost(cl config.Cluster, h config.Host, survey coverage.Survey) {
	terms := configured.Terms(e.Config, cl)[h.Name]
	isMerged := func(s source.Source) bool { return e.isMergeable(s, survey) && !wouldBeLeftOut(s, survey, terms) }
	var mergedPaths, exclusions []string
	for _, s := range configured.Sources(cl) {
		if s.IsOn(h.Name, h.Roles) && isMerged(s) {
			e.Mergeable = append(e.Mergeable, s.Scope().Name()+" on "+h.Name)
			exclusions = append(exclusions, s.Exclude...)
			for _, name := range s.Scope().Paths {
				mergedPaths = append(mergedPaths, source.Literal(name))
			}
		}
	}

	if !e.Merges {
		return
	}

	// Some paths were only excluded because a merged source or a database dump contains them. Such exclusions aren't kept.
	isMergedPath := func(pattern string) bool { return slices.Contains(mergedPaths, pattern) }
	e.keptExclusions[h.Name] = slices.DeleteFunc(exclusions, func(pattern string) bool {
		return isMergedPath(pattern) || slices.Contains(survey.Live, pattern)
	})

	e.reviseSources(cl, h.Name, func(s source.Source) (source.Source, bool) {
		if isMerged(s) {
			// The result false deletes the entry.
			return s, false
		}
		// An entry for files, unlike one for databases, no longer needs to exclude the paths of the removed entries.
		if !s.Kind.HasServers() {
			remaining := slices.DeleteFunc(slices.Clone(s.Exclude), isMergedPath)
			s.Exclude = e.withKeptExclusions(s, h.Name, remaining)
		}
		return s, true
	})
}

// wouldBeLeftOut reports whether data would lose its backup if setup replaced single, an entry of backup.sources such as /var/www/shop,
// by an entry for the whole directory. That happens if the data then counts as left out on purpose, as through backup.ignore.
// survey is the data on the host, and terms is what the config backs up and ignores there.
func wouldBeLeftOut(single source.Source, survey coverage.Survey, terms coverage.Terms) bool {
	_, leftOutBefore := coverage.Compare("", survey, terms)

	// The merge removes the source, and the other sources' exclusions of its path.
	isPathOfSingle := func(pattern string) bool {
		return single.Kind == source.Paths && pattern == source.Literal(single.Names[0])
	}
	var others []source.Source
	for _, s := range terms.Sources {
		s.Exclude = slices.DeleteFunc(slices.Clone(s.Exclude), isPathOfSingle)
		if s.Scope().Name() != single.Scope().Name() {
			others = append(others, s)
		}
	}
	terms.Sources = others
	_, leftOutAfter := coverage.Compare("", survey, terms)

	// The source's own path counts too, if backup.ignore matches it.
	_, ignored := coverage.Compare("", survey, coverage.Terms{Ignore: terms.Ignore})
	for _, item := range ignored {
		if slices.Contains(single.Names, item.Path) {
			leftOutAfter = append(leftOutAfter, item)
		}
	}

	return slices.ContainsFunc(leftOutAfter, func(item coverage.Item) bool { return !slices.Contains(leftOutBefore, item) })
}

// isMergeable reports whether s, an entry of backup.sources, is for a single container or path that a larger entry would contain too.
// The larger entry is for a Compose stack, or for a directory such as /var/www. survey is the data that setup found on the host.
func (e *editor) isMergeable(s source.Source, survey coverage.Survey) bool {
	if s.Container != "" {
		takesWholeContainer := len(s.Names) == 0 && len(s.Exclude) == 0
		isInStack := slices.ContainsFunc(survey.Items, func(item coverage.Item) bool { return item.Stack != "" && item.Container == s.Container })
		return takesWholeContainer && isInStack
	}

	isSinglePath := s.Kind == source.Paths && len(s.Names) == 1
	// A relative pattern would exclude more in the larger source.
	hasRelativeExclusion := slices.ContainsFunc(s.Exclude, func(pattern string) bool { return !path.IsAbs(pattern) })
	if !isSinglePath || s.Incremental || hasRelativeExclusion {
		return false
	}

	name := s.Names[0]
	// A path that a person chose with --paths keeps its own entry.
	if e.isNamedPath(name) {
		return false
	}

	isInStack := slices.ContainsFunc(survey.Items, func(item coverage.Item) bool { return item.Stack != "" && item.Path == name })
	return isInStack || isBelowRootWithData(name, survey)
}

// isNamedPath reports whether a person added a path with --paths.
func (e *editor) isNamedPath(name string) bool {
	for _, entry := range e.NamedPaths {
		if _, named := coverage.SplitEntry(entry); named == name {
			return true
		}
	}
	return false
}

// isBelowRootWithData reports whether a path is below one of the directories that alsbot backs up whole, such as /var/www. The search of
// the host must also have found data there outside of Compose stacks. A directory without data, as on a rebuilt host, would get no backup.
func isBelowRootWithData(name string, survey coverage.Survey) bool {
	root := survey.RootOf(name)
	if root == "" || survey.Real(name) == survey.Real(root) {
		return false
	}

	return slices.ContainsFunc(survey.Items, func(item coverage.Item) bool {
		isPlainPath := item.Path != "" && item.Stack == ""
		return isPlainPath && survey.RootOf(item.Path) == root
	})
}

// withKeptExclusions returns patterns, the exclusions of the backup entry s, together with those that s inherits from removed entries.
// For example, if /var/www replaces the entry for /var/www/shop on a host, the exclusion /var/www/shop/cache moves to the new entry.
func (e *editor) withKeptExclusions(s source.Source, host string, patterns []string) []string {
	for _, pattern := range e.keptExclusions[host] {
		isInStack := s.Kind == source.Compose && isBelowStackPath(pattern, e.servers[host].Data)
		if isInStack || containsPath(s, pattern) {
			patterns = append(patterns, pattern)
		}
	}
	return prose.Unique(patterns)
}

// isBelowStackPath reports whether an exclusion lies inside a directory or a volume of one of a host's Compose stacks.
func isBelowStackPath(pattern string, survey coverage.Survey) bool {
	return slices.ContainsFunc(survey.Items, func(item coverage.Item) bool {
		isStackPath := item.Stack != "" && item.Path != ""
		return isStackPath && strings.HasPrefix(pattern, source.Literal(item.Path)+"/")
	})
}
