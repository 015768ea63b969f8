package change

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"alsbot/app/setup/yamledit"
	"alsbot/internal/config"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
	"alsbot/internal/text/prose"
)

// This file leaves data out of the backups.

// addIgnored adds the entries of --ignore to backup.ignore, and takes their data out of backup.sources. It does the same for e.Exports,
// the directories in which a host stores alsbot's copies as a file server. It refuses an entry of --ignore that can't match anything.
func (e *editor) addIgnored() error {
	for _, entry := range e.Exports {
		if err := e.ignoreEntry(entry); err != nil {
			return err
		}
	}

	for _, entry := range e.Ignore.Adds {
		host, _ := coverage.SplitEntry(entry)
		if host != "" && !anyHasHost(e.backedUpClusters(), host) {
			return fmt.Errorf("%q is about %s, which is no plain host with backups", entry, host)
		}
		if !e.mayMatch(entry) {
			return fmt.Errorf("%q isn't among the data that setup has found: %s", entry, prose.ListOrNone(e.dataWithoutSource()))
		}

		if err := e.ignoreEntry(entry); err != nil {
			return err
		}
	}

	return nil
}

// dataWithoutSource names the data on the requested hosts that has no source yet.
func (e *editor) dataWithoutSource() (names []string) {
	for _, cl := range e.backedUpClusters() {
		for _, find := range e.coverageOf(cl, nil, everyHost).Finds {
			names = append(names, find.String())
		}
	}
	return names
}

// everyHost is the filter for hosts that accepts all of them.
func everyHost(string) bool { return true }

// ignoreEntry stops the backups of some data, such as "web1:/srv/cache", or "/srv/cache" for all hosts. It adds the entry to backup.ignore
// of each cluster that it applies to, and takes the matching data out of that cluster's backup.sources.
func (e *editor) ignoreEntry(entry string) error {
	host, pattern := coverage.SplitEntry(entry)
	for _, cl := range e.backedUpClusters() {
		if host != "" && !slices.Contains(cl.HostNames(), host) {
			continue
		}
		if !slices.Contains(cl.Backup.Ignore, entry) {
			e.doc.Append(e.ownList(cl, "backup", "ignore"), yamledit.Scalar(entry))
		}

		isContainer := slices.ContainsFunc(cl.Backup.Sources, func(s config.Source) bool { return s.Container == pattern })
		// The callback returns what remains of an entry of backup.sources, and false if nothing remains.
		e.reviseSources(cl, host, func(s source.Source) (source.Source, bool) {
			if s.Kind == source.Compose {
				return e.withoutDataInStacks(s, hostsOf(cl, s), host, pattern)
			}
			if isContainer {
				return s, s.Container != pattern
			}
			return withoutData(s, pattern, e.mayBeDatabase(cl, s, pattern))
		})
	}

	return e.reload()
}

// withoutDataInStacks takes the data that a pattern of backup.ignore names out of s, an entry of backup.sources for Docker Compose stacks.
// isLeft is false if no stack is left in s. hosts are the hosts of s, and onlyHost is the host that the pattern is limited to, or "".
// It adds a note for matching data that can't be taken out of its stack.
func (e *editor) withoutDataInStacks(s source.Source, hosts []string, onlyHost, pattern string) (_ source.Source, isLeft bool) {
	// If s lists its stacks and the pattern is about whole stacks, those leave the list. Otherwise the data becomes an exclusion.
	if len(s.Names) > 0 && source.IsStackPattern(pattern) {
		s.Names = slices.DeleteFunc(slices.Clone(s.Names), func(name string) bool { return matches(pattern, source.StackName(name)) })
		return s, len(s.Names) > 0
	}

	for _, host := range hosts {
		if onlyHost != "" && host != onlyHost {
			continue
		}

		survey := e.dataOf(host)
		s.Exclude = prose.Unique(slices.Concat(s.Exclude, coverage.ExcludedFromStacks(survey, pattern)))

		// With only this pattern to ignore, Compare's second result is the data on the host that the pattern matches.
		_, matching := coverage.Compare(host, survey, coverage.Terms{Ignore: []string{pattern}})
		for _, item := range matching {
			canBeExcluded := item.Path != "" && item.Target == "" // A database has no path, and an anonymous volume has a Target.
			if s.HasStack(item.Stack) && !canBeExcluded {
				e.Notes = prose.Unique(append(e.Notes, item.Name()+" keeps its backup, because it belongs to the "+source.StackName(item.Stack)+"."))
			}
		}
	}

	return s, true
}

