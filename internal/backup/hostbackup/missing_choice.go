package hostbackup

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file says what `restore --missing` looks for, and from which backups.

// wanted has what a host should have.
type wanted struct {
	host string
	// places is sorted by path, and databases has the newest backups first.
	places    []savedPlace
	databases []backups.Archive
	// projects has the stacks by their names. accepted has the last backups of the series whose loss somebody has accepted.
	projects map[string]source.Project
	accepted []backups.Archive
	// unusable has a backup of each present series whose backups are all lost or damaged.
	unusable []backups.Archive
	// stale has the data directories whose files stay in their archives, because dumps are better.
	stale []string
}

// savedPlace is a place with the newest backup that has it.
type savedPlace struct {
	source.Subtree
	backup backups.Archive
	// isFallback is true if a newer backup had the place, and its repository has forgotten that snapshot.
	isFallback bool
}

// root returns the path of the root whose child the place is, such as /var/www, or "".
func (p savedPlace) root() string {
	parent := path.Dir(p.Path)
	around, _ := p.backup.Source.Layout.Find(parent)
	if p.backup.Source.Kind != source.Paths || !slices.Contains(coverage.Roots, cmp.Or(around.Link, around.Path)) {
		return ""
	}
	return parent
}

// RestoreMissing returns the command that puts back what a host lacks.
func RestoreMissing(cluster, host string) model.Typed {
	return model.Typed("restore " + model.Latest + " --node " + host + " --" + flagMissing + " @" + cluster)
}

// checkMissing refuses the arguments that make no sense beside --missing.
func checkMissing(r model.Request) error {
	if r.Arg(0) != model.Latest {
		return model.Refuse(model.Advise("Write latest in the place of %s.", r.Arg(0)).NeedingOtherWords(),
			"--missing chooses a backup for each thing, and takes no ID")
	}
	for _, flag := range []string{flagFile, archives.FlagOf, flagBeside, flagPartial, flagUndo, flagServer, flagReplace} {
		if r.Has(flag) {
			return model.Refuse(model.Advise("Leave out one of the two.").NeedingOtherWords(), "--missing is for a whole host, and --%s isn't", flag)
		}
	}
	return nil
}

// wantedOn returns what the backups of a request's host have, as far as the config still has a source for it.
// repository is the zero value until the host has listed its snapshots. That list can change the backup of a place, but adds no place.
func wantedOn(r model.Request, c model.Cluster, repository listed) (w wanted, err error) {
	w = wanted{host: r.Flag(model.FlagNode), projects: map[string]source.Project{}}
	if err := cmp.Or(checkMissing(r), c.RequireNode(w.host)); err != nil {
		return w, err
	}
	all := slices.DeleteFunc(archives.Listed(c), func(a backups.Archive) bool {
		return a.Source == nil || a.Source.Accounts || a.Cluster != c.Name || a.At.After(c.Asked) || !archives.IsUsable(a) ||
			w.host != "" && a.Node != w.host || !archives.IsConfigured(c, a)
	})
	series := map[string][]backups.Archive{}
	var hosts, names []string
	for _, a := range all {
		series[a.File] = append(series[a.File], a)
		hosts, names = append(hosts, a.Node), append(names, a.File)
	}
	switch hosts = slices.Compact(slices.Sorted(slices.Values(hosts))); {
	case len(hosts) == 0:
		return w, model.Refuse(archives.SeeBackups(c), "%s has no verified backup of a source in the config", cmp.Or(w.host, "@"+c.Name))
	case len(hosts) > 1:
		return w, model.Refuse(chooseHost(r, c, hosts), "--missing is for one host, and %d have backups", len(hosts))
	}
	w.host = hosts[0]
	for _, name := range prose.Unique(names) {
		w.add(series[name], repository)
	}
	w.unusable = unusableOn(c, w.host, series)

	for _, stack := range slices.Sorted(maps.Keys(w.projects)) {
		ofStack := series[source.StackName(stack)]
		newestLeft := slices.IndexFunc(ofStack, func(a backups.Archive) bool { return !repository.hasForgotten(a) })
		w.chooseServers(ofStack[max(newestLeft, 0)])
	}
	slices.SortStableFunc(w.places, func(a, b savedPlace) int { return cmp.Compare(a.Path, b.Path) })
	w.places = slices.CompactFunc(w.places, func(a, b savedPlace) bool { return a.Path == b.Path })
	return w, nil
}

// unusableOn returns a backup of each present series of a host that had a verified backup with data, and has no usable one left.
func unusableOn(c model.Cluster, host string, usable map[string][]backups.Archive) (found []backups.Archive) {
	isFound := map[string]bool{}
	for _, a := range archives.OfPresentSeries(c, c.History.Archives) {
		hadData := a.Source != nil && !a.Source.Accounts && a.Verdict == backups.Verified && !isEmpty(a)
		if hadData && a.Node == host && a.Cluster == c.Name && usable[a.File] == nil && !isFound[a.File] && !a.At.After(c.Asked) {
			isFound[a.File] = true
			found = append(found, a)
		}
	}
	return found
}

// isHalfRestored reports whether a backup has read a place while a restore of it was unfinished.
func isHalfRestored(a backups.Archive, p source.Subtree) bool {
	unfinished, _ := a.Notes.Of(source.Unfinished)
	return nearest(unfinished.Subjects, p.Path) != ""
}

