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

// This file says which series a host has now. Whatever a source names, or had last time, is backed up, fails, or is remarked on.

// These are the keys of the findings that a backup's result repeats.
const (
	findingLeftOut  = "not-backed-up"
	findingEnded    = "series-ended"
	findingUntested = "untested-server"
	findingLimited  = "limited-login"
)

// ofRestore matches the names of the databases that a restore loads, keeps, or sets beside the live one.
var ofRestore = regexp.MustCompile(`(^alsbot_loading_|` + keptMark + `|` + besideMark + `)[a-z0-9]{10}$`)

// listing has the series of one host.
type listing struct {
	host
	series      []model.SeriesWork
	excluded    map[string][]string // excluded has the patterns for paths, by the name of their part.
	skipsShares map[string]bool
	claims      []claim
	remarks     model.Findings
	// ofRestores has the databases that restores have left.
	ofRestores []string

	last     []source.Part     // last has the series of the host's last backup.
	verified []backups.Archive // verified has the host's verified backups, the newest first.
}

// listSeries compares a host with its sources and its recorded backups, of which the newest come first.
func listSeries(c model.Cluster, h host, recorded []backups.Archive) *listing {
	sources := sourcesOn(c, h.host)
	l := &listing{host: h, excluded: map[string][]string{}, skipsShares: map[string]bool{}}
	for _, a := range recorded {
		if a.Source != nil && a.Verdict == backups.Verified {
			l.verified = append(l.verified, a)
		}
	}
	for _, a := range archives.LastRound(recorded) {
		l.last = append(l.last, *a.Source)
	}
	l.checkMount(recorded)
	for _, s := range sources {
		switch servers := h.serversOf(s.Kind, s.Container); {
		case s.Kind == source.Compose:
		case l.blocker.isSet():
			l.fail(s, s.Named(), l.blocker)
		case !s.Kind.HasServers():
			l.addPaths(s)
		case !slices.ContainsFunc(servers, func(one server) bool { return !one.retired }):
			l.fail(s, s.Named(), blocker{"no " + s.Kind.Title() + " runs there",
				model.Advise("Start it.").And(adviseOnRetiredData(h.host, cmp.Or(s.Container, string(s.Kind))))})
		default:
			l.addDatabases(s, servers)
		}
	}
	for _, s := range sources { // An archive around a large tree leaves that tree to restic.
		for _, listed := range s.Scope().Paths {
			if s.Incremental {
				l.claims = append(l.claims, claim{h.facts.Real(listed), source.Part{Kind: s.Kind, Paths: s.Names, Snapshot: &source.Snapshot{}}})
			}
		}
	}
	if hasStacks(sources) {
		l.addStacks(sources, lastLayouts(recorded), append(h.ownDirectories(c), c.Secrets.On(h.isOwn).Paths...))
	}
	l.claimDataDirectories(sources)

	if names := prose.Unique(l.ofRestores); len(names) > 0 {
		l.remark(findingLeftOut, "Left out: %s on %s (from restores; drop what you no longer need)", prose.UpToThree(names), h.host)
	}
	l.remarkOnEnded(sources)
	return l
}

// remarkOnEnded names the series of the last backup that the config still wants, and that get no new file.
func (l *listing) remarkOnEnded(sources []source.Source) {
	h := l.host
	var stacks []string
	for _, part := range l.last {
		isWanted := slices.ContainsFunc(sources, func(s source.Source) bool { return s.Covers(part) })
		switch {
		case !isWanted || l.has(part):
		case part.Kind == source.Compose && slices.ContainsFunc(l.verified, func(a backups.Archive) bool { return a.File == part.Name() }):
			stacks = append(stacks, part.Name())
		case part.Database == "" || l.hasMoved(part):
		case part.Stack != "" && !l.has(source.Part{Kind: source.Compose, Stack: part.Stack}):
		case slices.ContainsFunc(l.series, func(work model.SeriesWork) bool { return work.Part.Archives(part.Container()) }):
			l.remark(findingLeftOut, "The %s on %s has the files of %s in the place of a dump", source.StackName(part.Stack), h.host, part.Container())
		case slices.ContainsFunc(l.servers, func(s server) bool { return s.retired && s.Includes(part) }):
			l.remark(findingEnded, "The database %s on %s gets no more backups, because its server is stopped", part.Name(), h.host)
		default:
			l.remark(findingEnded, "The database %s no longer exists on %s. Its backups stay", part.Name(), h.host)
		}
	}

	if len(stacks) > 0 {
		l.remark(findingEnded, "Gone from %s: %s. The backups stay", h.host, prose.Series(stacks))
	}
}

// checkMount keeps backups off the disk below a filesystem that is no longer mounted.
func (l *listing) checkMount(recorded []backups.Archive) {
	i := slices.IndexFunc(recorded, func(a backups.Archive) bool { return a.Mount != nil && path.Dir(a.Path) == l.dir })
	if i >= 0 && recorded[i].Hidden(l.mount.Point) {
		l.blocker = blocker{"nothing is mounted at " + recorded[i].Mount.Point + ", where the last backup went",
			model.Advise("Mount it again, or set another backup.directory.")}
	}
}

// addPaths adds the paths of a source. If two sources have the same paths, only what both exclude is left out.
func (l *listing) addPaths(s source.Source) {
	part := s.Scope()
	before, twice := l.excluded[part.Name()]
	l.skipsShares[part.Name()] = s.SkipShares && (!twice || l.skipsShares[part.Name()])
	l.excluded[part.Name()] = slices.DeleteFunc(slices.Clone(s.Exclude), func(p string) bool { return twice && !slices.Contains(before, p) })
	l.add(part, blocker{})
}

