package hostbackup

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
)

// This file expands a source of stacks into archives and dumps. Nothing is saved twice: a file belongs to the innermost path that any
// series has, and a data directory to its server's dumps.

var inspectStacksScript = nodescript.Load("backup/look_stacks.sh")

// claim is a path that one series saves, and that the archives around it leave out.
type claim struct {
	path  string
	owner source.Part // The owner of a data directory is its server. The directory itself stays in, for its owner and mode.
}

// label names a claim in a layout. The data directory of a server may get a new path with each container.
func (c claim) label() string { return cmp.Or(c.owner.Server, c.path) }

func hasStacks(sources []source.Source) bool {
	return slices.ContainsFunc(sources, func(s source.Source) bool { return s.Kind == source.Compose })
}

// lastLayouts returns the layout of each stack's newest file. recorded has a host's backups, the newest first.
func lastLayouts(recorded []backups.Archive) map[string]source.Layout {
	known := map[string]source.Layout{}
	for _, a := range slices.Backward(recorded) {
		if a.Source != nil && a.Source.Kind == source.Compose && a.Path != "" {
			known[a.Source.Stack] = a.Source.Layout
		}
	}
	return known
}

// inspectForBackup is look for all sources of a host. The paths are those that should exist.
func (s hostRun) inspectForBackup(c model.Cluster, recorded []backups.Archive, paths ...string) model.Step {
	sources := sourcesOn(c, s.host)
	if !slices.ContainsFunc(sources, func(one source.Source) bool { return !one.Kind.HasServers() }) {
		return s.inspect(scopesOf(sources, ""), "", paths...)
	}

	var asked []string
	for _, one := range sources {
		asked = append(asked, one.Scope().Paths...)
	}
	for _, l := range lastLayouts(recorded) {
		asked = append(append(asked, l.Project.Folder), l.Project.AllFiles()...)
		for _, p := range l.Places {
			asked = append(asked, p.Path)
		}
		for _, server := range l.Project.Servers {
			asked = append(asked, server.Directory)
		}
	}

	words := placeWords("path", asked)
	if hasStacks(sources) {
		words += " references"
	}
	return s.inspectWith(inspectStacksScript, scopesOf(sources, ""), "", append([]string{words}, paths...))
}

// placeWords returns the arguments that make places.pl find the database servers, followed by a word KEY=PATH for each of some paths.
func placeWords(key string, paths []string) string {
	words := keyed("process", slices.Sorted(maps.Keys(productOfProcess)))
	return strings.Join(append(words, keyed(key, slices.Compact(slices.Sorted(slices.Values(paths))))...), " ")
}

// keyed returns a word KEY=VALUE for each value, in the encoding of the Perl programs.
func keyed(key string, values []string) (words []string) {
	for _, value := range values {
		words = append(words, key+"="+url.QueryEscape(value))
	}
	return words
}

// addStacks adds the series of the stacks that some sources have. Call it after all other sources.
func (l *listing) addStacks(sources []source.Source, known map[string]source.Layout, own []string) {
	f := l.facts
	why := l.blocker
	switch {
	case why.isSet():
	case f.docker == dockerSilent:
		why = dockerSilent.blocker(source.Part{}, "")
	case !f.isPlaced:
		why = blocker{"its stacks' directories couldn't be read", model.Advise("Check its disks.")}
	}

	if why.isSet() {
		for _, s := range sources {
			if s.Kind == source.Compose {
				l.fail(s, []source.Part{s.Scope()}, why)
			}
		}
		return
	}

	sourceOf := map[*stack]source.Source{}
	stacks := slices.DeleteFunc(f.stacks(known), func(one *stack) bool {
		i := slices.IndexFunc(sources, func(s source.Source) bool { return s.HasStack(one.name) })
		if i < 0 || !f.isAlive(one) {
			return true
		}

		sourceOf[one] = sources[i]
		one.places = slices.DeleteFunc(one.places, func(p source.Subtree) bool {
			if nearest(own, p.Path) != "" {
				one.leftOut.Add(source.OfAlsbot, nearest(own, p.Path))
			}
			return sources[i].ExcludedBy(p.Path) != "" || nearest(own, p.Path) != ""
		})

		return false
	})

	for _, work := range l.series {
		for _, listed := range work.Part.Paths {
			l.claims = append(l.claims, claim{f.Real(listed), work.Part})
		}
	}

	l.divide(stacks)
	for _, one := range stacks {
		l.addStack(one, sourceOf[one], known[one.name].Project.Servers, sources)
	}

	l.nameUnknownStacks(sources, stacks, known)
}

// divide leaves each place to one series: to a source that names it, or else to the stack with the strongest claim.
func (l *listing) divide(stacks []*stack) {
	owners, strengths := map[string]*stack{}, map[string]int{}
	for _, one := range stacks {
		for _, p := range one.places {
			if owners[p.Path] == nil || one.claim(p) > strengths[p.Path] {
				owners[p.Path], strengths[p.Path] = one, one.claim(p)
			}
		}
	}

	for _, c := range l.claims {
		delete(owners, c.path)
	}

	for _, one := range stacks {
		one.places = slices.DeleteFunc(one.places, func(p source.Subtree) bool { return owners[p.Path] != one })
	}
}

