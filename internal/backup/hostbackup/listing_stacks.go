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

// label names a claim in a layout. For a data directory it is the server's name, because the path may change with each container.
func (c claim) label() string { return cmp.Or(c.owner.Server, c.path) }

func hasStacks(sources []source.Source) bool {
	return slices.ContainsFunc(sources, func(s source.Source) bool { return s.Kind == source.Compose })
}

// lastLayouts returns the layout of each stack's newest file. recorded contains a host's backups, the newest first.
func lastLayouts(recorded []backups.Archive) map[string]source.Layout {
	layouts := map[string]source.Layout{}
	for _, a := range slices.Backward(recorded) {
		if a.Source != nil && a.Source.Kind == source.Compose && a.Path != "" {
			layouts[a.Source.Stack] = a.Source.Layout
		}
	}
	return layouts
}

// inspectForBackup returns the probe that inspects a host for all its sources. It also checks that the given paths exist.
// recorded contains the host's backups, the newest first.
func (hr hostRun) inspectForBackup(c model.Cluster, recorded []backups.Archive, paths ...string) model.Step {
	sources := sourcesOn(c, hr.host)
	savesFiles := slices.ContainsFunc(sources, func(src source.Source) bool { return !src.Kind.HasServers() })
	if !savesFiles {
		return hr.inspect(scopesOf(sources, ""), "", paths...)
	}

	// The script also examines the paths of each stack's last backup, because Docker forgets them when the stack is down.
	var examined []string
	for _, src := range sources {
		examined = append(examined, src.Scope().Paths...)
	}
	for _, layout := range lastLayouts(recorded) {
		examined = append(examined, layout.Project.Folder)
		examined = append(examined, layout.Project.AllFiles()...)
		for _, place := range layout.Places {
			examined = append(examined, place.Path)
		}
		for _, server := range layout.Project.Servers {
			examined = append(examined, server.Directory)
		}
	}

	words := placeWords("path", examined)
	if hasStacks(sources) {
		words += " references"
	}
	return hr.inspectWith(inspectStacksScript, scopesOf(sources, ""), "", append([]string{words}, paths...))
}

// placeWords returns the arguments that make places.pl find the database servers, followed by a word KEY=PATH for each of some paths.
func placeWords(key string, paths []string) string {
	processWords := keyed("process", slices.Sorted(maps.Keys(productOfProcess)))
	pathWords := keyed(key, sortedUnique(paths))
	return strings.Join(append(processWords, pathWords...), " ")
}