func (l *listing) addDatabases(s source.Source, servers []server) {
	unknown := blocker{"there is no such database", model.Advise("Correct its name in backup.sources, or restore it.")}
	for _, one := range servers {
		one.blocker.fix = one.blocker.fix.And(one.offerNeighbours())
		if one.state == containerAbsent {
			one.blocker.fix = one.blocker.fix.And(adviseOnRetiredData(l.host.host, s.Container))
		}

		hadDatabase := slices.ContainsFunc(l.last, func(p source.Part) bool { return p.Database != "" && one.Includes(p) && s.Covers(p) })
		switch {
		case !one.blocker.isSet():
			l.addServer(s, one)
		case one.retired:
			l.remark(findingLeftOut, "Left out: %s on %s (stopped, and not started at boot)", one.Name(), l.host.host)
		case len(s.Names) == 0 || hadDatabase:
			l.fail(s, []source.Part{one.Part}, one.blocker)
			fallthrough
		default:
			unknown = one.blocker
		}
	}

	missing := slices.DeleteFunc(s.Named(), l.has)
	for i := range missing {
		missing[i].Kind = servers[0].Kind // The config may have the key of the other dialect.
	}

	l.fail(s, missing, unknown)
}

// addServer adds the databases that a source has on a running server, and that server's accounts.
func (l *listing) addServer(s source.Source, one server) {
	isAll := len(s.Names) == 0
	isUsed := isAll
	if one.isUntested() {
		l.remark(findingUntested, "%s runs %s, and alsbot is tested with %s %s. Rehearse its backups", l.host.host, one.product(),
			one.Kind.Title(), prose.Series(one.Kind.Traits().Tested))
	}
	if one.login.isLimited {
		l.remarkOnLogin(one)
	}

	hidden := one.hiddenDatabases()
	for _, name := range slices.Concat(one.databases, hidden) {
		part := one.Part
		part.Database = name
		switch {
		case ofRestore.MatchString(name) && !slices.Contains(s.Names, name):
			l.ofRestores = append(l.ofRestores, source.Quoted(name))
		case !s.Covers(part):
		case slices.Contains(hidden, name):
			l.add(part, blocker{"the user " + source.Quoted(one.login.user) + " can't read it",
				givePassword(one.Part).And(model.Advise("Or leave the database out in backup.sources."))})
		case isAll && l.isClosed(part):
			l.add(part, blocker{"it accepts no connections", model.Advise("Allow connections to it, or add it to `exclude` in backup.sources.")})
		case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
			part.Database = strings.ToValidUTF8(name, "?")
			l.add(part, blocker{"its name has a character that can't be printed", model.Advise("Rename the database, or exclude it.")})
		default:
			l.add(part, blocker{})
			isUsed = true
		}
	}

	if isUsed && one.hasAccounts() {
		l.add(source.Part{Kind: one.Kind, Server: one.Server, Accounts: true, Stack: one.Stack}, blocker{})
	}
}

// remarkOnLogin says what follows from a login without a superuser's rights. That needs attention on the night on which it begins.
func (l *listing) remarkOnLogin(one server) {
	unless := ", unless it is one with --missing"
	if one.Kind == source.PostgreSQL {
		unless = ""
	}
	l.remarkWith(givePassword(one.Part), findingLimited,
		"On %s, %s. The backup has what the user %s can read, and a restore needs that password%s", l.host.host, one.lackOfRights(),
		source.Quoted(one.login.user), unless)
	if !one.hasAccounts() && slices.ContainsFunc(l.last, func(p source.Part) bool { return p.Accounts && one.Includes(p) }) {
		l.remark(findingEnded, "The users of %s on %s get no more backups", one.Name(), l.host.host)
	}
}

// fail adds what some parts of a source stand for, as failed. Those are the series of the last backup, if it has any.
func (l *listing) fail(s source.Source, scopes []source.Part, why blocker) {
	for _, scope := range scopes {
		known := slices.DeleteFunc(slices.Clone(l.last), func(p source.Part) bool { return !scope.Includes(p) || !s.Covers(p) })
		if len(known) == 0 {
			known = []source.Part{scope}
		}
		for _, part := range known {
			part.Layout, part.Snapshot = source.Layout{}, nil // A failed backup has no files.
			l.add(part, why)
		}
	}
}

// add adds a series, unless another source has done so.
func (l *listing) add(part source.Part, why blocker) {
	if !slices.ContainsFunc(l.series, func(work model.SeriesWork) bool { return reflect.DeepEqual(work.Part.Lasting(), part.Lasting()) }) {
		l.series = append(l.series, model.SeriesWork{Node: l.host.host, Part: part, Blocker: why.why, Fix: why.fix})
	}
}

// has reports whether any series belongs to a part.
func (l *listing) has(part source.Part) bool {
	return slices.ContainsFunc(l.series, func(work model.SeriesWork) bool { return part.Includes(work.Part) })
}

// isClosed reports whether a database exists, but accepts no connections.
func (l *listing) isClosed(part source.Part) bool {
	return slices.ContainsFunc(l.servers, func(s server) bool {
		return s.Includes(part) && slices.Contains(s.closed, part.Database)
	})
}

func (l *listing) remark(key, format string, args ...any) {
	l.remarkWith(model.Advice{}, key, format, args...)
}

func (l *listing) remarkWith(fix model.Advice, key, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if !slices.ContainsFunc(l.remarks, func(f model.Finding) bool { return f.Text == text }) {
		l.remarks.Add(model.Finding{Level: model.Warn, Key: key, Volatile: true, Text: text, Fix: fix})
	}
}
