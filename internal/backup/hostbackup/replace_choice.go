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

// This file says what `restore --replace` puts in place: all of an archive, or the folder that --of names. A whole stack comes with its
// databases of the same night.

// replacement has what one such request is about.
type replacement struct {
	expectedData
	backup backups.Archive
	// only is the one folder that is replaced, or "".
	only string
}

// replaceCommand returns the command that replaces live files by those of a backup. only is one folder of that backup, or "".
func replaceCommand(c model.Cluster, backup, only string, further ...string) model.Typed {
	words := []string{"restore", backup}
	if only != "" {
		words = append(words, "--"+archives.FlagOf, model.Quote(only))
	}
	return c.Command(slices.Concat(words, []string{"--" + flagReplace}, further)...)
}

// folderOf returns the one folder that a request names, or "".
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

	w := replacement{host: host, projects: map[string]source.Project{}, backup: a, only: folderOf(r)}
	if a.Source.Kind == source.Compose {
		w.projects[a.Source.Stack] = a.Source.Layout.Project
	}
	if err := w.choosePlaces(c); err != nil {
		return w, err
	}
	if a.Source.Kind == source.Compose && w.only == "" {
		return w, w.chooseDatabases(c)
	}
	return w, nil
}

// isWholeStack reports whether all data of a stack is replaced.
func (w replacement) isWholeStack() bool {
	return w.backup.Source.Kind == source.Compose && w.only == ""
}

// name returns what is replaced, for people.
func (w replacement) name() string {
	if w.only == "" {
		return w.backup.File
	}
	return w.places[0].Name()
}

// choosePlaces takes the places of the backup that are replaced. A folder that --of names counts as a place.
func (w *replacement) choosePlaces(c model.Cluster) error {
	a := w.backup
	all := slices.SortedFunc(slices.Values(placesOf(a)), func(x, y source.Subtree) int { return cmp.Compare(x.Path, y.Path) })

	if w.only != "" {
		top, isSaved := placeAt(all, w.only)
		isExcluded := source.Source{Exclude: leftOutPatterns(c, a)}.ExcludedBy(top.Path) != ""
		if !isSaved || isExcluded || top.Lost != nil {
			return model.Refuse(model.Advise("To see its backups, type %s.", listBackupsCommand(a.Cluster, w.only)), "%s doesn't have %s", originOf(c, a),
				source.Quoted(w.only))
		}

		below := slices.DeleteFunc(all, func(p source.Subtree) bool { return p.Path == top.Path || !source.IsWithin(p.Path, top.Path) })
		all = append([]source.Subtree{top}, below...)
	}

	for _, p := range all {
		isOfHost := a.Source.Kind == source.Paths && (source.IsWithin(p.Path, "/etc") || ofSystem.MatchString(p.Path))
		switch {
		case isOfHost:
			return model.Refuse(model.Advise("To get its files in a new directory, type %s.", c.Command("restore", a.Run)).NeedingOtherWords(),
				"alsbot never replaces %s, because the host itself depends on it", source.Quoted(p.Path))
		case isHalfRestored(a, p):
			return model.Refuse(model.Advise("Choose an older one. To see them, type %s.", listBackupsCommand(a.Cluster, p.Path)),
				"%s has only a part of %s", originOf(c, a), p.Name())
		case p.Lost == nil:
			w.places = append(w.places, savedPlace{Subtree: p, backup: a})
		}
	}

	if len(w.places) == 0 {
		return model.Refuse(archives.SeeBackups(c), "%s has no files", originOf(c, a))
	}
	return nil
}

// placeAt returns the place at a path as people have typed it, or a new one for a folder inside a place. all is sorted by path.
func placeAt(all []source.Subtree, typed string) (source.Subtree, bool) {
	for _, p := range slices.Backward(all) {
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

// chooseDatabases takes the dumps that the stack's servers have got in the run of its backup.
func (w *replacement) chooseDatabases(c model.Cluster) error {
	stack := w.backup
	for _, server := range stack.Source.Layout.Project.Servers {
		for _, a := range c.History.Archives {
			isOfServer := a.Source != nil && a.Source.Container() == server.Container && a.Source.Database != ""
			switch {
			case !isOfServer, a.Of != stack.Of, a.Node != stack.Node, a.Cluster != stack.Cluster, isEmpty(a):
			case archives.IsUsable(a):
				w.databases = append(w.databases, a)
			default:
				return model.Refuse(model.Advise("Choose another backup, or replace one folder with --of PATH.").And(archives.SeeBackups(c)),
					"the night of backup %s has no usable backup of %s", stack.Run, a.File)
			}
		}
	}

	w.chooseServers(stack)
	return nil
}

// leftOutPatterns returns the patterns of what an archive doesn't have. A backup of 1.6.0 hasn't recorded them, so the config and the
// other facts of its layout count too.
func leftOutPatterns(c model.Cluster, a backups.Archive) []string {
	layout := a.Source.Layout
	patterns := append(slices.Clone(layout.Excluded), source.Literal(c.BackupDir))

	for _, s := range c.Sources {
		if s.Covers(*a.Source) {
			patterns = append(patterns, s.Exclude...)
		}
	}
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
