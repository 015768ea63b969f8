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

// This file says which data `restore --missing` expects on a host, and from which backups that data can come.

// expectedData is the data that a host should have, according to its backups.
type expectedData struct {
	host string
	// before is the value of --before, or "".
	before string
	// places is sorted by path, and databases has the newest backups first.
	places    []savedPlace
	databases []backups.Archive
	// projects contains the stacks by their names. accepted contains the last backups of the series whose loss somebody accepted.
	projects map[string]source.Project
	accepted []backups.Archive
	// unusable contains a backup of each present series whose backups are all lost or damaged.
	unusable []backups.Archive
	// stale contains the data directories whose files aren't restored, because their servers' dumps are the better choice.
	stale []string
}

// savedPlace is a place with the newest backup that contains it.
type savedPlace struct {
	source.Subtree
	backup backups.Archive
	// isFallback is true if a newer backup contained the place, but its snapshot is no longer in the repository.
	isFallback bool
}

// root returns the parent of a saved file or folder if that parent is /srv or /var/www (coverage.Roots), whose children a backup
// records one by one. It returns "" for any other parent, and for the files of a Compose stack.
func (p savedPlace) root() string {
	parent := path.Dir(p.Path)
	parentPlace, _ := p.backup.Source.Layout.Find(parent)
	isRoot := slices.Contains(coverage.Roots, cmp.Or(parentPlace.Link, parentPlace.Path))
	if p.backup.Source.Kind != source.Paths || !isRoot {
		return ""
	}
	return parent
}

// RestoreMissing returns the command that puts back what a host lacks.
func RestoreMissing(cluster, host string) model.Typed {
	return restoreMissingAgain(model.Cluster{Name: cluster}, host, "")
}

// restoreMissingAgain returns the command that goes on with a `restore --missing`. before is the value of its --before, or "".
func restoreMissingAgain(c model.Cluster, host, before string) model.Typed {
	return latestOnHost(c, host, before, "--"+flagMissing)
}