// addStack adds the archive of a stack, and the dumps of its servers. dumped has the servers of its last backup.
func (l *listing) addStack(one *stack, s source.Source, dumped []source.StackServer, sources []source.Source) {
	part := source.Part{Kind: source.Compose, Stack: one.name, Layout: source.Layout{Places: one.places, Project: one.project}}
	var existing []string
	for _, p := range one.places {
		if l.facts.exists(cmp.Or(p.Link, p.Path)) || l.facts.exists(p.Path) {
			existing = append(existing, p.Path)
		}
	}

	for _, path := range slices.Sorted(slices.Values(existing)) {
		if nearest(part.Paths, path) == "" {
			part.Paths = append(part.Paths, path)
			l.claims = append(l.claims, claim{path, part.Lasting()})
		}
	}

	servers := l.addServersOf(one, sources)
	for _, old := range dumped {
		isDumped := slices.ContainsFunc(servers, func(now source.StackServer) bool { return now.Container == old.Container })
		_, exists := l.facts.containerOf(one.name, old.Service, old.Container)
		old.IsArchived = l.facts.isUsed(old.Directory) && nearest(part.Paths, old.Directory) != "" &&
			s.ExcludedBy(old.Directory+"/") == ""
		if !isDumped && (old.IsArchived || exists || len(one.containers) == 0) {
			servers = append(servers, old)
		}
	}

	part.Layout.Project.Servers = servers
	if len(part.Paths) == 0 {
		for _, note := range one.leftOut.AtLeast(source.Remark) {
			l.remark(findingLeftOut, "No files of %s on %s are saved: %s", part.Name(), l.host.host, note)
		}
		return
	}

	l.excluded[part.Name()] = slices.DeleteFunc(slices.Clone(s.Exclude), source.IsStackPattern)
	l.series = append(l.series, model.SeriesWork{Node: l.host.host, Part: part, Notes: one.leftOut})
}

// addServersOf adds the dumps of a stack's servers, and returns the servers that get any. A source that names a container decides
// about its databases. A server that can't be used is left to the archive.
func (l *listing) addServersOf(one *stack, sources []source.Source) (dumped []source.StackServer) {
	for _, server := range l.servers {
		i := slices.IndexFunc(one.containers, func(c container) bool { return c.name == server.Container() })
		if i < 0 || server.blocker.isSet() {
			continue
		}

		c := one.containers[i]
		if !slices.ContainsFunc(sources, func(s source.Source) bool { return s.Container == c.name && s.Kind.StandsFor(server.Kind) }) {
			server.Stack = one.name
			l.addServer(source.Source{Kind: server.Kind, Container: c.name}, server)
		}

		if slices.ContainsFunc(l.series, func(work model.SeriesWork) bool { return server.Includes(work.Part) && work.Blocker != "" }) {
			continue
		}

		dumped = append(dumped, source.StackServer{Container: c.name, Service: c.service, Directory: l.directoryOf(server),
			IsArchived: !l.dumpsAll(server, sources)})
	}

	return dumped
}

// nameUnknownStacks fails the stacks that a source lists, and that the host has never had.
func (l *listing) nameUnknownStacks(sources []source.Source, alive []*stack, known map[string]source.Layout) {
	var names []string
	for _, one := range l.facts.stacks(nil) {
		names = append(names, one.name)
	}

	fix := model.Advise("Start it, or correct its name in backup.sources. The host has these: %s.", prose.ListOrNone(names))
	for _, s := range sources {
		for _, name := range s.Names {
			_, isKnown := known[name]
			if s.HasStack(name) && !isKnown && !slices.ContainsFunc(alive, func(one *stack) bool { return one.name == name }) {
				l.add(source.Part{Kind: source.Compose, Stack: name}, blocker{"there is no such stack", fix})
			}
		}
	}
}

// apartFrom returns the claims that an archive leaves out.
func (l *listing) apartFrom(part source.Part) (apart []claim) {
	var reals []string
	for _, listed := range part.Paths {
		reals = append(reals, l.facts.Real(listed))
	}

	for _, c := range l.claims {
		isOfServer := c.owner.Kind.HasServers()
		wouldHideOwn := slices.ContainsFunc(reals, func(real string) bool { return source.IsWithin(real, c.path) })
		switch {
		case nearest(reals, c.path) == "":
		case part.Kind == source.Paths && c.owner.Kind == source.Paths && (c.owner.Snapshot == nil || part.Snapshot != nil):
		case !wouldHideOwn, isOfServer && slices.Contains(reals, c.path):
			apart = append(apart, c)
		}
	}

	return apart
}
