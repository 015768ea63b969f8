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

// backedUpClusters returns the production clusters of plain hosts that have entries in backup.sources, or get their first ones now.
// A cluster gets its first ones if it is new, or if setup has just inspected one of its hosts. With --yes, the second case doesn't apply to
// a config that somebody edited by hand.
func (e *editor) backedUpClusters() (clusters []config.Cluster) {
	for _, cl := range e.productionClusters() {
		isNew := slices.Contains(e.addedClusters, cl.Name)
		isRequested := e.hasRequestedHost(cl) && !e.isCautious()
		if configured.HaveSources(cl) || isNew || isRequested {
			clusters = append(clusters, cl)
		}
	}
	return clusters
}

// hasRequestedHost reports whether this call names one of a cluster's hosts.
func (e *editor) hasRequestedHost(cl config.Cluster) bool {
	for _, h := range cl.Hosts {
		if _, isRequested := e.requestedServer(cl, h); isRequested {
			return true
		}
	}
	return false
}

// requestedServer returns the server of this call that has the same name and the same machine as a host of the config.
func (e *editor) requestedServer(cl config.Cluster, h config.Host) (s Server, isRequested bool) {
	s, isRequested = e.servers[h.Name]
	return s, isRequested && s.ID() == idOf(cl, h)
}

// dataOf returns the data that this call found on a host. The survey is empty if the host wasn't inspected.
func (e *editor) dataOf(host string) coverage.Survey {
	if s, isRequested := e.servers[host]; isRequested {
		return s.Data
	}
	return e.Seen[host]
}

// ownHosts returns the names under which a cluster lists the machine that runs alsbot.
func (e *editor) ownHosts(cl config.Cluster) (names []string) {
	for _, name := range cl.HostNames() {
		if e.isOwnHost(cl, name) {
			names = append(names, name)
		}
	}
	return names
}

// isOwnHost reports whether a host of a cluster is the alsbot host. If this call inspected the host, that inspection decides.
func (e *editor) isOwnHost(cl config.Cluster, name string) bool {
	if server, isRequested := e.servers[name]; isRequested {
		return server.IsOwn
	}
	target, err := reach.Target(cl, nil, name)
	return err == nil && e.present.IsOwn(target)
}

// hostsOf returns the hosts of a cluster that a source applies to.
func hostsOf(cl config.Cluster, s source.Source) (names []string) {
	for _, h := range cl.Hosts {
		if s.IsOn(h.Name, h.Roles) {
			names = append(names, h.Name)
		}
	}
	return names
}

// sourceList returns the path of a cluster's own list of sources. An inherited list is first copied into the cluster.
func (e *editor) sourceList(cl config.Cluster) yamledit.Path {
	return e.ownList(cl, "backup", "sources")
}

// addSources makes all changes to the sources and to the other settings of backups.
func (e *editor) addSources() error {
	return e.runSteps(e.clearPaths, e.clearIgnored, e.addIgnored, e.mergeSources, e.addMissingSources, e.useRestic, e.fitDisks,
		e.excludeCopies, e.findTrees)
}

// addMissingSources adds entries to backup.sources: for the data that setup found on the inspected hosts, for each path of --paths, and
// for /etc.
func (e *editor) addMissingSources() error {
	if err := e.checkNamedPaths(); err != nil {
		return err
	}

	for _, cl := range e.backedUpClusters() {
		named := append(e.sourcesForNamedPaths(cl), e.sourcesForEtc(cl)...)
		found := e.sourcesForFoundData(cl, named)
		e.writeSources(cl, append(found, named...))
	}
	return nil
}

// checkNamedPaths returns an error if an entry of --paths isn't an absolute path, or applies to no host with backups.
func (e *editor) checkNamedPaths() error {
	for _, entry := range e.Paths.Adds {
		host, name := coverage.SplitEntry(entry)
		clusters := e.backedUpClusters()
		hasHost := len(clusters) > 0
		if host != "" {
			hasHost = anyHasHost(clusters, host)
		}

		if !hasHost || !path.IsAbs(name) {
			return fmt.Errorf("%q is no path on a plain host with backups. Write one such as /home or web1:/opt/shop", entry)
		}
	}
	return nil
}