// latestOnHost returns a command `restore latest` for a host, with further words. before is the value for --before, or "".
func latestOnHost(c model.Cluster, host, before string, further ...string) model.Typed {
	words := append([]string{"restore", model.Latest, "--" + model.FlagNode, host}, further...)
	if before != "" {
		words = append(words, "--"+model.FlagBefore, model.Quote(before))
	}
	return c.Command(words...)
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

// expectedDataOfHost returns the folders, files, volumes and databases that `restore --missing` expects on a host, each with its backup.
// That is what the host's backups contain, as far as backup.sources still covers it. Without --node, only one host may have backups.
// repository is the zero value until the host has listed its restic snapshots. That list can change which backup a folder comes from,
// but adds no folder.
func expectedDataOfHost(r model.Request, c model.Cluster, repository snapshotList) (expectedData, error) {
	expected := expectedData{host: r.Flag(model.FlagNode), before: r.Flag(model.FlagBefore), projects: map[string]source.Project{}}
	if err := checkMissing(r); err != nil {
		return expected, err
	}
	if err := c.RequireNode(expected.host); err != nil {
		return expected, err
	}

	var usable []backups.Archive
	var hosts []string
	for _, a := range archives.Listed(c) {
		isOfOtherHost := expected.host != "" && a.Node != expected.host
		if isOfOtherHost || !canRestoreMissing(c, a) {
			continue
		}
		usable = append(usable, a)
		hosts = append(hosts, a.Node)
	}

	hosts = sortedUnique(hosts)
	switch {
	case len(hosts) == 0:
		where := cmp.Or(expected.host, "@"+c.Name)
		return expected, model.Refuse(archives.SeeBackups(c), "%s has no verified backup of a source in the config", where)
	case len(hosts) > 1:
		return expected, model.Refuse(chooseHost(r, c, hosts), "--missing is for one host, and %d have backups", len(hosts))
	}

	expected.host = hosts[0]
	usable, err := takenBeforeOrAccepted(r, c, usable)
	if err != nil {
		return expected, err
	}

	// A series is the backups of one database, list of paths or Compose stack. The field File is its name.
	series := map[string][]backups.Archive{}
	var seriesNames []string
	for _, a := range usable {
		series[a.File] = append(series[a.File], a)
		seriesNames = append(seriesNames, a.File)
	}

	for _, name := range prose.Unique(seriesNames) {
		expected.add(series[name], repository)
	}
	expected.unusable = withoutUsableBackup(c, expected.host, series)

	// A stack's newest backup that still exists decides about its servers. If none exists, its newest backup does.
	for _, stack := range slices.Sorted(maps.Keys(expected.projects)) {
		stackBackups := series[source.StackName(stack)]
		newestLeft := slices.IndexFunc(stackBackups, func(a backups.Archive) bool { return !repository.hasForgotten(a) })
		expected.chooseServers(stackBackups[max(newestLeft, 0)])
	}

	// If several series contain a path, the first of them restores it.
	slices.SortStableFunc(expected.places, func(a, b savedPlace) int { return cmp.Compare(a.Path, b.Path) })
	expected.places = slices.CompactFunc(expected.places, func(a, b savedPlace) bool { return a.Path == b.Path })
	return expected, nil
}

// takenBeforeOrAccepted returns those of some backups that began before the request's --before, in their order. A newer backup stays too
// if it says that somebody accepted the loss of its data, so that such data doesn't come back.
func takenBeforeOrAccepted(r model.Request, c model.Cluster, candidates []backups.Archive) ([]backups.Archive, error) {
	earlier, err := archives.TakenBefore(r, c, candidates)
	if err != nil {
		return nil, err
	}

	var accepted []backups.Archive
	for _, a := range candidates[:len(candidates)-len(earlier)] { // The newest come first.
		if _, isAccepted := a.Notes.Of(source.LossAccepted); isAccepted {
			accepted = append(accepted, a)
		}
	}
	return append(accepted, earlier...), nil
}

// canRestoreMissing reports whether `restore --missing` may take data from a backup. The backup must be usable, and must belong to
// a source that is still in the config.
func canRestoreMissing(c model.Cluster, a backups.Archive) bool {
	return isDataAtRequest(c, a) && archives.IsUsable(a) && archives.IsConfigured(c, a)
}

// isDataAtRequest reports whether a backup is of this cluster's files or databases, rather than of accounts, and already existed
// at the time of the request.
func isDataAtRequest(c model.Cluster, a backups.Archive) bool {
	isOfData := a.Source != nil && !a.Source.Accounts
	return isOfData && a.Cluster == c.Name && !a.At.After(c.Asked)
}

// withoutUsableBackup finds the databases and sets of files of a host that once had a verified backup with data, and have no usable one
// left. It returns one old backup of each, unless the data is no longer backed up at all. usable contains the usable backups by their
// data's name.
func withoutUsableBackup(c model.Cluster, host string, usable map[string][]backups.Archive) (unusable []backups.Archive) {
	isListed := map[string]bool{}
	for _, a := range archives.OfPresentSeries(c, c.History.Archives) {
		if a.Node != host || !isDataAtRequest(c, a) {
			continue
		}

		hadData := a.Verdict == backups.Verified && !isEmpty(a)
		if hadData && usable[a.File] == nil && !isListed[a.File] {
			isListed[a.File] = true
			unusable = append(unusable, a)
		}
	}
	return unusable
}

// isHalfRestored reports whether a backup read a place while a restore of that place was unfinished.
func isHalfRestored(a backups.Archive, p source.Subtree) bool {
	unfinished, _ := a.Notes.Of(source.Unfinished)
	return nearestEnclosing(unfinished.Subjects, p.Path) != ""
}

// add records what the host should have according to the backups of one database, list of paths or Compose stack. series contains
// the usable ones, the newest first. An empty database isn't expected, and data whose loss somebody accepted is kept apart.
// repository lists the restic snapshots that still exist.
func (e *expectedData) add(series []backups.Archive, repository snapshotList) {
	newest := series[0]
	_, isAccepted := newest.Notes.Of(source.LossAccepted)
	switch {
	case isEmpty(newest) && newest.Source.Kind.HasServers():
		return
	case isAccepted:
		e.accepted = append(e.accepted, newest)
		return
	case newest.Source.Kind.HasServers():
		e.databases = append(e.databases, newest)
		return
	}

	if newest.Source.Kind == source.Compose {
		// A stack without containers that also lost folders or volumes may be down only because its host was rebuilt.
		project := newest.Source.Layout.Project
		project.IsDown = project.IsDown && len(newest.Source.Layout.Lost()) == 0
		e.projects[newest.Source.Stack] = project
	}

	for _, place := range choosePlaces(series) {
		e.places = append(e.places, place.orFallback(series, repository))
	}
}

// choosePlaces chooses the backup from which each place (a folder, file or volume) is restored, and returns the places by their keys.
// series contains the usable backups of the same files, the newest first. A place comes from the newest backup, unless it was already
// gone, emptied or half restored by then. In that case it comes from the newest older backup in which it was whole, and preferably had
// files.
func choosePlaces(series []backups.Archive) map[string]savedPlace {
	newest := series[0]
	var absentPaths []string
	for _, name := range newest.Notes.AbsentPaths() {
		if slices.Contains(newest.Source.Paths, name) {
			absentPaths = append(absentPaths, name)
		}
	}

	isLostInNewest := func(place source.Subtree) bool {
		inNewest, _ := newest.Source.Layout.Find(place.Key())
		isAbsent := nearestEnclosing(absentPaths, cmp.Or(place.Link, place.Path)) != ""
		return inNewest.Lost != nil || isAbsent || isHalfRestored(newest, place)
	}

	chosen := map[string]savedPlace{}
	for i, a := range series {
		isNewest := i == 0
		suppliesLostPlace := false
		for _, place := range placesOf(a) {
			if place.Lost != nil || isHalfRestored(a, place) {
				continue
			}

			current, isChosen := chosen[place.Key()]
			addsFiles := place.HasFiles && !current.HasFiles
			isBetter := !isChosen || addsFiles
			if isNewest {
				chosen[place.Key()] = savedPlace{Subtree: place, backup: a}
			} else if isBetter && isLostInNewest(place) {
				chosen[place.Key()] = savedPlace{Subtree: place, backup: a}
				suppliesLostPlace = true
			}
		}

		if suppliesLostPlace && a.Source.Kind == source.Compose {
			addPlacesWithoutFiles(chosen, a)
		}
	}

	return chosen
}

// addPlacesWithoutFiles adds the folders and volumes without files in a Compose stack's older backup to those chosen for a restore,
// unless they are chosen already. Such a folder was lost together with the stack's data, and the backup records its owner.
func addPlacesWithoutFiles(chosen map[string]savedPlace, a backups.Archive) {
	for _, place := range placesOf(a) {
		_, isChosen := chosen[place.Key()]
		if !isChosen && !place.HasFiles {
			chosen[place.Key()] = savedPlace{Subtree: place, backup: a}
		}
	}
}

// orFallback replaces the backup from which a folder, file or volume is restored, if restic no longer has that backup's snapshot.
// It takes the next older backup in series that contains the same path, and has files there if the first one had.
// If there is none, it returns p unchanged, and the plan refuses to restore that path.
func (p savedPlace) orFallback(series []backups.Archive, repository snapshotList) savedPlace {
	if !repository.hasForgotten(p.backup) {
		return p
	}

	for _, a := range series {
		isOlder := backups.Older(a, p.backup) < 0
		if !isOlder || repository.hasForgotten(a) {
			continue
		}

		for _, older := range placesOf(a) {
			lacksFiles := p.HasFiles && !older.HasFiles
			if older.Path == p.Path && older.Lost == nil && !lacksFiles {
				return savedPlace{Subtree: older, backup: a, isFallback: true}
			}
		}
	}
	return p
}

// chooseServers decides for each database server in a stack's backup whether its files or its dumps come back.
// It also ties the dumps to that stack, even if another source names their container.
func (e *expectedData) chooseServers(stack backups.Archive) {
	for _, server := range stack.Source.Layout.Project.Servers {
		// The stack's archive contains the server's data directory.
		if server.IsArchived {
			e.chooseFilesOrDumps(stack, server)
		}

		for i, a := range e.databases {
			if a.Source.Container() == server.Container {
				part := *a.Source // The record's own part must not change.
				part.Stack = stack.Source.Stack
				e.databases[i].Source = &part
			}
		}
	}
}

// chooseFilesOrDumps decides how a database server is restored that has both dumps, and its data directory in a Compose stack's archive.
// It drops the other form. The files win only if they are newer than the dumps, and were read while the server was stopped.
func (e *expectedData) chooseFilesOrDumps(stack backups.Archive, server source.StackServer) {
	isOfServer := func(a backups.Archive) bool { return a.Source.Container() == server.Container }
	i := slices.IndexFunc(e.databases, isOfServer)
	if i < 0 {
		return
	}

	newestDump := e.databases[i]
	_, wasRunning := stack.Notes.Of(source.Live)
	if !wasRunning && stack.Taken().After(newestDump.Taken()) {
		e.databases = slices.DeleteFunc(e.databases, isOfServer)
		return
	}

	e.stale = append(e.stale, server.Directory)
	for i, place := range e.places {
		if source.IsWithin(place.Path, server.Directory) {
			e.places[i].HasFiles = false
		}
	}
}

// placesOf returns the folders, files and volumes that an archive records one by one, and that can be restored separately.
// Version 1.5.0 of alsbot recorded none, so for its archives the configured paths stand in.
func placesOf(a backups.Archive) []source.Subtree {
	if len(a.Source.Layout.Places) > 0 {
		return a.Source.Layout.Places
	}

	var places []source.Subtree
	for _, saved := range savedPaths(a) {
		isEmptied := a.Notes.Has(source.Empty, saved) || a.Notes.Has(source.Emptied, saved)
		places = append(places, source.Subtree{Path: saved, HasFiles: !isEmptied && !isEmpty(a)})
	}
	return places
}

// backups returns all backups from which something may come, each of them once.
func (e expectedData) backups() []backups.Archive {
	needed := slices.Clone(e.databases)
	for _, place := range e.places {
		needed = appendBackupOnce(needed, place.backup)
	}
	return needed
}

// transfers returns the transfers that bring the dumps to the host, together with the accounts that may go with those dumps.
func (e expectedData) transfers(c model.Cluster) archives.Transfers {
	needed := slices.Clone(e.databases)
	for _, database := range e.databases {
		for _, accounts := range AccountsOf(c.History.Archives, database) {
			needed = appendBackupOnce(needed, accounts)
		}
	}
	return archives.NewTransfers(c, e.host, needed...)
}

// appendBackupOnce appends a backup to a list, unless the list already contains a backup with the same ID.
func appendBackupOnce(list []backups.Archive, backup backups.Archive) []backups.Archive {
	if slices.ContainsFunc(list, func(a backups.Archive) bool { return a.Run == backup.Run }) {
		return list
	}
	return append(list, backup)
}
