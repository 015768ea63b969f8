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

// lastLayouts returns what the newest archive of each Compose stack recorded about its folders, volumes and Compose files, by stack name.
// recorded contains a host's backups, the newest first. A record without a Path is of a backup that wrote no archive.
func lastLayouts(recorded []backups.Archive) map[string]source.Layout {
	layouts := map[string]source.Layout{}
	for _, a := range slices.Backward(recorded) {
		if a.Source != nil && a.Source.Kind == source.Compose && a.Path != "" {
			layouts[a.Source.Stack] = a.Source.Layout
		}
	}
	return layouts
}

// inspectForBackup returns the read-only command that examines a host before a backup: its database servers, and the folders and
// Compose stacks that backup.sources covers. The command also checks that the given paths exist.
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
	// The word "references" makes the script also find the files that Compose files refer to, and look into each stack's database servers.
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

// addStacks lists the archives and database dumps of the Compose stacks that backup.sources covers. Call it after all other entries of
// backup.sources are listed, because stacks leave out what those save. layouts contains what each stack's last archive recorded.
// alsbotPaths contains alsbot's own directories and secrets, which no stack may save.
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

// stacksBlocker says why the host's Compose stacks can't be listed for a backup, or returns the zero value.
func (l *listing) stacksBlocker() blocker {
	switch {
	case l.blocker.isSet():
		return l.blocker
	case l.facts.docker == dockerSilent:
		return dockerSilent.blocker(source.Part{}, "")
	// The inspection didn't get through all folders and volumes.
	case !l.facts.isPlaced:
		return blocker{"its stacks' directories couldn't be read", model.Advise("Check its disks.")}
	}
	return blocker{}
}

// dropExcludedPlaces removes the folders, files and volumes that a Compose stack's archive must not contain. Those are the ones that
// the config excludes, and the ones within alsbot's own paths. It records the latter, so that the backup reports them as left out.
func (s *stack) dropExcludedPlaces(src source.Source, alsbotPaths []string) {
	var kept []source.Subtree
	for _, place := range s.places {
		if alsbotPath := nearestEnclosing(alsbotPaths, place.Path); alsbotPath != "" {
			s.leftOut.Add(source.OfAlsbot, alsbotPath)
		} else if src.ExcludedBy(place.Path) == "" {
			kept = append(kept, place)
		}
	}
	s.places = kept
}

// assignPlaces makes sure that a folder, file or volume that several Compose stacks use is archived only once. If an entry of
// backup.sources names that path, no stack keeps it. Otherwise only the stack that claimStrength ranks highest does.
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

// addStack lists the archive of a Compose stack's files, and the dumps of its database servers. It reserves the stack's paths, so that
// other archives leave them out. s is the stack's entry of backup.sources, and sources contains all entries for the host.
// lastServers contains the database servers that the stack's last backup recorded.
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

		isInArchive := nearestEnclosing(part.Paths, old.Directory) != "" && s.ExcludedBy(old.Directory+"/") == ""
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

// outermostExistingPaths returns the sorted paths to archive for a Compose stack: those of its folders, files and volumes that exist.
// It leaves out a path within another one, such as /srv/shop/data within /srv/shop.
func (l *listing) outermostExistingPaths(st *stack) (outermost []string) {
	var existing []string
	for _, place := range st.places {
		if l.facts.exists(cmp.Or(place.Link, place.Path)) || l.facts.exists(place.Path) {
			existing = append(existing, place.Path)
		}
	}

	slices.Sort(existing)
	for _, path := range existing {
		if nearestEnclosing(outermost, path) == "" {
			outermost = append(outermost, path)
		}
	}
	return outermost
}

// addServersOf lists the dumps of a Compose stack's database servers, and returns the servers whose dumps have no known obstacle.
// If an entry of backup.sources names a container, that entry alone chooses its databases. A server that can't be used gets no dump,
// so its files stay in the stack's archive.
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

// failUnknownStacks lists a failed backup for each Compose stack that backup.sources names, and that the host has never had, as after
// a typing error. alive contains the stacks that get a backup now. layouts has an entry for each stack that had a backup before.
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

// savedSeparately returns the paths that one planned archive (part) leaves out, because other backups of the host claim them.
// For example, the archive of /srv leaves out a Compose stack in /srv/shop, and the data directory of a database server that is dumped.
func (l *listing) savedSeparately(part source.Part) (apart []claim) {
	var realPaths []string
	for _, configured := range part.Paths {
		realPaths = append(realPaths, l.facts.Real(configured))
	}

	for _, claimed := range l.claims {
		if nearestEnclosing(realPaths, claimed.path) == "" {
			continue
		}

		// Two configured lists of paths may overlap, and then both save the files. But a tar archive leaves out what goes to restic.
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