// sourcesForFoundData returns new entries of backup.sources for the data that setup found on a cluster's hosts, and that has no backup yet.
// named contains the entries for --paths and /etc that are about to be added. Data that needs a person's decision, such as a network share,
// gets no entry. The rest is also listed in Result.Proposed.
func (e *editor) sourcesForFoundData(cl config.Cluster, named []source.Source) (sources []source.Source) {
	// With --yes, a config that was edited by hand only gets entries for new hosts, or after `--ignore none` or `--staging none`.
	flagAsksForSources := e.Ignore.Clears || e.Staging.Clears
	mayGetSources := func(host string) bool { return !e.isCautious() || e.isNew(host) || flagAsksForSources }

	for _, find := range e.coverageOf(cl, named, mayGetSources).Finds {
		if !find.NeedsNoDecision() {
			continue
		}

		find.Source.On = find.Hosts
		for _, host := range find.Hosts {
			find.Source.Exclude = e.withKeptExclusions(find.Source, host, find.Source.Exclude)
		}
		sources = append(sources, find.Source)
		e.Proposed = append(e.Proposed, find.String())
	}
	return sources
}

// sourcesForNamedPaths returns a new entry of backup.sources for each argument of --paths, such as "/home" or "web1:/opt/shop". The entry
// is limited to the cluster's hosts that don't list that path yet. The arguments are noted in Result.NamedPaths, for `--paths none`.
func (e *editor) sourcesForNamedPaths(cl config.Cluster) (sources []source.Source) {
	for _, entry := range e.Paths.Adds {
		host, name := coverage.SplitEntry(entry)
		s := source.Source{Kind: source.Paths, Names: []string{name}, On: strings.Fields(host)} // Without a host, On is empty.
		hosts := hostsOf(cl, s)
		lacking := hostsLackingPath(cl, hosts, name)
		if len(lacking) == 0 {
			continue
		}
		if len(lacking) < len(hosts) {
			s.On = lacking
		}

		// An archive of a running database's files would be inconsistent, and a restore would bring those files back.
		for _, lackingHost := range lacking {
			survey := e.dataOf(lackingHost)
			s.Exclude = prose.Unique(append(s.Exclude, survey.Below(name, survey.Live)...))
		}

		sources = append(sources, s)
		e.NamedPaths = prose.Unique(append(slices.Clone(e.NamedPaths), entry))
	}
	return sources
}

// sourcesForEtc returns the entry of backup.sources for /etc that a cluster needs, if any. A cluster without any entries gets one for all
// its hosts. If only some hosts have a backup of /etc, the hosts that setup is adding get one too, unless backup.ignore names their /etc.
func (e *editor) sourcesForEtc(cl config.Cluster) []source.Source {
	etc := source.Source{Kind: source.Paths, Names: []string{"/etc"}}
	if !configured.HaveSources(cl) {
		return []source.Source{etc}
	}

	lacking := hostsLackingPath(cl, cl.HostNames(), "/etc")
	if len(lacking) == len(cl.Hosts) { // The cluster does without a backup of /etc.
		return nil
	}

	for _, host := range lacking {
		_, isRequested := e.servers[host]
		isIgnored := slices.Contains(cl.Backup.Ignore, host+":/etc")
		if isRequested && e.isNew(host) && !isIgnored {
			etc.On = append(etc.On, host)
		}
	}

	if len(etc.On) == 0 {
		return nil
	}
	return []source.Source{etc}
}

// hostsLackingPath returns those of the given hosts on which no source of the cluster lists the path name.
func hostsLackingPath(cl config.Cluster, hosts []string, name string) (lacking []string) {
	hasPath := map[string]bool{}
	for _, s := range configured.Sources(cl) {
		if s.Kind == source.Paths && slices.Contains(s.Names, name) {
			for _, host := range hostsOf(cl, s) {
				hasPath[host] = true
			}
		}
	}

	for _, host := range hosts {
		if !hasPath[host] {
			lacking = append(lacking, host)
		}
	}
	return lacking
}

// coverageOf finds the data without a backup on those hosts of a cluster that setup has just inspected, and that includes accepts.
// It compares what was found there with what the config backs up and ignores. The entries in planned count as if the config had them.
func (e *editor) coverageOf(cl config.Cluster, planned []source.Source, includes func(host string) bool) coverage.Cluster {
	surveys := map[string]coverage.Survey{}
	terms := configured.Terms(e.Config, cl)
	var names []string
	for _, h := range cl.Hosts {
		server, isRequested := e.requestedServer(cl, h)
		if !isRequested || !includes(h.Name) {
			continue
		}

		hostTerms := terms[h.Name]
		for _, s := range planned {
			if s.IsOn(h.Name, h.Roles) {
				hostTerms.Sources = append(hostTerms.Sources, s)
			}
		}

		terms[h.Name] = hostTerms
		surveys[h.Name] = server.Data
		names = append(names, h.Name)
	}

	return coverage.OfCluster(names, surveys, terms)
}