// sortedUnique returns a sorted copy of some names, without duplicates.
func sortedUnique(names []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// keyed returns a word KEY=VALUE for each value, in the encoding of the Perl programs.
func keyed(key string, values []string) (words []string) {
	for _, value := range values {
		words = append(words, key+"="+url.QueryEscape(value))
	}
	return words
}

// addStacks adds the series of the Compose stacks that some sources cover. Call it after all other sources.
// layouts contains the last layout of each stack. alsbotPaths contains alsbot's own directories and secrets, which no stack may save.
func (l *listing) addStacks(sources []source.Source, layouts map[string]source.Layout, alsbotPaths []string) {
	if why := l.stacksBlocker(); why.isSet() {
		for _, s := range sources {
			if s.Kind == source.Compose {
				l.fail(s, []source.Part{s.Scope()}, why)
			}
		}
		return
	}

	var stacks []*stack
	sourceOf := map[*stack]source.Source{}
	for _, st := range l.facts.stacks(layouts) {
		i := slices.IndexFunc(sources, func(s source.Source) bool { return s.HasStack(st.name) })
		if i < 0 || !l.facts.isAlive(st) {
			continue
		}
		st.dropExcludedPlaces(sources[i], alsbotPaths)
		sourceOf[st] = sources[i]
		stacks = append(stacks, st)
	}

	// The paths of other sources stay out of the stacks' archives.
	for _, work := range l.series {
		for _, configured := range work.Part.Paths {
			l.claims = append(l.claims, claim{l.facts.Real(configured), work.Part})
		}
	}

	l.assignPlaces(stacks)
	for _, st := range stacks {
		l.addStack(st, sourceOf[st], layouts[st.name].Project.Servers, sources)
	}

	l.failUnknownStacks(sources, stacks, layouts)
}

// stacksBlocker says why the host's stacks can't be listed, or returns the zero value.
func (l *listing) stacksBlocker() blocker {
	switch {
	case l.blocker.isSet():
		return l.blocker
	case l.facts.docker == dockerSilent:
		return dockerSilent.blocker(source.Part{}, "")
	case !l.facts.isPlaced:
		return blocker{"its stacks' directories couldn't be read", model.Advise("Check its disks.")}
	}
	return blocker{}
}

// dropExcludedPlaces removes the stack's places that its source excludes, and those within alsbot's own paths. It notes the latter.
func (s *stack) dropExcludedPlaces(src source.Source, alsbotPaths []string) {
	var kept []source.Subtree
	for _, place := range s.places {
		if alsbotPath := nearest(alsbotPaths, place.Path); alsbotPath != "" {
			s.leftOut.Add(source.OfAlsbot, alsbotPath)
		} else if src.ExcludedBy(place.Path) == "" {
			kept = append(kept, place)
		}
	}
	s.places = kept
}

// assignPlaces leaves each place to one series: to a source that names it, or else to the stack with the strongest claim.
// It removes the place from all other stacks.
func (l *listing) assignPlaces(stacks []*stack) {
	owners, strengths := map[string]*stack{}, map[string]int{}
	for _, st := range stacks {
		for _, place := range st.places {
			strength := st.claimStrength(place)
			if owners[place.Path] == nil || strength > strengths[place.Path] {
				owners[place.Path], strengths[place.Path] = st, strength
			}
		}
	}

	for _, claimed := range l.claims {
		delete(owners, claimed.path)
	}

	for _, st := range stacks {
		st.places = slices.DeleteFunc(st.places, func(place source.Subtree) bool { return owners[place.Path] != st })
	}
}

// addStack adds the archive of a stack, and the dumps of its database servers. s is the stack's source, and sources contains all
// sources of the host. lastServers contains the servers that the stack's last backup recorded.
func (l *listing) addStack(st *stack, s source.Source, lastServers []source.StackServer, sources []source.Source) {
	part := source.Part{Kind: source.Compose, Stack: st.name, Layout: source.Layout{Places: st.places, Project: st.project}}
	part.Paths = l.outermostExistingPaths(st)
	for _, path := range part.Paths {
		l.claims = append(l.claims, claim{path, part.Identity()})
	}

	// A server that gets no dump this time stays in the record while its files are archived, its container exists or the stack is down.
	servers := l.addServersOf(st, sources)
	for _, old := range lastServers {
		isDumped := slices.ContainsFunc(servers, func(now source.StackServer) bool { return now.Container == old.Container })
		if isDumped {
			continue
		}

		isInArchive := nearest(part.Paths, old.Directory) != "" && s.ExcludedBy(old.Directory+"/") == ""
		old.IsArchived = isInArchive && l.facts.isUsed(old.Directory)
		_, hasContainer := l.facts.containerOf(st.name, old.Service, old.Container)
		isDown := len(st.containers) == 0
		if old.IsArchived || hasContainer || isDown {
			servers = append(servers, old)
		}
	}
	part.Layout.Project.Servers = servers

	if len(part.Paths) == 0 {
		for _, note := range st.leftOut.AtLeast(source.Remark) {
			l.remark(findingLeftOut, "No files of %s on %s are saved: %s", part.Name(), l.host.host, note)
		}
		return
	}

	filePatterns := slices.DeleteFunc(slices.Clone(s.Exclude), source.IsStackPattern)
	l.excluded[part.Name()] = filePatterns
	l.series = append(l.series, model.SeriesWork{Node: l.host.host, Part: part, Notes: st.leftOut})
}

// outermostExistingPaths returns the sorted paths of a stack's places that exist, apart from those within another of them.
func (l *listing) outermostExistingPaths(st *stack) (outermost []string) {
	var existing []string
	for _, place := range st.places {
		if l.facts.exists(cmp.Or(place.Link, place.Path)) || l.facts.exists(place.Path) {
			existing = append(existing, place.Path)
		}
	}

	slices.Sort(existing)
	for _, path := range existing {
		if nearest(outermost, path) == "" {
			outermost = append(outermost, path)
		}
	}
	return outermost
}

// addServersOf adds the dumps of a stack's database servers, and returns the servers that are dumped without a failure.
// A source that names a container decides about that container's databases. A server that can't be used is left to the archive.
func (l *listing) addServersOf(st *stack, sources []source.Source) (dumped []source.StackServer) {
	for _, server := range l.servers {
		i := slices.IndexFunc(st.containers, func(c container) bool { return c.name == server.Container() })
		if i < 0 || server.blocker.isSet() {
			continue
		}
		ctr := st.containers[i]

		namesContainer := func(s source.Source) bool { return s.Container == ctr.name && s.Kind.StandsFor(server.Kind) }
		if !slices.ContainsFunc(sources, namesContainer) {
			server.Stack = st.name
			l.addServer(source.Source{Kind: server.Kind, Container: ctr.name}, server)
		}

		isFailedDump := func(work model.SeriesWork) bool { return server.Includes(work.Part) && work.Blocker != "" }
		if slices.ContainsFunc(l.series, isFailedDump) {
			continue
		}

		dumped = append(dumped, source.StackServer{Container: ctr.name, Service: ctr.service, Directory: l.directoryOf(server),
			IsArchived: !l.dumpsAll(server, sources)})
	}

	return dumped
}

// failUnknownStacks adds a failed series for each stack that a source names, and that the host has never had.
// alive contains the stacks that get a backup now, and layouts the last layout of each stack that had one.
func (l *listing) failUnknownStacks(sources []source.Source, alive []*stack, layouts map[string]source.Layout) {
	var names []string
	for _, st := range l.facts.stacks(nil) {
		names = append(names, st.name)
	}

	fix := model.Advise("Start it, or correct its name in backup.sources. The host has these: %s.", prose.ListOrNone(names))
	for _, s := range sources {
		for _, name := range s.Names {
			_, hadBackup := layouts[name]
			isAlive := slices.ContainsFunc(alive, func(st *stack) bool { return st.name == name })
			if s.HasStack(name) && !hadBackup && !isAlive {
				l.add(source.Part{Kind: source.Compose, Stack: name}, blocker{"there is no such stack", fix})
			}
		}
	}
}

// apartFrom returns the claims of other series that lie within a part's paths, and that the part's archive therefore leaves out.
func (l *listing) apartFrom(part source.Part) (apart []claim) {
	var realPaths []string
	for _, configured := range part.Paths {
		realPaths = append(realPaths, l.facts.Real(configured))
	}

	for _, claimed := range l.claims {
		if nearest(realPaths, claimed.path) == "" {
			continue
		}

		// Two sources of paths may overlap. Only an archive leaves a tree to a snapshot of restic.
		areBothPaths := part.Kind == source.Paths && claimed.owner.Kind == source.Paths
		yieldsToRestic := part.Snapshot == nil && claimed.owner.Snapshot != nil
		if areBothPaths && !yieldsToRestic {
			continue
		}

		// A claim must not hide one of the part's own paths, unless that path is the data directory of a dumped server.
		hidesOwnPath := slices.ContainsFunc(realPaths, func(realPath string) bool { return source.IsWithin(realPath, claimed.path) })
		isOwnDataDirectory := claimed.owner.Kind.HasServers() && slices.Contains(realPaths, claimed.path)
		if !hidesOwnPath || isOwnDataDirectory {
			apart = append(apart, claimed)
		}
	}

	return apart
}
