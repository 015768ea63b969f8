package hostbackup

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file is about running database servers whose files are below the paths of an archive. A server that the run dumps stays out of
// the archive. Any other one is paused if pause.go allows that, and otherwise makes the backup incomplete.

// claimDataDirectories keeps a database server's data directory out of all archives if the run dumps all its databases.
// Call it after everything that the host backs up is listed.
func (l *listing) claimDataDirectories(sources []source.Source) {
	for _, s := range l.servers {
		if directory := l.directoryOf(s); directory != "" && l.dumpsAll(s, sources) {
			l.claims = append(l.claims, claim{directory, s.Part})
		}
	}
}

// directoryOf returns the real path on the host of a running server's data directory, or "" if it is unknown or only in the container.
func (l *listing) directoryOf(s server) string {
	if s.Container() == "" {
		return s.directory
	}

	ctr, _ := l.facts.containerOf("", "", s.Container())
	for _, proc := range l.facts.processes {
		// The field where contains the name of a process's container, after a slash.
		isOfServer := proc.where == "/"+ctr.name && s.Kind.StandsFor(source.Kind(proc.product))
		mount := ctr.mountOf(proc.directory)
		if isOfServer && mount.source != "" {
			return l.facts.Real(mount.source) + strings.TrimPrefix(proc.directory, mount.target)
		}
	}
	return ""
}

// dumpsAll reports whether the run dumps all databases of a server, apart from those that are left out on purpose.
// Only then may archives leave out the server's data directory.
func (l *listing) dumpsAll(s server, sources []source.Source) bool {
	dumped := map[string]bool{}
	for _, work := range l.series {
		if !s.Includes(work.Part) {
			continue
		}
		// This dump can't be made.
		if work.Blocker != "" {
			return false
		}
		dumped[work.Part.Database] = true
	}

	// A source of all databases lacks only those that it excludes.
	takesAll := slices.ContainsFunc(sources, func(src source.Source) bool { return len(src.Names) == 0 && src.Covers(s.Part) })
	for _, name := range s.databases {
		isMaintenanceDatabase := s.Kind == source.PostgreSQL && name == "postgres"
		isNeedless := isMaintenanceDatabase || restoreDatabaseName.MatchString(name)
		isExcluded := takesAll && !slices.Contains(s.closed, name)
		if !dumped[name] && !isNeedless && !isExcluded {
			return false
		}
	}

	return !s.blocker.isSet() && len(dumped) > 0
}

// liveServer is a database server that was running while its files were archived, as live.sh printed it.
type liveServer struct {
	source.Part
	isReachable bool // A source can dump the server.
	container   string
	dir         string
}

// liveLine matches a line of live.sh. Its groups are the server's product, how it can be reached, its name and its data directory.
var liveLine = regexp.MustCompile(`^live=(postgresql|mariadb|mysql|mongodb) (source|container|other):([\w./,-]*) (/.*)$`)

// readLiveServers returns the database servers that were running while a backup archived their files, from the lines of live.sh in
// that step's output. A server is reachable if an entry of backup.sources could dump it instead.
func readLiveServers(output []byte) (servers []liveServer) {
	for _, line := range printed.Lines(output) {
		m := liveLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}

		s := liveServer{Kind: source.Kind(m[1]), isReachable: m[2] == "source", dir: m[4]}
		switch name := m[3]; {
		case s.isReachable:
			s.Server = name
		case s.Kind.HasServers() && isLastingName(name):
			s.Server, s.container = source.ServerIn(name), name
			s.isReachable = true
		default:
			s.container = name
		}
		servers = append(servers, s)
	}
	return servers
}

// noteLiveServers marks a new archive as incomplete if it contains the files of running database servers, which may be corrupt in it.
// That note (a gap) counts as intended, and so is harmless, if backup.ignore names all those servers. res is the result of the step
// that wrote the archive.
func noteLiveServers(a *backups.Archive, work model.SeriesWork, res model.Result, c model.Cluster) {
	gap := source.Note{Kind: source.Live, IsIntended: true}
	var fixes []string
	for _, s := range readLiveServers(res.Output) {
		gap.Subjects = append(gap.Subjects, s.title()+" in "+s.dir)

		item := coverage.Item{Product: string(s.Kind), Server: s.Server, Container: s.container, Stack: work.Part.Stack, Path: s.dir}
		if !termsOn(c, work.Node).IgnoresServer(item) {
			gap.IsIntended = false
			fixes = append(fixes, cmp.Or(whyNotPaused(s.container, res, c), s.fix(work)))
		}
	}

	if len(gap.Subjects) > 0 {
		fixes = prose.Unique(fixes)
		gap.Fix = strings.Join(fixes[:min(len(fixes), maxRemarks)], " ")
		a.Notes = append(a.Notes, gap)
	}
}

// title names the server for people. MongoDB is the only product here that is no kind of source, and so has no title of its own.
func (s liveServer) title() string {
	title := cmp.Or(s.Kind.Title(), "MongoDB")
	if s.container != "" {
		return title + " of the container " + s.container
	}
	return strings.TrimSpace(title + " " + s.Server)
}

// fix advises how to get a trustworthy backup of a database server whose files were archived while it ran. If alsbot can dump the server,
// the advice is a new entry of backup.sources, and otherwise a hook. work is the planned archive that contains the server's files.
func (s liveServer) fix(work model.SeriesWork) string {
	if s.isReachable {
		return "Add `" + coverage.Line(source.Source{Kind: s.Kind, Container: s.container, On: []string{work.Node}}) + "` to backup.sources."
	}

	leaveOut := "add " + printed.QuotedName(s.dir, maxQuoted) + " to `exclude`"
	i := slices.IndexFunc(work.Part.Paths, func(path string) bool { return source.IsWithin(path, s.dir) })
	if i >= 0 && work.Part.Kind == source.Paths {
		leaveOut = "remove " + source.Quoted(work.Part.Paths[i]) + " from `paths`"
	}
	return fmt.Sprintf("Dump %s with a hook, as %s shows. Then %s.", s.title(), source.PageOfDumps, leaveOut)
}
