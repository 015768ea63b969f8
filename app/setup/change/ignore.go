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

// ignore adds entries to backup.ignore, and takes their data out of the sources.
func (e *editor) ignore() error {
	for _, entry := range e.Exports {
		if err := e.ignoreEntry(entry); err != nil {
			return err
		}
	}

	for _, entry := range e.Ignore.Adds {
		host, _ := coverage.SplitEntry(entry)
		if host != "" && !slices.ContainsFunc(e.backedUp(), func(cl config.Cluster) bool { return slices.Contains(cl.HostNames(), host) }) {
			return fmt.Errorf("%q is about %s, which is no plain host with backups", entry, host)
		}

		if !e.mayMatch(entry) {
			var found []string
			for _, cl := range e.backedUp() {
				for _, f := range e.finds(cl, nil, func(string) bool { return true }).Finds {
					found = append(found, f.String())
				}
			}
			return fmt.Errorf("%q isn't among the data that setup has found: %s", entry, prose.ListOrNone(found))
		}

		if err := e.ignoreEntry(entry); err != nil {
			return err
		}
	}

	return nil
}

func (e *editor) ignoreEntry(entry string) error {
	host, pattern := coverage.SplitEntry(entry)
	for _, cl := range e.backedUp() {
		if host != "" && !slices.Contains(cl.HostNames(), host) {
			continue
		}
		if !slices.Contains(cl.Backup.Ignore, entry) {
			e.doc.Append(e.ownList(cl, "backup", "ignore"), yamledit.Scalar(entry))
		}

		isContainer := slices.ContainsFunc(cl.Backup.Sources, func(s config.Source) bool { return s.Container == pattern })
		e.reviseSources(cl, host, func(s source.Source) (source.Source, bool) {
			if s.Kind == source.Compose {
				return e.withoutInStacks(s, hostsOf(cl, s), host, pattern)
			}
			if isContainer {
				return s, s.Container != pattern
			}
			return withoutData(s, pattern, e.mayBeDatabase(cl, s, pattern))
		})
	}

	return e.reload()
}

// withoutInStacks is withoutData for a source of stacks on some hosts. only is the host that the pattern is for, or "".
func (e *editor) withoutInStacks(s source.Source, hosts []string, only, pattern string) (_ source.Source, isLeft bool) {
	if len(s.Names) > 0 && source.IsStackPattern(pattern) {
		s.Names = slices.DeleteFunc(slices.Clone(s.Names), func(name string) bool { return matches(pattern, source.StackName(name)) })
		return s, len(s.Names) > 0
	}

	for _, host := range slices.DeleteFunc(hosts, func(host string) bool { return only != "" && host != only }) {
		s.Exclude = prose.Unique(slices.Concat(s.Exclude, coverage.ExcludedFromStacks(e.dataOf(host), pattern)))
		_, named := coverage.Compare(host, e.dataOf(host), coverage.Terms{Ignore: []string{pattern}})
		for _, item := range named {
			if s.HasStack(item.Stack) && (item.Path == "" || item.Target != "") {
				e.Notes = prose.Unique(append(e.Notes, item.Name()+" keeps its backup, because it belongs to the "+source.StackName(item.Stack)+"."))
			}
		}
	}

	return s, true
}

// mayMatch is false for an entry that is certainly a mistake: setup has looked at all hosts that it applies to, and it names nothing there.
func (e *editor) mayMatch(entry string) bool {
	host, pattern := coverage.SplitEntry(entry)
	for _, cl := range e.backedUp() {
		for _, h := range cl.Hosts {
			if host != "" && host != h.Name {
				continue
			}
			s, isRequested := e.requestedServer(cl, h)
			_, leftOut := coverage.Compare(h.Name, s.Data, coverage.Terms{Ignore: []string{pattern}})
			isBelow := func(i coverage.Item) bool { return i.Path != "" && source.IsWithin(pattern, i.Path) }
			if !isRequested || !e.isNew(h.Name) || len(leftOut) > 0 || slices.ContainsFunc(s.Data.Items, isBelow) {
				return true
			}
		}
	}

	return false
}

// mayBeDatabase is false if setup has seen that no host of a source has a database that a pattern names.
func (e *editor) mayBeDatabase(cl config.Cluster, s source.Source, pattern string) bool {
	return slices.ContainsFunc(hostsOf(cl, s), func(host string) bool {
		seen, isRequested := e.servers[host]
		return !isRequested || slices.ContainsFunc(seen.Data.Items, func(i coverage.Item) bool {
			return i.Container == s.Container && s.Kind.StandsFor(source.Kind(i.Product)) && matches(pattern, i.Database)
		})
	})
}

