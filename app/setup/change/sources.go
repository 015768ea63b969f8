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
	"alsbot/jobs/reach"
)

// This file gives the data of plain hosts its sources.

// backedUp returns the clusters of plain hosts that have sources, or get their first ones.
func (e *editor) backedUp() []config.Cluster {
	return slices.DeleteFunc(e.plainClusters(false), func(cl config.Cluster) bool {
		isNamed := slices.ContainsFunc(cl.Hosts, func(h config.Host) bool { _, isRequested := e.requestedServer(cl, h); return isRequested })
		return !configured.HaveSources(cl) && !slices.Contains(e.addedClusters, cl.Name) && (!isNamed || e.isCautious())
	})
}

// requestedServer returns the server of this call that a host stands for.
func (e *editor) requestedServer(cl config.Cluster, h config.Host) (s Server, isRequested bool) {
	s, isRequested = e.servers[h.Name]
	return s, isRequested && s.ID() == idOf(cl, h)
}

// dataOf returns what this call has seen of a host's data. That is nothing if it hasn't looked.
func (e *editor) dataOf(host string) coverage.Survey {
	if s, isRequested := e.servers[host]; isRequested {
		return s.Data
	}
	return e.Seen[host]
}

// ownHosts returns the names that a cluster has for the alsbot host.
func (e *editor) ownHosts(cl config.Cluster) []string {
	return slices.DeleteFunc(cl.HostNames(), func(name string) bool {
		if s, isRequested := e.servers[name]; isRequested {
			return !s.IsOwn
		}
		t, err := reach.Target(cl, nil, name)
		return err != nil || !e.present.IsOwn(t)
	})
}

func hostsOf(cl config.Cluster, s source.Source) (names []string) {
	for _, h := range cl.Hosts {
		if s.IsOn(h.Name, h.Roles) {
			names = append(names, h.Name)
		}
	}
	return names
}

func (e *editor) sourceList(cl config.Cluster) yamledit.Path {
	return e.ownList(cl, "backup", "sources")
}

func (e *editor) addSources() error {
	for _, step := range []func() error{e.clearPaths, e.clearIgnored, e.addIgnored, e.mergeSources, e.addFinds, e.useRestic, e.fitDisks,
		e.excludeCopies, e.findTrees} {
		if err := step(); err != nil {
			return err
		}
		if err := e.reload(); err != nil {
			return err
		}
	}
	return nil
}

// addFinds adds a source for the data that the look has found, for each path of --paths, and for /etc in a cluster without sources.
func (e *editor) addFinds() error {
	for _, entry := range e.Paths.Adds {
		host, name := coverage.SplitEntry(entry)
		hasHost := slices.ContainsFunc(e.backedUp(), func(cl config.Cluster) bool { return host == "" || slices.Contains(cl.HostNames(), host) })
		if !hasHost || !path.IsAbs(name) {
			return fmt.Errorf("%q is no path on a plain host with backups. Write one such as /home or web1:/opt/shop", entry)
		}
	}

	for _, cl := range e.backedUp() {
		named := e.namedSources(cl)
		var found []source.Source
		isAskedFor := func(host string) bool { return !e.isCautious() || e.isNew(host) || e.Ignore.Clears || e.Staging.Clears }
		for _, f := range e.finds(cl, named, isAskedFor).Finds {
			if f.NeedsNoDecision() {
				f.Source.On = f.Hosts
				for _, host := range f.Hosts {
					f.Source.Exclude = e.withKeptExclusions(f.Source, host, f.Source.Exclude)
				}
				found = append(found, f.Source)
				e.Proposed = append(e.Proposed, f.String())
			}
		}

		e.writeSources(cl, append(found, named...))
	}

	return nil
}

// namedSources returns the new sources of a cluster that no look has found.
func (e *editor) namedSources(cl config.Cluster) (sources []source.Source) {
	for _, entry := range e.Paths.Adds {
		host, name := coverage.SplitEntry(entry)
		s := source.Source{Kind: source.Paths, Names: []string{name}, On: strings.Fields(host)}
		wanted := hostsOf(cl, s)
		lacking := withoutPath(cl, wanted, name)
		if len(lacking) < len(wanted) {
			s.On = lacking
		}

		for _, one := range lacking { // An archive of a server's files would be torn, and a restore would bring them back.
			s.Exclude = prose.Unique(append(s.Exclude, e.dataOf(one).Below(name, e.dataOf(one).Live)...))
		}

		if len(lacking) > 0 {
			sources = append(sources, s)
			e.NamedPaths = prose.Unique(append(slices.Clone(e.NamedPaths), entry))
		}
	}

	etc := source.Source{Kind: source.Paths, Names: []string{"/etc"}}
	if !configured.HaveSources(cl) {
		return append(sources, etc)
	}

	// If the source for /etc lists its hosts, a new host has to be added.
	if lacking := withoutPath(cl, cl.HostNames(), "/etc"); len(lacking) < len(cl.Hosts) {
		etc.On = slices.DeleteFunc(lacking, func(host string) bool {
			_, isRequested := e.servers[host]
			return !isRequested || !e.isNew(host) || slices.Contains(cl.Backup.Ignore, host+":/etc")
		})
	}

	if len(etc.On) > 0 {
		sources = append(sources, etc)
	}
	return sources
}