// mayMatch reports whether an entry of --ignore may match some data, so that setup can refuse a typing mistake. It is only false if the
// mistake is certain: all hosts that the entry applies to are new and were just inspected, and the entry matches nothing on them.
func (e *editor) mayMatch(entry string) bool {
	host, pattern := coverage.SplitEntry(entry)
	for _, cl := range e.backedUpClusters() {
		for _, h := range cl.Hosts {
			if host != "" && host != h.Name {
				continue
			}

			server, isRequested := e.requestedServer(cl, h)
			if !isRequested || !e.isNew(h.Name) {
				return true
			}

			// With only this pattern to ignore, Compare's second result is the data on the host that the pattern matches.
			_, matching := coverage.Compare(h.Name, server.Data, coverage.Terms{Ignore: []string{pattern}})
			isInsideItem := slices.ContainsFunc(server.Data.Items, func(item coverage.Item) bool {
				return item.Path != "" && source.IsWithin(pattern, item.Path)
			})
			if len(matching) > 0 || isInsideItem {
				return true
			}
		}
	}

	return false
}

// mayBeDatabase reports whether a pattern of backup.ignore may name one of the databases that s, an entry of backup.sources, backs up.
// It is only false if setup has just inspected all hosts of s, and none has such a database.
func (e *editor) mayBeDatabase(cl config.Cluster, s source.Source, pattern string) bool {
	for _, host := range hostsOf(cl, s) {
		server, isRequested := e.servers[host]
		// Setup hasn't inspected this host, so it may have any database.
		if !isRequested {
			return true
		}

		for _, item := range server.Data.Items {
			isOfSource := item.Container == s.Container && s.Kind.StandsFor(source.Kind(item.Product))
			if isOfSource && matches(pattern, item.Database) {
				return true
			}
		}
	}
	return false
}

// matches reports whether a name fits a shell pattern, or equals it.
func matches(pattern, name string) bool {
	fits, _ := path.Match(pattern, name) // A malformed pattern can still be the name itself.
	return fits || pattern == name
}

// matchesPath reports whether a pattern of backup.ignore names a path: as a shell pattern, as a directory that contains the path, or as the
// name of the Docker volume at the path.
func matchesPath(pattern, name string) bool {
	isInside := path.IsAbs(pattern) && source.IsWithin(name, pattern)
	return matches(pattern, name) || isInside || isVolumePath(name, pattern)
}

// isVolumePath reports whether dir is where Docker keeps the data of a volume.
func isVolumePath(dir, volume string) bool {
	return strings.HasSuffix(dir, "/volumes/"+volume+"/_data")
}

// withoutData returns s, an entry of backup.sources, without the data that a pattern of backup.ignore names. isLeft is false if s backs up
// nothing else. mayBeDatabase says whether the pattern may name one of the databases of s.
func withoutData(s source.Source, pattern string, mayBeDatabase bool) (_ source.Source, isLeft bool) {
	// The pattern may name a whole database product, such as "postgresql". HasServers is true for such products.
	if product := source.Kind(strings.ToLower(pattern)); s.Kind.HasServers() && product.HasServers() {
		return s, !product.StandsFor(s.Kind)
	}

	// A subdirectory, or one database of an entry for all databases (one without Names), becomes an exclusion.
	isInsideDirectory := containsPath(s, pattern) && s.ExcludedBy(pattern) == ""
	isOneOfAllDatabases := len(s.Names) == 0 && mayBeDatabase && !strings.Contains(pattern, "/")
	if isInsideDirectory || isOneOfAllDatabases {
		s.Exclude = prose.Unique(append(slices.Clone(s.Exclude), pattern))
		return s, true
	}

	// Data that the source lists by name is taken off that list.
	isNamed := func(name string) bool {
		if s.Kind == source.Paths {
			return matchesPath(pattern, name)
		}
		return matches(pattern, name)
	}
	if !slices.ContainsFunc(s.Names, isNamed) {
		return s, true
	}

	s.Names = slices.DeleteFunc(slices.Clone(s.Names), isNamed)
	return s, len(s.Names) > 0
}

