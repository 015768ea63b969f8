package hostbackup

import (
	"cmp"
	"fmt"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file says which series a host has now. Whatever a source names, or contained last time, is backed up, fails, or gets a remark.

// These are the keys of the findings that a backup's result repeats.
const (
	findingLeftOut  = "not-backed-up"
	findingEnded    = "series-ended"
	findingUntested = "untested-server"
	findingLimited  = "limited-login"
)

// restoreDatabaseName matches the names of the databases that a restore loads, keeps, or sets beside the live one.
var restoreDatabaseName = regexp.MustCompile(`(^alsbot_loading_|` + keptMark + `|` + besideMark + `)[a-z0-9]{10}$`)

// listing contains the series that a backup of one host works on.
type listing struct {
	host
	series []model.SeriesWork
	// excluded contains the `exclude` patterns, and skipsShares the setting that leaves out file servers, by the name of their part.
	excluded    map[string][]string
	skipsShares map[string]bool
	claims      []claim
	remarks     model.Findings
	// leftByRestores contains the databases that restores left behind.
	leftByRestores []string
	// unwanted contains the names of the series that --of leaves out.
	unwanted map[string]bool
	// serverOfRemark contains, by its text, the server of each remark that concerns all databases of one server.
	serverOfRemark map[string]source.Part

	last     []source.Part     // last contains the series of the host's last backup.
	verified []backups.Archive // verified contains the host's verified backups, the newest first.
}

// listSeries lists everything that a backup of a host has to save, from the host's inspection, backup.sources and the earlier backups.
// Each entry is a series, which gets one file per run: a database, a server's accounts, a list of paths, or a Compose stack.
// A series that can't be saved has a blocker, which says why. recorded contains the host's backups, the newest first.
func listSeries(c model.Cluster, h host, recorded []backups.Archive) *listing {
	l := &listing{host: h, excluded: map[string][]string{}, skipsShares: map[string]bool{}, serverOfRemark: map[string]source.Part{}}
	for _, a := range recorded {
		if a.Source != nil && a.Verdict == backups.Verified {
			l.verified = append(l.verified, a)
		}
	}
	for _, a := range archives.LastRound(recorded) {
		l.last = append(l.last, *a.Source)
	}
	l.checkMount(recorded)

	sources := sourcesOn(c, h.host)
	for _, s := range sources {
		if s.Kind != source.Compose { // Stacks come last, because they leave out what other sources save.
			l.addSource(s)
		}
	}
	l.claimIncrementalPaths(sources)
	if hasStacks(sources) {
		alsbotPaths := append(h.ownDirectories(c), c.Secrets.On(h.isOwn).Paths...)
		l.addStacks(sources, lastLayouts(recorded), alsbotPaths)
	}
	l.claimDataDirectories(sources)

	if names := prose.Unique(l.leftByRestores); len(names) > 0 {
		l.remark(findingLeftOut, "Left out: %s on %s (from restores; drop what you no longer need)", prose.UpToThree(names), h.host)
	}
	l.remarkOnEnded(sources)
	return l
}

// addSource lists the paths or databases of one entry of backup.sources for the host's backup. They are listed as failed if the host can't
// be used, or has no such database server in use. A retired server is stopped, and isn't started at boot.
func (l *listing) addSource(s source.Source) {
	servers := l.serversOf(s.Kind, s.Container)
	hasServerInUse := slices.ContainsFunc(servers, func(srv server) bool { return !srv.retired })

	switch {
	case l.blocker.isSet():
		l.fail(s, s.Named(), l.blocker)
	case !s.Kind.HasServers():
		l.addPaths(s)
	case !hasServerInUse:
		ifRetired := adviseOnRetiredData(l.host.host, cmp.Or(s.Container, string(s.Kind)))
		l.fail(s, s.Named(), blocker{"no " + s.Kind.Title() + " runs there", model.Advise("Start it.").And(ifRetired)})
	default:
		l.addDatabases(s, servers)
	}
}

// claimIncrementalPaths reserves the paths that the config sends to restic, so that tar archives leave them out.
// For example, if /srv/media goes to restic, the archive of /srv doesn't contain that large tree.
func (l *listing) claimIncrementalPaths(sources []source.Source) {
	for _, s := range sources {
		if !s.Incremental {
			continue
		}
		for _, configured := range s.Scope().Paths {
			owner := source.Part{Kind: s.Kind, Paths: s.Names, Snapshot: &source.Snapshot{}}
			l.claims = append(l.claims, claim{l.facts.Real(configured), owner})
		}
	}
}

// remarkOnEnded warns of the databases and Compose stacks that were in the host's last backup, and get none now although the config
// still covers them. A dropped database is an example.
func (l *listing) remarkOnEnded(sources []source.Source) {
	var goneStacks []string
	for _, part := range l.last {
		isConfigured := slices.ContainsFunc(sources, func(s source.Source) bool { return s.Covers(part) })
		if !isConfigured || l.has(part) {
			continue
		}

		_, wasVerified := l.lastVerified(part)
		switch {
		case part.Kind == source.Compose && wasVerified:
			goneStacks = append(goneStacks, part.Name())
		case part.Database != "":
			l.remarkOnEndedDatabase(part)
		}
	}

	if len(goneStacks) > 0 {
		l.remark(findingEnded, "Gone from %s: %s. The backups stay", l.host.host, prose.Series(goneStacks))
	}
}

// remarkOnEndedDatabase says why a database of the last backup gets no new dump. It says nothing if the database moved to another server
// of the host, or if its whole stack gets no backup.
func (l *listing) remarkOnEndedDatabase(part source.Part) {
	stackIsGone := part.Stack != "" && !l.has(source.Part{Kind: source.Compose, Stack: part.Stack})
	if l.hasMoved(part) || stackIsGone {
		return
	}

	isInArchive := slices.ContainsFunc(l.series, func(work model.SeriesWork) bool { return work.Part.ArchivesServerIn(part.Container()) })
	serverIsRetired := slices.ContainsFunc(l.servers, func(s server) bool { return s.retired && s.Includes(part) })
	switch {
	case isInArchive:
		l.remark(findingLeftOut, "The %s on %s has the files of %s in the place of a dump", source.StackName(part.Stack), l.host.host,
			part.Container())
	case serverIsRetired:
		l.remark(findingEnded, "The database %s on %s gets no more backups, because its server is stopped", part.Name(), l.host.host)
	default:
		l.remark(findingEnded, "The database %s no longer exists on %s. Its backups stay", part.Name(), l.host.host)
	}
}

// checkMount blocks the host if the filesystem that received the last backup is no longer mounted. Otherwise new backups would fill
// the disk below that mount point. recorded contains the host's backups, the newest first.
func (l *listing) checkMount(recorded []backups.Archive) {
	i := slices.IndexFunc(recorded, func(a backups.Archive) bool { return a.Mount != nil && path.Dir(a.Path) == l.dir })
	if i < 0 {
		return
	}

	if last := recorded[i]; last.Hidden(l.mount.Point) {
		l.blocker = blocker{"nothing is mounted at " + last.Mount.Point + ", where the last backup went",
			model.Advise("Mount it again, or set another backup.directory.")}
	}
}

// addPaths lists the paths of one entry of backup.sources for the host's backup. Two entries with the same paths share one archive.
// That archive leaves out only the patterns that both exclude, and skips network shares only if both do.
func (l *listing) addPaths(s source.Source) {
	part := s.Scope()
	name := part.Name()
	earlierPatterns, isDuplicate := l.excluded[name]

	patterns := slices.Clone(s.Exclude)
	if isDuplicate {
		isOnlyInThisSource := func(pattern string) bool { return !slices.Contains(earlierPatterns, pattern) }
		patterns = slices.DeleteFunc(patterns, isOnlyInThisSource)
	}
	l.excluded[name] = patterns

	othersSkipShares := !isDuplicate || l.skipsShares[name]
	l.skipsShares[name] = s.SkipShares && othersSkipShares
	l.add(part, blocker{})
}

// addDatabases lists the databases of one entry of backup.sources for the host's backup. servers contains the host's servers of that kind,
// and must not be empty. A database that the entry names and that no usable server has is listed as failed.
func (l *listing) addDatabases(s source.Source, servers []server) {
	whyMissing := blocker{"there is no such database", model.Advise("Correct its name in backup.sources, or restore it.")}
	for _, srv := range servers {
		srv.blocker.fix = srv.blocker.fix.And(srv.offerNeighbors())
		if srv.state == containerAbsent {
			srv.blocker.fix = srv.blocker.fix.And(adviseOnRetiredData(l.host.host, s.Container))
		}

		switch {
		case !srv.blocker.isSet():
			l.addServer(s, srv)
		case srv.retired:
			l.remark(findingLeftOut, "Left out: %s on %s (stopped, and not started at boot)", srv.Name(), l.host.host)
		default:
			// An entry without names wants all databases, so any unusable server fails it.
			if len(s.Names) == 0 || l.hadDatabaseOn(srv, s) {
				l.fail(s, []source.Part{srv.Part}, srv.blocker)
			}
			whyMissing = srv.blocker // A missing database may be on this server.
		}
	}

	missing := slices.DeleteFunc(s.Named(), l.has)
	for i := range missing {
		missing[i].Kind = servers[0].Kind // The config may say mysql for MariaDB, or the other way round.
	}

	l.fail(s, missing, whyMissing)
}

// hadDatabaseOn reports whether the last backup contained a database of a source that was on a server.
func (l *listing) hadDatabaseOn(srv server, s source.Source) bool {
	return slices.ContainsFunc(l.last, func(p source.Part) bool { return p.Database != "" && srv.Includes(p) && s.Covers(p) })
}

// addServer lists the databases that an entry of backup.sources covers on a running server, and that server's accounts. A database that
// can't be dumped is listed with the reason. Those that restores left behind are only reported, unless the entry names them.
func (l *listing) addServer(s source.Source, srv server) {
	takesAll := len(s.Names) == 0
	needsAccounts := takesAll

	earlierRemarks := len(l.remarks)
	if srv.isUntested() {
		l.remark(findingUntested, "%s runs %s, and alsbot is tested with %s %s. Rehearse its backups", l.host.host, srv.product(),
			srv.Kind.Title(), prose.Series(srv.Kind.Traits().Tested))
	}
	if srv.login.isLimited {
		l.remarkOnLogin(srv)
	}
	for _, remark := range l.remarks[earlierRemarks:] {
		l.serverOfRemark[remark.Text] = srv.Part
	}

	hidden := srv.hiddenDatabases()
	for _, name := range slices.Concat(srv.databases, hidden) {
		part := srv.Part
		part.Database = name
		switch {
		case restoreDatabaseName.MatchString(name) && !slices.Contains(s.Names, name):
			l.leftByRestores = append(l.leftByRestores, source.Quoted(name))
		case !s.Covers(part): // The source doesn't name the database, or excludes it.
		case slices.Contains(hidden, name):
			l.add(part, blocker{"the user " + source.Quoted(srv.login.user) + " can't read it",
				givePassword(srv.Part).And(model.Advise("Or leave the database out in backup.sources."))})
		case takesAll && l.isClosed(part):
			l.add(part, blocker{"it accepts no connections",
				model.Advise("Allow connections to it, or add it to `exclude` in backup.sources.")})
		case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
			part.Database = strings.ToValidUTF8(name, "?")
			l.add(part, blocker{"its name has a character that can't be printed", model.Advise("Rename the database, or exclude it.")})
		default:
			l.add(part, blocker{})
			needsAccounts = true
		}
	}

	if needsAccounts && srv.hasAccounts() {
		l.add(source.Part{Kind: srv.Kind, Server: srv.Server, Accounts: true, Stack: srv.Stack}, blocker{})
	}
}

// remarkOnLogin warns that alsbot's login to a database container lacks a superuser's rights, which limits the backup and later restores.
// If the last backup contained the server's accounts and this one can't, it adds a second warning, because that needs attention.
func (l *listing) remarkOnLogin(srv server) {
	exception := ", unless it is one with --missing"
	if srv.Kind == source.PostgreSQL {
		exception = ""
	}
	l.remarkWith(givePassword(srv.Part), findingLimited,
		"On %s, %s. The backup has what the user %s can read, and a restore needs that password%s", l.host.host, srv.lackOfRights(),
		source.Quoted(srv.login.user), exception)

	hadAccounts := slices.ContainsFunc(l.last, func(p source.Part) bool { return p.Accounts && srv.Includes(p) })
	if hadAccounts && !srv.hasAccounts() {
		l.remark(findingEnded, "The users of %s on %s get no more backups", srv.Name(), l.host.host)
	}
}

// fail lists data of an entry of backup.sources as failed, for the reason why. Each scope says which data, such as a whole stopped server.
// Whatever the last backup contained within a scope, such as each database, fails by its own name. If it had none, the scope itself fails.
func (l *listing) fail(s source.Source, scopes []source.Part, why blocker) {
	for _, scope := range scopes {
		var failed []source.Part
		for _, part := range l.last {
			if scope.Includes(part) && s.Covers(part) {
				failed = append(failed, part)
			}
		}
		if len(failed) == 0 {
			failed = []source.Part{scope}
		}

		for _, part := range failed {
			part.Layout, part.Snapshot = source.Layout{}, nil // A failed backup has no files.
			l.add(part, why)
		}
	}
}

// add lists a database or a set of files for the backup, unless it is listed already. why is the zero value if it can be saved.
func (l *listing) add(part source.Part, why blocker) {
	isSameSeries := func(work model.SeriesWork) bool { return reflect.DeepEqual(work.Part.Identity(), part.Identity()) }
	if !slices.ContainsFunc(l.series, isSameSeries) {
		l.series = append(l.series, model.SeriesWork{Node: l.host.host, Part: part, Blocker: why.why, Fix: why.fix})
	}
}

// has reports whether any series belongs to a part.
func (l *listing) has(part source.Part) bool {
	return slices.ContainsFunc(l.series, func(work model.SeriesWork) bool { return part.Includes(work.Part) })
}

// lastVerified returns the newest verified backup of a part's series, and whether there is one.
func (l *listing) lastVerified(part source.Part) (backups.Archive, bool) {
	name := part.Name()
	i := slices.IndexFunc(l.verified, func(a backups.Archive) bool { return a.File == name })
	if i < 0 {
		return backups.Archive{}, false
	}
	return l.verified[i], true
}

// isClosed reports whether a database exists, but accepts no connections.
func (l *listing) isClosed(part source.Part) bool {
	return slices.ContainsFunc(l.servers, func(s server) bool {
		return s.Includes(part) && slices.Contains(s.closed, part.Database)
	})
}

// remark is remarkWith for a remark without advice.
func (l *listing) remark(key, format string, args ...any) {
	l.remarkWith(model.Advice{}, key, format, args...)
}

// remarkWith adds a warning with a finding's key and a fix to the listing's remarks, unless they already contain the same text.
func (l *listing) remarkWith(fix model.Advice, key, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	isDuplicate := slices.ContainsFunc(l.remarks, func(f model.Finding) bool { return f.Text == text })
	if !isDuplicate {
		l.remarks.Add(model.Finding{Level: model.Warn, Key: key, Volatile: true, Text: text, Fix: fix})
	}
}