// add takes the usable backups of one series, the newest first. A place that the newest one has lost comes from an older one.
func (w *wanted) add(series []backups.Archive, repository listed) {
	newest := series[0]
	_, isAccepted := newest.Notes.Of(source.LossAccepted)
	switch {
	case isEmpty(newest) && newest.Source.Kind.HasServers():
		return
	case isAccepted:
		w.accepted = append(w.accepted, newest)
		return
	case newest.Source.Kind.HasServers():
		w.databases = append(w.databases, newest)
		return
	case newest.Source.Kind == source.Compose:
		project := newest.Source.Layout.Project
		project.IsDown = project.IsDown && len(newest.Source.Layout.Lost()) == 0 // Otherwise its host may have been rebuilt.
		w.projects[newest.Source.Stack] = project
	}
	absent := slices.DeleteFunc(newest.Notes.AbsentPaths(), func(name string) bool { return !slices.Contains(newest.Source.Paths, name) })
	found := map[string]savedPlace{}
	for i, a := range series {
		hasLost := false
		for _, p := range placesOf(a) {
			now, _ := newest.Source.Layout.Find(p.Key())
			had, isFound := found[p.Key()]
			isWhole := p.Lost == nil && !isHalfRestored(a, p)
			isLost := now.Lost != nil || nearest(absent, cmp.Or(p.Link, p.Path)) != "" || isHalfRestored(newest, p)
			isBetter := !isFound || !had.HasFiles && p.HasFiles

			if isWhole && (i == 0 || isLost && isBetter) {
				found[p.Key()] = savedPlace{Subtree: p, backup: a}
				hasLost = i > 0
			}
		}
		for _, p := range placesOf(a) { // A folder without files of its own has gone with the others, and has their owner.
			if _, isFound := found[p.Key()]; hasLost && !isFound && !p.HasFiles && a.Source.Kind == source.Compose {
				found[p.Key()] = savedPlace{Subtree: p, backup: a}
			}
		}
	}

	for _, p := range found {
		w.places = append(w.places, p.orFallback(series, repository))
	}
}

// orFallback returns the place from the next older backup of its series, if the repository has forgotten the snapshot of its own.
// If no older backup has the place, it stays as it is, and the plan refuses it.
func (p savedPlace) orFallback(series []backups.Archive, repository listed) savedPlace {
	if !repository.hasForgotten(p.backup) {
		return p
	}

	for _, a := range series {
		if backups.Older(a, p.backup) >= 0 || repository.hasForgotten(a) {
			continue
		}
		for _, older := range placesOf(a) {
			if older.Path == p.Path && older.Lost == nil && (older.HasFiles || !p.HasFiles) {
				return savedPlace{Subtree: older, backup: a, isFallback: true}
			}
		}
	}
	return p
}

// chooseServers ties the dumps of a stack's servers to that stack, also if a source names their container. If the stack's archive has a
// server's files, either those or the dumps come back. The files win only if they are newer, and were read while the server was stopped.
func (w *wanted) chooseServers(stack backups.Archive) {
	_, isTorn := stack.Notes.Of(source.Live)
	for _, server := range stack.Source.Layout.Project.Servers {
		isOfServer := func(a backups.Archive) bool { return a.Source.Container() == server.Container }
		first := slices.IndexFunc(w.databases, isOfServer)
		switch {
		case !server.IsArchived || first < 0:
		case !isTorn && stack.Taken().After(w.databases[first].Taken()):
			w.databases = slices.DeleteFunc(w.databases, isOfServer)
		default:
			w.stale = append(w.stale, server.Directory)
			for i, p := range w.places {
				w.places[i].HasFiles = p.HasFiles && !source.IsWithin(p.Path, server.Directory)
			}
		}

		for i, a := range w.databases {
			if part := *a.Source; part.Container() == server.Container {
				part.Stack = stack.Source.Stack
				w.databases[i].Source = &part
			}
		}
	}
}

// placesOf returns the places of an archive. One of 1.5.0 has only its listed paths.
func placesOf(a backups.Archive) []source.Subtree {
	if len(a.Source.Layout.Places) > 0 {
		return a.Source.Layout.Places
	}
	var places []source.Subtree
	for _, listed := range savedPaths(a) {
		isEmptied := a.Notes.Has(source.Empty, listed) || a.Notes.Has(source.Emptied, listed)
		places = append(places, source.Subtree{Path: listed, HasFiles: !isEmptied && !isEmpty(a)})
	}
	return places
}

// backups returns all backups from which something may come.
func (w wanted) backups() []backups.Archive {
	all := slices.Clone(w.databases)
	for _, p := range w.places {
		if !slices.ContainsFunc(all, func(a backups.Archive) bool { return a.Run == p.backup.Run }) {
			all = append(all, p.backup)
		}
	}
	return all
}

// transfers returns the supply of the dumps, and of the accounts that may go with them.
func (w wanted) transfers(c model.Cluster) archives.Transfers {
	all := slices.Clone(w.databases)
	for _, database := range w.databases {
		for _, accounts := range AccountsOf(c.History.Archives, database) {
			if !slices.ContainsFunc(all, func(a backups.Archive) bool { return a.Run == accounts.Run }) {
				all = append(all, accounts)
			}
		}
	}
	return archives.NewTransfers(c, w.host, all...)
}