// reviseSources calls revise for each entry in a cluster's backup.sources, and writes the result into the config. revise returns the
// changed entry, and false to delete it. It may remove paths or databases from the entry's Names, or change its exclusions.
//
// If host isn't "", the change is only for that host, and other hosts keep a shared entry as it is.
func (e *editor) reviseSources(cl config.Cluster, host string, revise func(source.Source) (_ source.Source, isLeft bool)) {
	for i, old := range slices.Backward(configured.Sources(cl)) { // A deletion only shifts the sources that are done.
		hosts := hostsOf(cl, old)
		revised, isLeft := revise(old)
		isUnchanged := isLeft && coverage.Line(revised) == coverage.Line(old)
		isForOtherHosts := host != "" && !slices.Contains(hosts, host)
		if isUnchanged || isForOtherHosts {
			continue
		}

		list := e.sourceList(cl)
		switch {
		case host != "" && len(hosts) > 1: // The host leaves the shared source, and gets a source of its own.
			if !slices.Contains(old.On, host) {
				e.Notes = append(e.Notes, "The source "+coverage.Line(old)+" now lists its hosts. A host that you add by hand won't get it.")
			}
			otherHosts := slices.DeleteFunc(hosts, func(other string) bool { return other == host })
			e.doc.Set(list.To(i, "on"), yamledit.List(otherHosts...))
			if isLeft {
				revised.On = []string{host}
				e.doc.Append(list, coverage.Line(revised))
			}
		case !isLeft:
			e.doc.Delete(list.To(i))
		case len(revised.Names) < len(old.Names):
			e.deleteWhere(list.To(i, string(revised.Kind)), func(name string) bool { return !slices.Contains(revised.Names, path.Clean(name)) })
		default:
			exclusions := list.To(i, "exclude")
			e.deleteWhere(exclusions, func(pattern string) bool { return !slices.Contains(revised.Exclude, pattern) })
			e.addMissing(exclusions, revised.Exclude...)
			e.deleteIfEmpty(exclusions)
		}
	}
}

// clearIgnored applies `--ignore none`, so that ignored data gets backups again. It empties backup.ignore, and removes those `exclude`
// patterns of backup.sources that leave out the same data.
func (e *editor) clearIgnored() error {
	if !e.Ignore.Clears {
		return nil
	}

	for _, cl := range e.backedUpClusters() {
		e.reviseSources(cl, "", func(s source.Source) (source.Source, bool) {
			isForIgnored := func(exclusion string) bool { return standsForEntry(s, exclusion, cl.Backup.Ignore) }
			s.Exclude = slices.DeleteFunc(slices.Clone(s.Exclude), isForIgnored)
			return s, true
		})
		e.doc.Delete(e.pathOf(cl, "backup", "ignore"))
	}

	e.doc.Delete(at("defaults", "backup", "ignore"))
	return nil
}

// standsForEntry reports whether an exclusion of a source leaves out the data that one of the entries of backup.ignore names.
func standsForEntry(s source.Source, exclusion string, entries []string) bool {
	for _, entry := range entries {
		_, pattern := coverage.SplitEntry(entry)
		isVolumeOfStack := s.Kind == source.Compose && isVolumePath(exclusion, pattern)
		if exclusion == pattern || isVolumeOfStack {
			return true
		}
	}
	return false
}

// clearPaths applies `--paths none`: it removes the entries of backup.sources that --paths added in earlier runs of setup.
// NamedPaths remembers those arguments, such as "web1:/opt/shop".
func (e *editor) clearPaths() error {
	if !e.Paths.Clears {
		return nil
	}

	for _, entry := range e.NamedPaths {
		host, name := coverage.SplitEntry(entry)
		for _, cl := range e.backedUpClusters() {
			e.reviseSources(cl, host, func(s source.Source) (source.Source, bool) {
				isFromEntry := s.Kind == source.Paths && slices.Equal(s.Names, []string{name})
				// The result false deletes the entry.
				return s, !isFromEntry
			})
		}
		if err := e.reload(); err != nil {
			return err
		}
	}

	e.NamedPaths = nil
	return nil
}