// withoutPath returns those of some hosts on which no source names a path.
func withoutPath(cl config.Cluster, hosts []string, name string) []string {
	hasPath := map[string]bool{}
	for _, s := range configured.Sources(cl) {
		if s.Kind == source.Paths && slices.Contains(s.Names, name) {
			for _, host := range hostsOf(cl, s) {
				hasPath[host] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return hasPath[host] })
}

// finds compares the data of some wished hosts with the config, to which some sources are about to be added.
func (e *editor) finds(cl config.Cluster, added []source.Source, counts func(host string) bool) coverage.Cluster {
	surveys := map[string]coverage.Survey{}
	terms := configured.Terms(e.Config, cl)
	var names []string
	for _, h := range cl.Hosts {
		if s, isRequested := e.requestedServer(cl, h); isRequested && counts(h.Name) {
			t := terms[h.Name]
			t.Sources = append(t.Sources, slices.DeleteFunc(slices.Clone(added), func(s source.Source) bool { return !s.IsOn(h.Name, h.Roles) })...)
			terms[h.Name] = t
			surveys[h.Name] = s.Data
			names = append(names, h.Name)
		}
	}

	return coverage.OfCluster(names, surveys, terms)
}

// writeSources adds sources. Those that differ only in their hosts share a line.
func (e *editor) writeSources(cl config.Cluster, sources []source.Source) {
	lineOf := func(s source.Source) string {
		s.On = nil
		return coverage.Line(s)
	}

	all := configured.Sources(cl)
	for _, s := range sources {
		k := slices.IndexFunc(all, func(had source.Source) bool { return lineOf(had) == lineOf(s) && len(had.On) > 0 && len(s.On) > 0 })
		switch {
		case k < 0:
			all = append(all, s)
		case k < len(cl.Backup.Sources):
			e.doc.Append(e.sourceList(cl).To(k, "on"), yamledit.Scalars(s.On...)...)
		default:
			all[k].On = prose.Unique(slices.Concat(all[k].On, s.On))
		}
	}

	var lines []string
	for _, s := range all[len(cl.Backup.Sources):] {
		lines = append(lines, coverage.Line(s))
	}

	if len(lines) > 0 {
		e.doc.Append(e.sourceList(cl), lines...)
	}
}

// excludeCopies keeps the copies out of the backups of the alsbot host.
func (e *editor) excludeCopies() error {
	for _, cl := range e.backedUp() {
		own := e.ownHosts(cl)
		for k, s := range configured.Sources(cl) {
			isDue := func(host string) bool {
				return slices.Contains(own, host) && (e.Copies != "" || !e.hadPaths(cl.Name, host, s.Names))
			}
			if !slices.ContainsFunc(hostsOf(cl, s), isDue) {
				continue
			}

			for _, dir := range cl.Backup.Fetch {
				if hasBelow(s, dir) && s.ExcludedBy(dir) == "" {
					e.addMissing(e.sourceList(cl).To(k, "exclude"), dir)
					e.Notes = prose.Unique(append(e.Notes, dir+" stays out of the backups, because it has alsbot's copies."))
				}
			}
		}
	}

	return nil
}

// hadPaths reports whether a host had a source with some paths before this call.
func (e *editor) hadPaths(cluster, host string, paths []string) bool {
	if e.Old == nil {
		return false
	}
	cl, _ := e.Old.Cluster(cluster)
	h, isListed := cl.Host(host)
	return isListed && slices.ContainsFunc(configured.Sources(cl), func(s source.Source) bool {
		return slices.Equal(s.Names, paths) && s.IsOn(h.Name, h.Roles)
	})
}

// hasBelow reports whether a path is inside one of the directories of a source.
func hasBelow(s source.Source, name string) bool {
	return s.Kind == source.Paths && slices.ContainsFunc(s.Names, func(dir string) bool { return dir != name && source.IsWithin(name, dir) })
}

// noteLeft names the data of the wished hosts that has no source in the end.
func (e *editor) noteLeft() {
	for _, cl := range e.backedUp() {
		left := e.finds(cl, nil, func(string) bool { return true })
		for _, f := range left.Finds {
			fix := f.Fix()
			if f.NeedsNoDecision() {
				fix = "With --yes, setup adds no source for a known host to an edited config. To add it:\n  alsbot setup " + f.Hosts[0]
			}
			e.Left = append(e.Left, f.String()+". "+fix)
		}
		e.Left = append(e.Left, left.UnsearchedSentences()...)
	}
}