func matches(pattern, name string) bool {
	fits, _ := path.Match(pattern, name) // A malformed pattern can still be the name itself.
	return fits || pattern == name
}

// withoutData returns a source without the data that a pattern of backup.ignore names. isLeft is false if it has nothing else.
func withoutData(s source.Source, pattern string, mayBeDatabase bool) (_ source.Source, isLeft bool) {
	product := source.Kind(strings.ToLower(pattern))
	isNamed := func(name string) bool { return matches(pattern, name) }
	if s.Kind == source.Paths {
		isNamed = func(name string) bool {
			return matches(pattern, name) || path.IsAbs(pattern) && source.IsWithin(name, pattern) ||
				strings.HasSuffix(name, "/volumes/"+pattern+"/_data")
		}
	}

	switch {
	case s.Kind.HasServers() && product.HasServers():
		return s, !product.StandsFor(s.Kind)
	case hasBelow(s, pattern) && s.ExcludedBy(pattern) == "", len(s.Names) == 0 && mayBeDatabase && !strings.Contains(pattern, "/"):
		s.Exclude = prose.Unique(append(slices.Clone(s.Exclude), pattern))
	case slices.ContainsFunc(s.Names, isNamed):
		s.Names = slices.DeleteFunc(slices.Clone(s.Names), isNamed)
		return s, len(s.Names) > 0
	}

	return s, true
}

// reviseSources changes the sources of one host, or with host "" those of all. Other hosts keep a shared source as it is.
func (e *editor) reviseSources(cl config.Cluster, host string, revise func(source.Source) (_ source.Source, isLeft bool)) {
	for k, old := range slices.Backward(configured.Sources(cl)) {
		on := hostsOf(cl, old)
		s, isLeft := revise(old)
		if isLeft && coverage.Line(s) == coverage.Line(old) || host != "" && !slices.Contains(on, host) {
			continue
		}

		list := e.sourceList(cl)
		switch {
		case host != "" && len(on) > 1:
			if !slices.Contains(old.On, host) {
				e.Notes = append(e.Notes, "The source "+coverage.Line(old)+" now lists its hosts. A host that you add by hand won't get it.")
			}
			e.doc.Set(list.To(k, "on"), yamledit.List(slices.DeleteFunc(on, func(other string) bool { return other == host })...))
			s.On = []string{host}
			if isLeft {
				e.doc.Append(list, coverage.Line(s))
			}
		case !isLeft:
			e.doc.Delete(list.To(k))
		case len(s.Names) < len(old.Names):
			e.deleteWhere(list.To(k, string(s.Kind)), func(name string) bool { return !slices.Contains(s.Names, path.Clean(name)) })
		default:
			e.deleteWhere(list.To(k, "exclude"), func(pattern string) bool { return !slices.Contains(s.Exclude, pattern) })
			e.include(list.To(k, "exclude"), s.Exclude...)
			e.deleteIfEmpty(list.To(k, "exclude"))
		}
	}
}

// clearIgnored empties backup.ignore, and removes the exclusions that stand for its entries.
func (e *editor) clearIgnored() error {
	if !e.Ignore.Clears {
		return nil
	}

	for _, cl := range e.backedUp() {
		e.reviseSources(cl, "", func(s source.Source) (source.Source, bool) {
			s.Exclude = slices.DeleteFunc(slices.Clone(s.Exclude), func(excluded string) bool {
				return slices.ContainsFunc(cl.Backup.Ignore, func(entry string) bool {
					_, pattern := coverage.SplitEntry(entry)
					return pattern == excluded || s.Kind == source.Compose && strings.HasSuffix(excluded, "/volumes/"+pattern+"/_data")
				})
			})
			return s, true
		})
		e.doc.Delete(e.pathOf(cl, "backup", "ignore"))
	}

	e.doc.Delete(at("defaults", "backup", "ignore"))
	return nil
}

// clearPaths removes the sources that --paths has added.
func (e *editor) clearPaths() error {
	if !e.Paths.Clears {
		return nil
	}

	for _, entry := range e.NamedPaths {
		host, name := coverage.SplitEntry(entry)
		for _, cl := range e.backedUp() {
			e.reviseSources(cl, host, func(s source.Source) (source.Source, bool) {
				return s, s.Kind != source.Paths || !slices.Equal(s.Names, []string{name})
			})
		}
		if err := e.reload(); err != nil {
			return err
		}
	}

	e.NamedPaths = nil
	return nil
}