// writeSources adds entries to a cluster's backup.sources. Entries that differ only in their hosts share a line, also with an existing one.
// For example, /srv for web2 turns `{paths: [/srv], on: [web1]}` into `{paths: [/srv], on: [web1, web2]}`.
func (e *editor) writeSources(cl config.Cluster, newSources []source.Source) {
	sources := configured.Sources(cl) // The new sources get appended behind those of the config.
	inConfig := len(cl.Backup.Sources)
	for _, s := range newSources {
		i := slices.IndexFunc(sources, func(other source.Source) bool { return canShareLine(other, s) })
		switch {
		case i < 0:
			sources = append(sources, s)
		case i < inConfig:
			e.doc.Append(e.sourceList(cl).To(i, "on"), yamledit.Scalars(s.On...)...)
		default:
			sources[i].On = prose.Unique(slices.Concat(sources[i].On, s.On))
		}
	}

	var lines []string
	for _, s := range sources[inConfig:] {
		lines = append(lines, coverage.Line(s))
	}

	if len(lines) > 0 {
		e.doc.Append(e.sourceList(cl), lines...)
	}
}

// canShareLine reports whether two sources both list their hosts, and differ in nothing else.
func canShareLine(a, b source.Source) bool {
	if len(a.On) == 0 || len(b.On) == 0 {
		return false
	}
	a.On, b.On = nil, nil
	return coverage.Line(a) == coverage.Line(b)
}

// excludeCopies keeps alsbot from backing up its own copies of backups. If the machine that runs alsbot backs up /srv, and the copies go to
// /srv/copies, that entry of backup.sources gets an exclusion. An entry only changes if it is new on that machine, or with --copies.
func (e *editor) excludeCopies() error {
	for _, cl := range e.backedUpClusters() {
		ownHosts := e.ownHosts(cl)
		for k, s := range configured.Sources(cl) {
			mayChange := slices.ContainsFunc(hostsOf(cl, s), func(host string) bool {
				if !slices.Contains(ownHosts, host) {
					return false
				}
				return e.Copies != "" || !e.hadPaths(cl.Name, host, s.Names)
			})
			if !mayChange {
				continue
			}

			// Fetch lists the locations of the copies.
			for _, dir := range cl.Backup.Fetch {
				if containsPath(s, dir) && s.ExcludedBy(dir) == "" {
					e.addMissing(e.sourceList(cl).To(k, "exclude"), dir)
					e.Notes = prose.Unique(append(e.Notes, dir+" stays out of the backups, because it has alsbot's copies."))
				}
			}
		}
	}

	return nil
}

// hadPaths reports whether a host had a source with exactly these paths before this call.
func (e *editor) hadPaths(cluster, host string, paths []string) bool {
	if e.Old == nil {
		return false
	}

	cl, _ := e.Old.Cluster(cluster)
	h, isListed := cl.Host(host)
	if !isListed {
		return false
	}
	return slices.ContainsFunc(configured.Sources(cl), func(s source.Source) bool {
		return slices.Equal(s.Names, paths) && s.IsOn(h.Name, h.Roles)
	})
}

// containsPath reports whether a path lies below one of the directories of a source. The directory itself doesn't count.
func containsPath(s source.Source, name string) bool {
	if s.Kind != source.Paths {
		return false
	}
	return slices.ContainsFunc(s.Names, func(dir string) bool { return dir != name && source.IsWithin(name, dir) })
}

// noteDataWithoutSource adds a sentence to Result.Left for each piece of data on the inspected hosts that still gets no backup.
// The sentence says how to fix that. Setup shows these sentences at its end.
func (e *editor) noteDataWithoutSource() {
	for _, cl := range e.backedUpClusters() {
		left := e.coverageOf(cl, nil, everyHost)
		for _, find := range left.Finds {
			fix := find.Fix()
			if find.NeedsNoDecision() { // Such data gets an entry by itself, except with --yes in a config that was edited by hand.
				fix = "With --yes, setup adds no source for a known host to an edited config. To add it:\n  alsbot setup " + find.Hosts[0]
			}
			e.Left = append(e.Left, find.String()+". "+fix)
		}
		e.Left = append(e.Left, left.UnsearchedSentences()...)
	}
}
