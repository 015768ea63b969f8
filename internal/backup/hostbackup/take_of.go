package hostbackup

import (
	"path"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file says what `backup --of NAME` takes. Each host is listed in full, as for any backup, so that an archive leaves out the same
// paths as in the night. Only then are the series chosen. The same data on several hosts counts as one thing, which --node can narrow.

// subject is one thing that --of can name: a whole stack, all databases of a container, or one series.
type subject struct {
	// name is a value of --of that means only this subject.
	name string
	// stack or container is set if the subject is more than one series.
	stack, container string
}

func stackSubject(stack string) subject { return subject{name: source.StackName(stack), stack: stack} }

// chooseSubject finds the one database, folder or stack that a request's --of names, and limits each host's listing to it.
// It refuses a name that means nothing on these hosts, or several things.
func chooseSubject(r model.Request, c model.Cluster, listings []*listing) (subject, error) {
	name := r.Flag(archives.FlagOf)
	subjects := subjectsNamed(name, listings)
	if len(subjects) == 0 {
		return subject{}, refuseUnknownSubject(r, c, listings)
	}

	if len(subjects) > 1 {
		var commands []model.Typed
		for _, s := range subjects {
			commands = append(commands, withExtraFlag(r, c, archives.FlagOf, s.name))
		}
		return subject{}, model.Refuse(model.Offer("Type one of these: %s.", commands...).NeedingOtherWords(),
			"%s could mean %d different things", source.Quoted(name), len(subjects))
	}

	for _, l := range listings {
		l.limitTo(subjects[0])
	}
	return subjects[0], nil
}

// subjectsNamed returns all that a name may mean on some hosts. It takes the names that `backups --of` and `restore --of` take.
// The name of a stack also wins over a database of that name in the stack, because the stack's backup includes that database.
func subjectsNamed(name string, listings []*listing) (subjects []subject) {
	if name == "" { // It would match everything.
		return nil
	}

	var candidates []backups.Archive
	for _, l := range listings {
		candidates = append(candidates, l.candidatesFor(name)...)
	}

	for _, a := range candidates {
		if stack := a.Source.Stack; stack != "" && slices.Contains([]string{stack, source.StackName(stack)}, name) {
			subjects = append(subjects, stackSubject(stack))
		}
	}
	namesStack := len(subjects) > 0

	for _, a := range archives.Of(candidates, name) {
		part := a.Source
		isLooseMatch := !archives.IsNamed(a, name)
		switch {
		case namesStack && (isLooseMatch || part.Stack == subjects[0].stack): // The stack is meant.
		case part.Kind == source.Compose && part.Stack != "":
			subjects = append(subjects, stackSubject(part.Stack))
		case part.Container() == name:
			subjects = append(subjects, subject{name: name, container: name})
		default:
			subjects = append(subjects, subject{name: a.File})
		}
	}

	slices.SortFunc(subjects, func(a, b subject) int { return strings.Compare(a.name, b.name) })
	return slices.Compact(subjects)
}

// candidatesFor returns a made-up record for each of the host's series that a name has to be compared with. For a path, those are only
// the series that save it: a file belongs to the innermost path that any series has, unless that series excludes it.
func (l *listing) candidatesFor(name string) (candidates []backups.Archive) {
	var allPaths []string
	for _, work := range l.series {
		allPaths = append(allPaths, work.Part.Paths...)
	}
	innermost := nearestEnclosing(allPaths, path.Clean(name))

	for _, work := range l.series {
		isExcluded := source.Source{Exclude: l.excluded[work.Part.Name()]}.ExcludedBy(path.Clean(name)) != ""
		savesPath := slices.Contains(work.Part.Paths, innermost) && !isExcluded
		isLabel := name == work.Part.Name() // The label of several paths, such as "/etc + /srv", looks like a path.
		if !path.IsAbs(name) || savesPath || isLabel {
			candidates = append(candidates, backups.Archive{File: work.Part.Name(), Node: work.Node, Source: &work.Part})
		}
	}
	return candidates
}

// refuseUnknownSubject returns the refusal of an --of that names nothing on some hosts. The advice lists what they back up. It also says
// if a host or a server couldn't be read, because a new database may be there.
func refuseUnknownSubject(r model.Request, c model.Cluster, listings []*listing) error {
	var hosts, names []string
	var unread model.Advice
	for _, l := range listings {
		hosts = append(hosts, l.hostRun.host)
		for _, work := range l.series {
			if work.Blocker != "" {
				unread = unread.Or(model.Advise("%s on %s couldn't be read: %s.", work.Part.Name(), work.Node, work.Blocker))
			}
			names = append(names, shortNames(work.Part)...)
		}
	}

	name := r.Flag(archives.FlagOf)
	names = sortedUnique(names)
	next := model.Advise("If it is new, add it to backup.sources. To see data without a backup, type %s.", c.Command("backups"))
	if guess := prose.DidYouMean(name, names); guess != "" {
		next = model.Advise("%s", guess).And(next)
	} else if len(names) > 0 {
		next = model.Advise("--of takes %s.", prose.List(names)).And(next)
	}

	return model.Refuse(next.And(unread).NeedingOtherWords(), "there is no database, folder or stack %s to back up on %s",
		source.Quoted(name), prose.NameOrCount(hosts, "host"))
}

// shortNames returns the words that people would type for a part: its database, its stack or its paths.
func shortNames(part source.Part) (names []string) {
	switch {
	case part.Database != "":
		return []string{source.Quoted(part.Database)}
	case part.Kind == source.Compose && part.Stack != "":
		return []string{part.Stack}
	}

	for _, configured := range part.Paths {
		names = append(names, source.Quoted(configured))
	}
	return names
}

// limitTo leaves all series out of the host's backup that don't belong to a subject. Of the remarks, only those about its servers stay.
func (l *listing) limitTo(s subject) {
	isWanted := l.wants(s)

	l.unwanted = map[string]bool{}
	for _, work := range l.series {
		l.unwanted[work.Part.Name()] = !isWanted(work.Part)
	}

	l.remarks = slices.DeleteFunc(l.remarks, func(f model.Finding) bool {
		server, isAboutServer := l.serverOfRemark[f.Text]
		return !isAboutServer || !l.usesServer(s, server)
	})
}

// wants returns a function that reports whether the backup of a subject needs a part. The accounts of a server go with its databases,
// because a restore needs them.
func (l *listing) wants(s subject) func(source.Part) bool {
	return func(part source.Part) bool {
		isNeededForRestore := part.Accounts && l.usesServer(s, part)
		return isNeededForRestore || l.belongs(s, part)
	}
}

// belongs reports whether a part is a subject, or one of its databases.
func (l *listing) belongs(s subject, part source.Part) bool {
	isOfStack := s.stack != "" && part.Stack == s.stack
	if part.Name() == s.name || isOfStack {
		return true
	}

	// A database that has its own entry in backup.sources doesn't know its stack, so its container has to show that.
	isInStack := func(ctr container) bool { return s.stack != "" && ctr.stack == s.stack && ctr.name == part.Container() }
	isOfContainer := part.Container() == s.container || slices.ContainsFunc(l.facts.containers, isInStack)
	return part.Container() != "" && isOfContainer
}

// usesServer reports whether a subject has a database on the server of a part.
func (l *listing) usesServer(s subject, part source.Part) bool {
	return slices.ContainsFunc(l.series, func(work model.SeriesWork) bool {
		server := source.Part{Kind: work.Part.Kind, Server: work.Part.Server}
		return work.Part.Kind.HasServers() && server.Includes(part) && l.belongs(s, work.Part)
	})
}
