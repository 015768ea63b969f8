package hostbackup

import (
	"cmp"
	"path"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// This file says what `restore --replace` puts in place: all of an archive, or the folder that --of names. A whole stack comes with the
// dumps of its databases from the same backup run.

// replacement is the data that one `restore --replace` puts in place.
type replacement struct {
	expectedData
	backup backups.Archive
	// only is the one folder that is replaced, or "".
	only string
}

// replaceCommand returns the command that replaces live files by those of the backup with an ID. only is one folder of that backup, or "".
// further contains more words of the command.
func replaceCommand(c model.Cluster, backup, only string, further ...string) model.Typed {
	words := []string{"restore", backup}
	if only != "" {
		words = append(words, "--"+archives.FlagOf, model.Quote(only))
	}
	words = append(words, "--"+flagReplace)
	return c.Command(append(words, further...)...)
}

// folderOf returns the one folder that a request names with --of, or "".
func folderOf(r model.Request) string {
	if name := r.Flag(archives.FlagOf); path.IsAbs(name) {
		return path.Clean(name)
	}
	return ""
}

// checkReplace refuses the flags that make no sense beside --replace.
func checkReplace(r model.Request) error {
	for _, flag := range []string{flagFile, flagBeside, flagPartial, flagServer} {
		if r.Has(flag) {
			return model.Refuse(model.Advise("Leave out --%s. To replace one folder, write --of PATH.", flag).NeedingOtherWords(),
				"--replace is for a stack or a folder, and takes no --%s", flag)
		}
	}
	return nil
}

// replacementOf returns the folders, files, volumes and databases that a request of `restore --replace` puts in place,
// or refuses the request. Databases come only with a whole Compose stack.
func replacementOf(r model.Request, c model.Cluster) (replacement, error) {
	if err := checkReplace(r); err != nil {
		return replacement{}, err
	}

	a, host, err := namedBackup(r, c)
	if err != nil {
		return replacement{}, err
	}
	if a.Source.Kind.HasServers() {
		return replacement{}, model.Refuse(model.Advise("A database needs no flag: type %s.", c.Command("restore", a.Run)).NeedingOtherWords(),
			"--replace is for a stack or a folder, and backup %s has the %s", a.Run, a.File)
	}

	replaced := replacement{host: host, projects: map[string]source.Project{}, backup: a, only: folderOf(r)}
	if a.Source.Kind == source.Compose {
		replaced.projects[a.Source.Stack] = a.Source.Layout.Project
	}
	if err := replaced.choosePlaces(c); err != nil {
		return replaced, err
	}
	if replaced.isWholeStack() {
		if err := replaced.chooseDatabases(c); err != nil {
			return replaced, err
		}
	}
	return replaced, nil
}

// isWholeStack reports whether all data of a stack is replaced.
func (rep replacement) isWholeStack() bool {
	return rep.backup.Source.Kind == source.Compose && rep.only == ""
}

// name returns what is replaced, for people.
func (rep replacement) name() string {
	if rep.only == "" {
		return rep.backup.File
	}
	return rep.places[0].Name()
}

// choosePlaces chooses the backup's folders, files and volumes that `restore --replace` puts in place: all of them, or those within the
// folder of --of. It refuses the request if any of them must not or can't be replaced, or if there is none.
func (rep *replacement) choosePlaces(c model.Cluster) error {
	a := rep.backup
	places := slices.SortedFunc(slices.Values(placesOf(a)), func(x, y source.Subtree) int { return cmp.Compare(x.Path, y.Path) })
	if rep.only != "" {
		var err error
		places, err = rep.placesInFolder(c, places)
		if err != nil {
			return err
		}
	}

	for _, place := range places {
		isSystemPath := source.IsWithin(place.Path, "/etc") || systemPath.MatchString(place.Path)
		switch {
		case a.Source.Kind == source.Paths && isSystemPath:
			return model.Refuse(model.Advise("To get its files in a new directory, type %s.", c.Command("restore", a.Run)).NeedingOtherWords(),
				"alsbot never replaces %s, because the host itself depends on it", source.Quoted(place.Path))
		case isHalfRestored(a, place):
			return model.Refuse(model.Advise("Choose an older one. To see them, type %s.", listBackupsCommand(a.Cluster, place.Path)),
				"%s has only a part of %s", originOf(c, a), place.Name())
		// A lost path was already gone or empty at the time of the backup.
		case place.Lost == nil:
			rep.places = append(rep.places, savedPlace{Subtree: place, backup: a})
		}
	}

	if len(rep.places) == 0 {
		return model.Refuse(archives.SeeBackups(c), "%s has no files", originOf(c, a))
	}
	return nil
}

// placesInFolder returns the one folder that `restore --replace --of` names, followed by the paths that the backup recorded below it.
// sorted contains all recorded folders, files and volumes, sorted by path. It refuses the request if the backup lacks that folder.
func (rep *replacement) placesInFolder(c model.Cluster, sorted []source.Subtree) ([]source.Subtree, error) {
	a := rep.backup
	folder, isSaved := placeAt(sorted, rep.only)
	isExcluded := source.Source{Exclude: leftOutPatterns(c, a)}.ExcludedBy(folder.Path) != ""
	if !isSaved || isExcluded || folder.Lost != nil {
		seeBackups := model.Advise("To see its backups, type %s.", listBackupsCommand(a.Cluster, rep.only))
		return nil, model.Refuse(seeBackups, "%s doesn't have %s", originOf(c, a), source.Quoted(rep.only))
	}

	places := []source.Subtree{folder}
	for _, place := range sorted {
		if place.Path != folder.Path && source.IsWithin(place.Path, folder.Path) {
			places = append(places, place)
		}
	}
	return places, nil
}

// placeAt finds a path that a user typed among the folders, files and volumes that a backup recorded, by their real path or their link.
// For a path inside a recorded folder, it makes up a new entry. sorted is sorted by path, so a search from its end finds the innermost one.
func placeAt(sorted []source.Subtree, typed string) (source.Subtree, bool) {
	for _, p := range slices.Backward(sorted) {
		for _, name := range []string{p.Path, p.Link} {
			switch {
			case name == typed:
				return p, true
			case source.IsWithin(typed, name):
				return source.Subtree{Path: p.Path + typed[len(name):], Mount: p.Mount, HasFiles: true, Lost: p.Lost}, true
			}
		}
	}

	return source.Subtree{}, false
}

// chooseDatabases chooses the dumps that replace a Compose stack's databases: those from the same backup run as the stack's files.
// Empty dumps are left out. It refuses the request if any other of those dumps can't be used.
func (rep *replacement) chooseDatabases(c model.Cluster) error {
	stack := rep.backup
	for _, a := range dumpsOfStack(c.History.Archives, stack) {
		if !archives.IsUsable(a) {
			return model.Refuse(model.Advise("Choose another backup, or replace one folder with --of PATH.").And(archives.SeeBackups(c)),
				"the night of backup %s has no usable backup of %s", stack.Run, a.File)
		}
		rep.databases = append(rep.databases, a)
	}

	rep.chooseServers(stack)
	return nil
}

// dumpsOfStack returns the records of the dumps that were taken in the same run as the files of a Compose stack, apart from empty dumps.
func dumpsOfStack(recorded []backups.Archive, stack backups.Archive) (dumps []backups.Archive) {
	for _, server := range stack.Source.Layout.Project.Servers {
		for _, a := range recorded {
			isDumpOfServer := a.Source != nil && a.Source.Container() == server.Container && a.Source.Database != ""
			isOfSameRun := a.Of == stack.Of && a.Node == stack.Node && a.Cluster == stack.Cluster
			if isDumpOfServer && isOfSameRun && !isEmpty(a) {
				dumps = append(dumps, a)
			}
		}
	}
	return dumps
}

// leftOutPatterns returns the patterns of the files that an archive doesn't contain. Version 1.6.0 didn't record those patterns,
// so the config and the other facts of the archive's layout count too.
func leftOutPatterns(c model.Cluster, a backups.Archive) []string {
	layout := a.Source.Layout
	patterns := append(slices.Clone(layout.Excluded), source.Literal(c.BackupDir))

	for _, s := range c.Sources {
		if s.Covers(*a.Source) {
			patterns = append(patterns, s.Exclude...)
		}
	}
	// Apart names the paths and the database servers that have backups of their own.
	for _, label := range layout.Apart {
		if path.IsAbs(label) {
			patterns = append(patterns, source.Literal(label))
		}
	}
	for _, server := range layout.Project.Servers {
		if server.Directory != "" && !server.IsArchived {
			patterns = append(patterns, source.Literal(server.Directory)+"/*")
		}
	}

	return slices.DeleteFunc(patterns, func(pattern string) bool { return pattern == "" || source.IsStackPattern(pattern) })
}
